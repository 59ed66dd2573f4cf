"""Random graphs of changing rows, each as lines of a script and as SQL over graph_input.py.

    graph = Graph("g1", seed, version)
    script([graph])                  # the job
    input.answer(graph.views[0].sql) # the rows (key, value, start_ms, end_ms) that it must show

Each stream has pairs of whole numbers. In SQL it has the columns k, x, t (the time, or 0), ws and
we (the window, or 0), and o, by which rows of one time are ordered. The versions of a graph differ
in what a reload may change: functions, aggregates, and the number of readers. A graph that `follows`
also has functions that ask the clock, and that read the side table `factors`.
"""
import dataclasses
import random

import graph_aggregates
from graph_input import DELAY_MS, DUE_STEPS, DUE_STEP_MS, START_MS

OPERATORS_MAX = 5
OUTPUTS = ("changes", "latest", "sqlite", "alert")
KEY_ORDER = "printf('%09d', k)"

PRELUDE = """local mill = require "tidemill"
local job = mill.job("job", { OPTIONS })
local untimed = SOURCE
local timed = untimed:event_time("t", { max_delay = "DELAYms", idle = "never" })
local function only(stream, name) return stream:filter(function(r) return r.s == name end) end
local function pairs_of(stream, name)
   return only(stream, name):map_to_pair(function(r) return r.k, r.x or mill.null end)
end
local function weigh(list, f)
   local sum = 0
   for i, x in ipairs(list) do sum = sum + i * (f and f(x) or x) end
   return sum % 9973
end
timed:filter(function() return false end):to_stdout()
""".replace("DELAY", str(DELAY_MS))

FOLLOWING = f"""local factors = mill.table("factors.csv", {{ key = "id", corrects = true,
   types = {{ id = "number", y = "number" }} }})
local function factor(n) return factors[n % 7] and factors[n % 7].y or 1 end
local function passed(n)
   return mill.passed(n % 11 > 0 and {START_MS} + n % {DUE_STEPS} * {DUE_STEP_MS} or nil)
end
"""


def passed(n):
    """In SQL, as the script's function of that name."""
    return f"(({n}) % 11 > 0 AND ({n}) % {DUE_STEPS} * {DUE_STEP_MS} <= :now)"


def factor(n):
    return f"coalesce((SELECT y FROM factors WHERE id = ({n}) % 7), 1)"


@dataclasses.dataclass(frozen=True)
class Stream:
    name: str = ""
    changes: bool = True
    is_timed: bool = False
    window: tuple = ()  # its kind and sizes
    is_unique: bool = True  # no two rows have one key and window
    is_ordered: bool = True  # t and o tell the order of its rows
    is_released: bool = False  # 0.3.0 may have accepted it, so a join would be one of batches
    ends_with_window: bool = False  # no row changes behind the watermark
    can_refresh: bool = True  # no row has expired or was an event
    has_events: bool = False  # from a union; latest() refuses them
    is_lasting: bool = True  # no row ever becomes final
    is_large: bool = False  # a join has multiplied its rows


@dataclasses.dataclass
class View:
    """An output, and the query that says what it must show."""
    name: str
    kind: str  # of OUTPUTS
    sql: str
    waits: bool  # it is right only once the watermark has passed all input


class Graph:
    """@param can_empty: take only what keeps no state once all input is withdrawn
    @param without: names of operators and outputs to leave out"""

    def __init__(self, name, seed, version=0, can_empty=False, without=(), follows=False):
        self.follows = follows
        self.name, self.version, self.can_empty, self.without = name, version, can_empty, without
        self.random = random.Random(f"graph {seed}")
        self.lines, self.queries, self.views, self.used = [], [], [], set()
        self.tables = []  # their lines. All versions have them, as they cannot read input again
        self.stages = 0  # at most
        stream = self.producer()
        count = self.random.randint(1, OPERATORS_MAX)
        grows_at, first_version = self.random.randrange(3 * count), self.random.randint(1, 2)
        kept = None
        if stream.is_released and stream.is_timed and not stream.window:
            grows_at = None  # running() of events stores times only once a reader needs them
        for i in range(count):
            if i == grows_at and stream.can_refresh:
                self.output(stream)
                kept = len(self.lines)
            stream = self.operator(stream)
        self.output(stream)
        if kept and version < first_version and stream.can_refresh:
            self.lines[kept:] = [line for line in self.lines[kept:] if line in self.tables]
            self.lines += [f'{line.split()[0]}:filter(function() return false end):updates()'
                           ':to_stdout()' for line in self.lines[kept:]]
            del self.views[1:]

    def knob(self, stream, *values):
        """One of the values. Later versions may have another, if the stream can be refreshed."""
        own = random.Random(self.random.random())
        value = own.choice(values)
        for _ in range(self.version if stream.can_refresh else 0):
            value = own.choice(values) if own.random() < 0.3 else value
        return value

    def add(self, like, lua, sql, stages=0, **changed):
        """A new stream. In `lua`, NAMED names a stage; in both texts, IN is the stream `like`."""
        name = f"{self.name}_{len(self.queries)}"
        lua = lua.replace("NAMED", f':named("{name}")').replace("IN:", f"s.{like.name}:")
        self.lines.append(f"s.{name} = {lua}")
        self.queries.append(f"{name} (k, x, t, ws, we, o) AS MATERIALIZED "
                            f"({sql.replace('FROM IN', 'FROM ' + like.name)})")
        self.stages += stages
        return dataclasses.replace(like, name=name, **changed)

    def pick(self, choices):
        """Call one of some methods, given as (method, weight); 0 where it does not fit."""
        choices = [(f, weight) for f, weight in choices if f.__name__ not in self.without]
        chosen = self.random.choices(*zip(*choices))[0]
        self.used.add(chosen.__name__)
        return chosen

    # --- producers

    def producer(self):
        of_events = 0 if self.can_empty else 2
        return self.pick([(self.table, 4), (self.running_of_events, of_events),
                          (self.updated_windows, of_events),
                          (self.corrected_windows, 2 * of_events)])()

    def table(self, names="aad", is_timed=None):
        name = self.random.choice(names)
        is_timed = self.random.random() < 0.7 if is_timed is None else is_timed
        source, time = ("timed", "t") if is_timed else ("untimed", "0")
        ttl_ms = self.random.choice([0, 0, 0, 4000]) if is_timed and name != "d" else 0
        options = f'ttl = "{ttl_ms}ms"' if ttl_ms else ""
        lua = f'pairs_of({source}, "{name}"):latest {{ {options} }}NAMED'
        if name == "d":
            lua = (f'only({source}, "d"):map(function(r) return r.event end)'
                   ':debezium { key = "id" }NAMED:map_values(function(row) return row.x end)')
        alive = f"AND t + {ttl_ms} >= :reached" if ttl_ms else ""
        stream = self.add(Stream(is_timed=is_timed), lua, f"""
            SELECT k, x, {time}, 0, 0, {KEY_ORDER} FROM (
                SELECT *, row_number() OVER (PARTITION BY k ORDER BY {time} + 0 DESC, n DESC) AS r
                FROM input WHERE s = '{name}') WHERE r = 1 AND x NOT NULL {alive}""", 1)
        self.tables.append(self.lines[-1])
        return stream

    def events(self, name, is_timed=True):
        like = Stream(changes=False, is_timed=is_timed, is_unique=False, is_released=True,
                      can_refresh=False, ends_with_window=True, is_lasting=False)
        return self.add(like, f'pairs_of({"timed" if is_timed else "untimed"}, "{name}")',
                        f"SELECT k, x, {'t' if is_timed else 0}, 0, 0, n FROM input "
                        f"WHERE s = '{name}'")

    def running_of_events(self):
        stream = self.running(self.events("e", self.random.random() < 0.7))
        return dataclasses.replace(stream, can_refresh=True)

    def updated_windows(self):
        return self.windows(self.events("e"), self.some_window("tumbling"), ['emit = "update"'])

    def corrected_windows(self):
        window, expires = self.some_window(), self.random.random() < 0.5
        options = [f'correct_for = "{"8s" if expires else "1000h"}"']
        options += ['emit = "update"'] * (window[0] == "tumbling" and self.random.random() < 0.3)
        stream = dataclasses.replace(self.events("l"), ends_with_window=False)
        return dataclasses.replace(self.windows(stream, window, options), can_refresh=not expires)

    # --- operators on single rows

    def operator(self, s):
        has_panes = bool(s.window) and s.window[0] != "session"
        asks = self.follows and s.is_lasting and not s.has_events
        reads = asks or self.follows and s.can_refresh
        return self.pick([
            (self.between_times, 5 * asks), (self.keyed_by_time, 4 * asks),
            (self.counted_in_time, 3 * asks), (self.with_factor, 8 * reads),
            (self.stamp, 2 * (self.follows and not s.has_events)),
            (self.map_values, 1), (self.filter, 3), (self.flat_map, 1), (self.key_by, 2),
            (self.map_keys, 2), (self.union, 2), (self.regrouped, 4), (self.window, 6 * s.is_timed),
            (self.by_window, 4 * has_panes), (self.top_keys, 2 * (has_panes or not s.window)),
            (self.ranks, 3 * (has_panes or not s.window)),
            (self.latest, 0 if s.has_events else 1), (self.join, 3),
            (self.join_of_windows, 3 * has_panes), (self.lookup, 0 if self.can_empty else 1)])(s)

    def map_values(self, s):
        f = f"(x * {self.knob(s, 1, 3, 7)} + k) % {self.knob(s, 5, 1000)}"
        return self.add(s, f"IN:map_values(function(x, k) return {f} end)",
                        f"SELECT k, {f}, t, ws, we, o FROM IN")

    def filter(self, s):
        test = f"(x + k) % {self.knob(s, 2, 3, 5)} > {self.knob(s, 0, 0, 1)}"
        return self.add(s, f"IN:filter(function(k, x) return {test} end)",
                        f"SELECT * FROM IN WHERE {test}")

    def flat_map(self, s):
        count, key = f"x % {self.knob(s, 2, 3, 4)}", f"(k + i) % {self.knob(s, 3, 50)}"
        return self.add(
            s, "IN:flat_map_to_pair(function(k, x) local list = {} "
               f"for i = 0, {count} - 1 do list[i + 1] = {{ {key}, x + i }} end return list end)",
            f"SELECT {key}, x + i, t, 0, 0, o || i FROM IN JOIN steps ON i < {count}",
            window=(), is_unique=False)

    def key_by(self, s):
        key = f"x % {self.knob(s, 1, 3, 16)}"
        return self.add(s, f"IN:values():key_by(function(x) return {key} end)",
                        f"SELECT {key}, x, t, 0, 0, o FROM IN", window=(), is_unique=False)

    def map_keys(self, s):
        key = f"{self.knob(s, 'k', '(k + x)')} % {self.knob(s, 1, 2, 5)}"
        return self.add(s, f"IN:map_keys(function(k, x) return {key} end)",
                        f"SELECT {key}, x, t, ws, we, o FROM IN", is_unique=False)

    def between_times(self, s):
        begin, end = f"x * {self.knob(s, 1, 3)} + k", f"x + k * 5 + {self.knob(s, 0, 40)}"
        return self.add(
            s, f"IN:filter(function(k, x) return passed({begin}) ~= passed({end}) end)",
            f"SELECT * FROM IN WHERE {passed(begin)} != {passed(end)}", is_released=False)

    def keyed_by_time(self, s):
        return self.add(
            s, "IN:map_keys(function(k, x) return passed(x * 7 + k) and k % 3 or factor(x) end)",
            f"SELECT iif({passed('x * 7 + k')}, k % 3, {factor('x')}), x, t, ws, we, o FROM IN",
            is_unique=False, is_released=False)

    def counted_in_time(self, s):
        s = self.with_few_keys(s)
        return self.add(
            s, "IN:running():sum(function(x) return passed(x * 3) and factor(x) or x end)NAMED",
            f"""SELECT k, sum(iif({passed('x * 3')}, {factor('x')}, x)), max(t), 0, 0, {KEY_ORDER}
            FROM IN GROUP BY k""", 1, is_unique=True, is_ordered=True, window=(),
            ends_with_window=False)

    def with_factor(self, s):
        n = self.knob(s, "k", "x", "k + x")
        return self.add(s, f"IN:map_values(function(x, k) return x * factor({n}) % 1009 end)",
                        f"SELECT k, x * {factor(n)} % 1009, t, ws, we, o FROM IN", is_released=False)

    def stamp(self, s):
        return self.add(
            s, 'IN:map_values(function(x) return { x = x } end):stamp("at")NAMED:map_values("x")',
            "SELECT * FROM IN", 2, is_ordered=False, is_released=False)

    def union(self, s):
        """With a branch of the same stream, with a table, or with events."""
        kind = 0 if s.window else self.random.randrange(2 if self.can_empty else 3)
        other = self.filter(s) if kind == 0 else self.table("b", s.is_timed) if kind == 1 else \
            self.events("e", s.is_timed)
        return self.add(s, f"IN:union(s.{other.name})",
                        f"SELECT * FROM IN UNION ALL SELECT * FROM {other.name}",
                        is_unique=False, is_ordered=False, has_events=s.has_events or kind == 2,
                        is_released=s.is_released and other.is_released,
                        is_lasting=s.is_lasting and other.is_lasting,
                        ends_with_window=s.ends_with_window and other.ends_with_window,
                        can_refresh=s.can_refresh and other.can_refresh)

    def lookup(self, s):
        wanted = f"% {self.knob(s, 3, 7)}"
        return self.add(
            s, "IN:map_values(function(x) return { x = x } end)"
               f":lookup(function(_, v) return v.x {wanted} end, {{ file = 'looked_up.db', "
               "query = 'SELECT y FROM looked_up WHERE id = ?' })NAMED"
               ":map_values(function(v) return v.x + (v.answer and v.answer.y or 0) end)",
            f"SELECT k, x + coalesce(y, 0), t, ws, we, o FROM IN "
            f"LEFT JOIN looked_up ON id = x {wanted}", 3, is_ordered=False)

    # --- aggregates

    def aggregate(self, s, lua, rows, time, having="1", **changed):
        """@param rows: SQL that gives each row of the stream once for each of its groups"""
        chosen = graph_aggregates.choose(self, s)
        finish = f":map_values(function(v) return {chosen.finish} end)" * (chosen.finish != "v")
        return self.add(
            s, f"IN:{lua}:{chosen.call}NAMED{finish}",
            f"""SELECT k, {chosen.sql}, {time}, ws, we, {KEY_ORDER}
            FROM (SELECT *, {chosen.rank} AS R FROM ({rows})) GROUP BY k, ws, we HAVING {having}""",
            1, changes=True, is_unique=True, is_ordered=True, has_events=False, **changed)

    def running(self, s):
        return self.aggregate(s, "running()", "SELECT k, x, t, 0 AS ws, 0 AS we, o FROM IN",
                              "max(t)", window=(), ends_with_window=False, is_lasting=True)

    def with_few_keys(self, s):
        return self.map_keys(s) if s.is_unique and self.random.random() < 0.8 else s

    def regrouped(self, s):
        return self.running(self.with_few_keys(s))

    def some_window(self, kind=None):
        kind = kind or self.random.choice(["tumbling", "sliding", "session"])
        sizes = {"tumbling": [(1000,), (5000,)], "sliding": [(2000, 1000), (5000, 2000)],
                 "session": [(200,), (1000,)]}
        return kind, *self.random.choice(sizes[kind])

    def windows(self, s, window, options):
        kind, size, slide = window[0], window[1], window[-1]
        rows = f"""SELECT k, x, t, (t / {slide} - i) * {slide} AS ws,
            (t / {slide} - i) * {slide} + {size} AS we, o
            FROM IN JOIN steps ON (t / {slide} - i) * {slide} + {size} > t"""
        if kind == "session":
            rows = f"""SELECT k, x, t, min(t) OVER own AS ws, max(t) OVER own + {size} AS we, o
            FROM (SELECT *, total(begins) OVER (PARTITION BY k ORDER BY t) AS number
                FROM (SELECT *, t - lag(t) OVER (PARTITION BY k ORDER BY t) > {size} AS begins
                    FROM IN)) WINDOW own AS (PARTITION BY k, number)"""
        waits = 'emit = "update"' not in options
        sizes = ", ".join(f'"{ms}ms"' for ms in window[1:])
        result = self.aggregate(s, f"{kind}({sizes}, {{ {', '.join(options)} }})", rows, "we - 1",
                                "we <= :watermark" if waits else "1", window=window)
        return self.latest_of(result) if waits and s.ends_with_window else result

    def window(self, s):
        window = self.some_window()
        updates = window[0] == "tumbling" and self.random.random() < 0.5
        return self.windows(self.with_few_keys(s), window, ['emit = "update"'] * updates)

    def by_window(self, s):
        return self.aggregate(self.with_few_keys(s), "by_window()", "SELECT * FROM IN", "we - 1")

    def top_keys(self, s):
        n, score = self.knob(s, 1, 2, 5, 30), f"x % {self.knob(s, 4, 1000)}"
        score = score if s.is_unique else "x"  # or rows of one key would tie
        return self.add(s, f"IN:top_keys({n}, function(x) return {score} end)NAMED", f"""
            SELECT k, x, newest, ws, we, o FROM (
                SELECT *, max(t) OVER (PARTITION BY we) AS newest,
                    row_number() OVER (PARTITION BY we ORDER BY {score} DESC, k) AS r FROM IN)
            WHERE r <= {n}""", 1, is_ordered=False,
                        ends_with_window=s.ends_with_window and bool(s.window))

    def ranks(self, s):
        """top_keys with partition_by, ties and rank."""
        n, score = self.knob(s, 1, 2, 5, 30), f"x % {self.knob(s, 2, 4, 1000)}"
        group, has_rank = f"(k + x) % {self.knob(s, 1, 2, 7)}", self.knob(s, True, True, False)
        ties = self.random.random() < 0.6
        score = score if s.is_unique or ties else "x"  # or rows of one key would tie
        rank = f"rank() OVER (PARTITION BY we, {group} ORDER BY {score} DESC)" if ties else \
            f"row_number() OVER (PARTITION BY we, {group} ORDER BY {score} DESC, k)"
        return self.add(
            s, f"IN:top_keys({n}, function(x) return {score} end, {{ ties = {str(ties).lower()}, "
               f"partition_by = function(x, k) return {group} end, rank = {str(has_rank).lower()} }})"
               "NAMED" + ":map_values(function(v) return (v.value * 3 + v.rank) % 1009 end)" * has_rank,
            f"""SELECT k, {'(x * 3 + r) % 1009' if has_rank else 'x'}, {'t' if ties else 'newest'}, ws, we, o
            FROM (SELECT *, max(t) OVER (PARTITION BY we, {group}) AS newest, {rank} AS r FROM IN)
            WHERE r <= {n}""", 1 + ties, is_ordered=False,
            ends_with_window=s.ends_with_window and bool(s.window))

    def latest_of(self, s):
        return self.add(s, "IN:latest()NAMED",
                        f"SELECT k, x, max(t), ws, we, {KEY_ORDER} FROM IN GROUP BY k, ws, we", 1,
                        is_unique=True, is_ordered=True, is_released=False,
                        is_lasting=s.is_lasting or not s.window,
                        ends_with_window=s.ends_with_window and bool(s.window))

    def latest(self, s):
        """Rows that claim one key get one value, since SQL cannot tell which came last."""
        if not s.is_unique:
            s = self.add(s, "IN:map_values(function(_, k) return k * 3 end)",
                         "SELECT k, k * 3, t, ws, we, o FROM IN")
        return self.latest_of(s)

    # --- joins

    def joined(self, left, right, kinds, **changed):
        kind = self.random.choice(kinds)
        method = "join" if kind == "inner" else f"{kind}_outer_join"
        both = left.window and right.window
        sides = ("l", "r") if left.window else ("r", "l")  # a window may start before 0
        ws, we = (f"coalesce({sides[0]}.{end}, {sides[1]}.{end})" for end in ("ws", "we"))
        time = f"{we} - 1" if left.window or right.window else \
            "max(coalesce(l.t, 0), coalesce(r.t, 0))"
        self.used.add(method)
        return self.add(
            left, f"IN:{method}(s.{right.name})NAMED:map_values(function(v) "
                  "return ((v.left or 501) * 3 + (v.right or 502)) % 1009 end)",
            f"""SELECT coalesce(l.k, r.k), (coalesce(l.x, 501) * 3 + coalesce(r.x, 502)) % 1009,
                {time}, {ws}, {we}, '' FROM IN l {kind} JOIN {right.name} r
                ON l.k = r.k {'AND l.we = r.we' if both else ''}""", 1,
            is_timed=left.is_timed or right.is_timed, window=left.window or right.window,
            is_unique=left.is_unique and right.is_unique, is_ordered=False, is_released=False,
            is_lasting=left.is_lasting or not both,
            can_refresh=left.can_refresh and right.can_refresh, **changed)

    def join(self, s):
        """With a small table, by a foreign key. Several of its rows may have one key."""
        other = self.table("b")
        if self.random.random() < 0.6:
            key = f"(k + x) % {self.knob(s, 2, 16)}"
            s = self.add(s, f"IN:map_keys(function(k, x) return {key} end)",
                         f"SELECT {key}, x, t, ws, we, o FROM IN", is_unique=False)
        multiplies = not s.is_large and self.random.random() < 0.3
        other = self.map_keys(other) if multiplies else other
        sides, own = ((s, other), "left") if self.random.random() < 0.7 else ((other, s), "right")
        kinds = ["inner", own] if s.window else ["inner", "left", "right", "full"]
        return self.joined(*sides, kinds, ends_with_window=False, is_large=s.is_large or multiplies)

    def join_of_windows(self, s):
        """Each row meets the result of its key and window."""
        s = self.with_few_keys(s)
        whole = self.aggregate(self.filter(s), "by_window()", "SELECT * FROM IN", "we - 1")
        return self.joined(self.filter(s), whole, ["inner", "left", "right", "full"])

    # --- outputs

    def output(self, s):
        kinds = ["changes"] + ["latest", "latest"] * s.is_unique
        # A chain of 0.3.0 may reach its table without a ledger, so a reload leaves old rows.
        kinds += ["sqlite"] * (s.is_unique and not (s.is_released and s.can_refresh))
        kinds += ["alert"] * (s.is_unique and not s.window and not self.can_empty)
        kind = self.random.choice([kind for kind in kinds if kind + " output" not in self.without])
        name = f"{self.name}_out{len(self.views)}"
        lua, rows = f':{kind}():named("{name}")', f"SELECT k, x, ws, we FROM {s.name}"
        if kind == "alert":
            lua = f':alert {{ when = function(x) return x % 2 == 1 end }}:named("{name}")'
            rows = f"SELECT k, 1, 0, 0 FROM {s.name} WHERE x % 2 = 1"
        lua += f':to_files("{name}")'
        if kind == "sqlite":
            columns = '"k", "window_start", "window_end"' if s.window else '"k"'
            lua = (f':map_values(function(x) return {{ x = x }} end):to_sqlite {{ '
                   f'file = "{name}.db", table = "{name}", key = {{ {columns} }}, create = true }}')
        self.lines.append(f"s.{s.name}{lua}")
        self.views.append(View(name, kind, "WITH " + ",\n".join(self.queries) + "\n" + rows,
                               kind == "alert" and s.is_timed))
        self.used.add(kind + " output")
        self.stages += 1 if kind in ("changes", "sqlite") else 2


def script(graphs, options="", source='job:file_stream("in", { format = "json" })'):
    """@return the text of a job that has all the graphs"""
    lines = [line for graph in graphs for line in graph.lines]
    return PRELUDE.replace("OPTIONS", options).replace("SOURCE", source) \
        + FOLLOWING * any(graph.follows for graph in graphs) \
        + "local s = {}\n" + "\n".join(lines) + "\nreturn job\n"
