"""The aggregates of graphs.py, in Lua and in SQL. Each result becomes one whole number.

In the texts, F is a function of a value, and Y the same in SQL. `rank` is a column R that SQL
computes for each row before it groups them; PART is the row's group.
"""
import dataclasses
import re

IN_ORDER = "OVER (PART ORDER BY t, o)"


@dataclasses.dataclass
class Aggregate:
    call: str
    sql: str
    finish: str = "v"  # makes the number of the result v
    rank: str = "0"


def plain(is_ordered, n):
    """Those that summarize takes too, by name."""
    percent = [50, 0, 90, 100][n % 4]
    found = {
        "count": Aggregate("count()", "count(*)"),
        "sum": Aggregate("sum(F)", "sum(Y)"),
        "min": Aggregate("min(F)", "min(Y)"),
        "max": Aggregate("max(F)", "max(Y)"),
        "avg": Aggregate("avg(F)", "CAST(avg(Y) * 8 AS int)", "math.floor(v * 8)"),
        "distinct": Aggregate("distinct(F)", "count(DISTINCT Y)"),
        "approx_distinct": Aggregate("approx_distinct(F)", "count(DISTINCT Y)"),
        "stddev": Aggregate("stddev(F)", "CAST(stddev(Y) * 10 + 0.00123 AS int)",
                            "math.floor((v or 0) * 10 + 0.00123)"),
        "percentile": Aggregate(
            f"percentile(F, {percent})", "max(Y * (R = 0))",
            rank="row_number() OVER (PART ORDER BY Y)"
                 f" - max(1, (count(*) OVER (PART) * {percent} + 99) / 100)"),
        "histogram": Aggregate(
            f"histogram(F, {{ {n}, 120 }})", f"sum(Y <= {n}) * 7 + sum(Y <= 120) * 3 + count(*)",
            f"v.le_{n} * 7 + v.le_120 * 3 + v.le_inf"),
    }
    if is_ordered:
        found["first"] = Aggregate("first(F)", "max(Y * (R = 1))", rank=f"row_number() {IN_ORDER}")
        found["last"] = Aggregate("last(F)", "max(Y * (R = 0))",
                                  rank=f"row_number() {IN_ORDER} - count(*) OVER (PART)")
    return found


def top(is_ordered, n, has_ties):
    """Where rows have no known order, only the scores are compared."""
    place = "row_number() OVER (PART ORDER BY Y DESC, t, o)"
    limited = "rank() OVER (PART ORDER BY Y DESC)" if has_ties else place
    return Aggregate(f"top({n}, F, {{ ties = {str(has_ties).lower()} }})",
                     f"sum(R * {'x' if is_ordered else 'Y'}) % 9973",
                     f"weigh(v, {'nil' if is_ordered else 'F'})", f"({limited} <= {n}) * {place}")


def others(is_ordered, n, is_exact):
    """@param is_exact: whether sums are, as those of changing rows"""
    found = {
        "top": top(is_ordered, n, False),
        "top with ties": top(is_ordered, n, True),
        "list": Aggregate("list()", "sum(R * x) % 9973", "weigh(v)",
                          f"row_number() {IN_ORDER}") if is_ordered else
        Aggregate("list()", "sum(R * x) % 9973", "table.sort(v) or weigh(v)",
                  "row_number() OVER (PART ORDER BY x)"),
        "reduce": Aggregate("reduce(function(a, b) return a + b end)", "sum(x)") if n % 2 else
        Aggregate("reduce(function(a, b) return math.max(a, b) end)", "max(x)"),
        "aggregate": Aggregate(
            "aggregate { init = function() return { 0, 0 } end, "
            "add = function(a, x) a[1], a[2] = a[1] + 1, a[2] + (F)(x) end, "
            "merge = function(a, b) return { a[1] + b[1], a[2] + b[2] } end, "
            f"result = function(a) return a[1] * {n} + a[2] end }}", f"count(*) * {n} + sum(Y)"),
    }
    if is_exact:
        found["fractions"] = Aggregate(
            "sum(function(x) return x % 9 == 0 and 1e9 + 0.2 or x % 200 / 10 end)",
            "CAST(exact_sum(iif(x % 9 = 0, 1e9 + 0.2, x % 200 / 10.0)) * 1048576 AS int) % 9973",
            "math.fmod(math.floor(v * 1048576), 9973)")
    return found


def summarize(parts):
    """@return the aggregate, and the ranks of its parts as R0, R1, ..."""
    calls = ", ".join(f"p{i} = mill.{part.call}" for i, part in enumerate(parts))
    sql = " + ".join(f"{i + 1} * ({part.sql.replace('R ', f'R{i} ')})"
                     for i, part in enumerate(parts))
    finish = " + ".join(f"{i + 1} * (" + re.sub(r"\bv\b", f"v.p{i}", part.finish) + ")"
                        for i, part in enumerate(parts))
    ranks = "".join(f"{part.rank} AS R{i}, " for i, part in enumerate(parts))
    return Aggregate(f"summarize {{ {calls} }}", sql, finish, ranks + "0")


def choose(graph, stream):
    """A random aggregate of a stream. Its kind stays in all versions of the script."""
    def knob(*values):
        return graph.knob(stream, *values)
    n, add, modulus = knob(1, 2, 3, 20), knob(0, 1, 50), knob(200, 200, 7)
    simple = plain(stream.is_ordered, n)
    found = simple | others(stream.is_ordered, n, stream.changes)
    name = graph.random.choice([*found, "summarize", "summarize", "summarize"])
    chosen = found.get(name) or summarize([simple[knob(*simple)] for _ in range(3)])
    graph.used.add(name)
    words = {"F": f"function(x) return (x + {add}) % {modulus} end",
             "Y": f"((x + {add}) % {modulus})", "PART": "PARTITION BY k, ws, we"}
    return Aggregate(*(re.sub(r"\b(F|Y|PART)\b", lambda word: words[word[0]], text)
                       for text in dataclasses.astuple(chosen)))
