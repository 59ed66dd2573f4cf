"""What may follow the results of tumbling and sliding windows in the jobs of law_jobs.py: the option
fill, and top_keys (docs/reference/operators/windows.md)."""
from random_jobs import num
from law_model import by_key
from model import Row


def filled(rows, slide, value, fill_for, gaps_only, last):
    """@param last no later window is filled"""
    out = list(rows)
    for key, results in by_key(row._replace(value=row) for row in rows):
        results = sorted((row.value for row in results), key=lambda row: row.time)
        for row, following in zip(results, [*results[1:], None]):
            if gaps_only and (not following or following.time - slide - row.time > fill_for):
                continue
            until = min(following.time if following else last, row.time + slide + fill_for)
            for later in range(slide, until - row.time, slide):
                window = {name: ms + later for name, ms in row.window.items()}
                out.append(Row(key, row.value if value == "previous" else value, window, row.time + later))
    return out


def key_order(key):
    if isinstance(key, (list, tuple)):
        return 3, [key_order(part) for part in key]
    return (0 if isinstance(key, bool) else 2 if isinstance(key, str) else 1), key


def largest(rows, n):
    rows = sorted(rows, key=lambda row: (-num(row.value), key_order(row.key)))
    return [row for time in {row.time for row in rows} for row in [r for r in rows if r.time == time][:n]]


def ranks(rows, n, ties):
    """As RANK(), or without ties as ROW_NUMBER(): one more than the rows that come before."""
    def place(row):
        return -(num(row.value) % 3), () if ties else key_order(row.key)

    def rank(row):
        return 1 + sum(place(other) < place(row) for other in rows
                       if (other.time, num(other.value) % 2) == (row.time, num(row.value) % 2))
    return [row._replace(value=rank(row)) for row in rows if rank(row) <= n]


def with_count(rows):
    """The function of that name in the prelude."""
    return [row._replace(key=1, value={"left": row.value, "right": sum(r.time == row.time for r in rows)})
            for row in rows]


def choose(r, slide, is_number, last):
    """@param last the end of the last window with a result. How far the rows after it go depends on the
                watermark, which the model does not know, so the job drops them
    @return (options of the window, calls after its aggregate, a function of its results)"""
    options, calls, steps = [], "", []
    if r.random() < 0.4:
        value = r.choice(["previous", 0]) if is_number else "previous"
        fill_for, gaps_only = r.choice([1, slide, 3 * slide, 4 * slide + 1]), r.random() < 0.4
        options = [f"fill = {value!r}", f'fill_for = "{fill_for}ms"', *["fill_gaps_only = true"] * gaps_only]
        calls = "" if gaps_only else f":filter(function(_, _, w) return w.end_ms <= {last} end)"
        steps.append(lambda rows: filled(rows, slide, value, fill_for, gaps_only, last))
    if r.random() < 0.25:
        n = r.choice([1, 2])
        calls += f":top_keys({n}, function(v) return num(v) end)"
        steps.append(lambda rows: largest(rows, n))
    elif r.random() < 0.25:
        n, ties = r.choice([1, 2]), r.random() < 0.6
        calls += (f":top_keys({n}, function(v) return num(v) % 3 end, {{ ties = {str(ties).lower()}, "
                  "rank = true, partition_by = function(v) return num(v) % 2 end })"
                  ":map_values(function(v) return v.rank end)")
        steps.append(lambda rows: ranks(rows, n, ties))

    def after(rows):
        for step in steps:
            rows = step(rows)
        return rows
    return options, calls, after


def followed(operator, after):
    """@return the operator, whose rows go through a function"""
    step = operator.step
    operator.step = lambda *given: after(step(*given))
    return operator
