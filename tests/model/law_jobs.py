"""Random jobs in event time that the law covers, from the streams and expressions of random_jobs.py.

A stream's `order` is that of its rows of equal time: known for "all", for those of each "key", or for
"none". Where it is not known, no function depends on it. Times are a few milliseconds apart, so that
records often meet each other and the ends of windows."""
import math
import pathlib
import re
import random

import alert_model
import random_jobs
import law_model
import law_results
import match_model
import meter_model
import model
import patterns
from random_jobs import few_keys, num

PRELUDE = random_jobs.PRELUDE + patterns.PRELUDE + """
-- Joins each result with the number of its window's results.
local function with_count(results)
   local all = results:map_keys(function() return 1 end)
   return all:join(all:by_window():count())
end

-- For map_with_state. If `o.ties` is false, records of equal time may come in any order.
local function step(o, v, s)
   local state, t, at, name = s:get() or { n = 0 }, s.time, s.woke_at, s.woke_for
   local n = state.n
   local x = floor((at or s.timing_out) and n + t or num(v))
   local c = at and x or o.ties and x + n + t or t
   if s.timing_out then
      if x % o.fails == 1 then error("bad") end
      return { "out", n }
   elseif c % o.removes == 1 then
      s:remove()
   else
      state.n = (at and 3 * n + 1 or n + x) % 10007
      s:update(state)
      if not at and #o.delays > 0 then
         s:wake_at(c % 7 > 0 and math.max(t + o.delays[c % #o.delays + 1], 1) or nil, o.names[c % 3])
      elseif at and not name and o.period > 0 then
         s:wake_at(t + o.period)
      elseif at and name and name == o.names[1] then
         s:wake_at(math.max(t + o.next, 1), o.names[2])
      end
   end
   if x % o.fails == 1 then error("bad") end
   if at then return { name or "timer", n, t - at } end
   if x % 4 > 0 then return { x % 97, o.ties and n } end
end
"""
ROWS_MAX = 250
TRIES = 30  # to make an operator that fits and gives rows
SHUFFLED = {"shuffled": True, "event": False}


def step(o, v, s):
    """The same as in the prelude."""
    n, t, at, name = s.value or 0, s.time, s.woke_at, s.woke_for
    woke = at is not None
    x = math.floor(n + t if woke or s.timing_out else num(v))
    c = x if woke else x + n + t if o["ties"] else t
    if x % o["fails"] == 1:
        random_jobs.dead()
    if s.timing_out:
        return ["out", n]
    if c % o["removes"] == 1:
        s.remove()
    else:
        s.value = (3 * n + 1 if woke else n + x) % 10007
        if not woke and o["delays"]:
            time = max(t + o["delays"][c % len(o["delays"])], 1)
            s.wake_at(time if c % 7 else None, [None, *o["names"]][c % 3])
        elif woke and not name and o["period"]:
            s.wake_at(t + o["period"])
        elif woke and name == o["names"][0]:
            s.wake_at(max(t + o["next"], 1), o["names"][1])
    if woke:
        return [name or "timer", n, t - at]
    return [x % 97, o["ties"] and n] if x % 4 else None


class Job(random_jobs.Job):
    """Its sources have `events`, in order of time, and `disorder`: by how much they may be delayed."""

    def __init__(self, base):
        super().__init__()
        self.base = base  # no event is before it
        self.computed = {}

    def add(self, inputs, call, make, **traits):
        stream = super().add(inputs, call, make, **traits)
        self.computed[stream] = law_model.compute(make(*(self.computed[i] for i in inputs)))
        return stream

    def sources(self):
        return [stream for stream in self.streams if not stream.inputs]

    def needed_for(self, outputs):
        needed = {self.streams[i] for i in outputs}
        for stream in reversed(self.streams):
            if stream in needed:
                needed.update(stream.inputs)
        return [stream for stream in self.streams if stream in needed]

    def expected(self, outputs, events):
        """@param events {source: its events}
        @return ({name of an output: its rows}, the number of dead letters)"""
        made = {}
        for stream in self.needed_for(outputs):
            made[stream] = law_model.compute(stream.make(*(made[i] for i in stream.inputs)) if stream.inputs
                                             else law_model.Source(events=events[stream]))
        rows = {"": []}
        for i in outputs:
            stream = self.streams[i]
            if corrects(stream):
                rows[i] = [[row.key, row.value, row.window] for row in made[stream].rows]
                continue
            for row in made[stream].rows:
                shown = [i, row.key, row.value, row.window]
                rows[""].append([shown, row.time] if shows_time(i) else shown)
        return rows, sum(operator.dead for operator in made.values())

    def script(self, outputs, source_texts, options=""):
        """One output has the rows of all streams, each with the number of its stream.
        @param options more for each event_time"""
        names = {stream: f"s[{i}]" for i, stream in enumerate(self.streams)}
        lines = [PRELUDE, "local s, all = {}, nil",
                 "local function show(rows) all = all and all:union(rows) or rows end"]
        for stream in self.needed_for(outputs):
            given = [names[i] for i in stream.inputs]
            call = f"{given[0]}:{stream.call.replace('OTHER', given[-1])}" if given else source_texts[stream]
            call = re.sub(r"(?s)(.*):WITH_COUNT$", r"with_count(\1)", call)
            lines.append(f"{names[stream]} = {call.replace('OPTIONS', options)}")
        lines += [output_text(i, self.streams[i]) for i in outputs]
        return "\n".join([*lines, 'if all then all:to_files("out") end', ""])


def corrects(stream):
    return "correct_for" in stream.call


def shows_time(number):
    """Half of the outputs do. That also finds rows that are behind the watermark of their stream."""
    return number % 2 > 0


def output_text(number, stream):
    if corrects(stream):
        return f's[{number}]:to_files("out{number}")'
    given = "v" if stream.kind == "records" else "k, v, w"
    key = "mill.null" if stream.kind == "records" else "k"
    window = "{ start_ms = w.start_ms, end_ms = w.end_ms }" if stream.kind == "windows" else "mill.null"
    row = f"{{ {number}, {key}, present(v), {window} }}"
    if not shows_time(number):
        return f"show(s[{number}]:map(function({given}) return {row} end))"
    return (f"show(s[{number}]:map_to_pair(function({given}) return 1, {row} end)"
            ':map_with_state(function(_, v, state) return { v, state.time } end, { order = "time" }))')


# --- operators: each makes a stream of a stream, or None when it does not fit -------------------------

def keyed(s, r):
    return few_keys(s, r) if s.kind == "records" or r.random() < 0.2 else s


def as_records(s, r):
    return s if s.kind == "records" else random_jobs.values(s, r)


def another(s, r):
    return r.choice([other for other in s.job.streams if other.timed and not corrects(other)])


def union(s, r):
    other = another(s, r)
    if s.kind != other.kind:
        other = as_records(other, r) if s.kind == "records" else few_keys(other, r)
    if s.kind != other.kind or s is other:
        return None
    return s.then("union(OTHER)", model.Union, other, order="none", number=s.number and other.number,
                  event=False)


def window(kind, correct_for=False):
    def make(s, r):
        s = keyed(s, r)
        text, aggregate, number = random_jobs.an_aggregate(s, r)
        size = r.choice([1, 2, 4, 10, 30])
        slide = r.choice([n for n in (1, 2, 5, 10) if size % n == 0 and size <= 6 * n])
        given = [f'"{n}ms"' for n in ([size, slide] if kind == "sliding" else [size])]
        if correct_for:
            given.append(f'{{ correct_for = "{r.choice(["1ms", "20ms", "1h"])}" }}')

        def operator(*i):
            if kind == "session":
                return law_model.Sessions(*i, gap=size, aggregate=aggregate)
            return law_model.Sliding(*i, size=size, slide=slide if kind == "sliding" else size,
                                     aggregate=aggregate)
        calls, after = "", list
        if kind != "session" and not correct_for:
            ends = [row.time + 1 for row in law_model.compute(operator(s.job.computed[s])).rows]
            options, calls, after = law_results.choose(r, slide if kind == "sliding" else size, number,
                                                       max(ends, default=0))
            given.append(f"{{ {', '.join(options)} }}")
        return s.then(f"{kind}({', '.join(given)}):{text}{calls}",
                      lambda *i: law_results.followed(operator(*i), after), kind="windows", number=number,
                      order="key", **SHUFFLED)
    return make


def sides(s, r):
    """This stream, left or right, and another."""
    both = [keyed(s, r), keyed(another(s, r), r)]
    r.shuffle(both)
    return both


def join(name, *keeps, ranged=False):
    def make(s, r):
        left, right = sides(s, r)
        within = r.choice([1, 3, 10])
        ranges = [(0, within), (-within, 0), (-1, 2 * within), (2, 2 + within), (-4 - within, -4)]
        least, most = r.choice(ranges) if ranged else (-within, within)
        text = f'"{within}ms"' if least == -most else f'{{ "{least}ms", "{most}ms" }}'
        return left.then(f'{name}(OTHER, {{ within = {text} }})', lambda *i: law_model.Join(
            *i, meet=lambda a, b: least <= b.time - a.time <= most, keeps=keeps),
            right, kind="pairs", number=False, order="none", **SHUFFLED)
    return make


def join_until(s, r):
    left, right = sides(s, r)
    base, m = s.job.base, r.choice([40, 100])

    def meet(a, b):
        x = math.floor(num(a.value))
        return a.time <= b.time and (x % 11 == 0 or b.time <= base + x % m)

    f = f"function(v) local x = floor(num(v)) return x % 11 == 0 and math.huge or {base} + x % {m} end"
    return left.then(f'join(OTHER, {{ within = "forever", until_time = {f} }})',
                     lambda *i: law_model.Join(*i, meet=meet, keeps=()),
                     right, kind="pairs", number=False, order="none", **SHUFFLED)


def join_latest(s, r):
    left, right = sides(s, r)
    if right.order == "none":
        right = right.then("map_values(function() return 1 end)",
                           lambda *i: model.MapValues(*i, f=lambda row: 1))
    return left.then("join_latest(OTHER)", law_model.JoinLatest, right, kind="pairs", number=False,
                     order=random_jobs.order_by_key(left), **SHUFFLED)


def join_table(s, r):
    left, right = few_keys(s, r), few_keys(another(s, r), r)
    if r.random() < 0.5:
        left, right = right, left
    if right.order == "none":
        right = right.then("map_values(function() return 1 end)",
                           lambda *i: model.MapValues(*i, f=lambda row: 1))
    ttl, moves = r.choice([math.inf, math.inf, 3, 10]), r.random() < 0.5

    def key_of(row):
        x = math.floor(num(row.value))
        return None if x % 5 in (0, 2) or row.value is None else x % 3 if moves else row.key

    table = ("OTHER:map_to_pair(function(k, v) "
             + "if floor(num(v)) % 5 == 0 then return k, mill.null end return k, present(v) end)"
             + (":latest()" if ttl == math.inf else f':latest {{ ttl = "{ttl}ms" }}')
             + ":map_values(function(v) return v end)"
             + ":filter(function(_, v) return floor(num(v)) % 5 ~= 2 end)"
             + ":map_keys(function(_, v) return floor(num(v)) % 3 end)" * moves)
    return left.then(f"join_latest({table})", lambda *i: law_model.JoinTable(*i, key_of=key_of, ttl=ttl),
                     right, kind="pairs", number=False, order=random_jobs.order_by_key(left), **SHUFFLED)


def lua_value(value):
    if isinstance(value, list):
        return "{ " + ", ".join(map(lua_value, value)) + " }"
    return str(value).lower() if isinstance(value, bool) else repr(value)


def map_with_state(s, r):
    s = keyed(s, r)
    ties = s.order != "none"
    # A timer in the past fires between two records of equal time.
    delays = r.sample([0, 1, 2, 5, 12, 40, *([-1, -8] if ties else [])], r.choice([0, 1, 2, 4, 5]))
    o = {"ties": ties, "fails": r.choice([1, 1, 5, 9]), "removes": r.choice([1, 4, 13]), "delays": delays,
         "names": r.choice([["a", "b"], ["b", "a"], [2, 10]]), "period": r.choice([0, 0, 7, 25]),
         "next": r.choice([-5, 0, 3, 30])}
    timeout, emits, gives_pairs = r.choice([0, 0, 1, 4, 15]), r.random() < 0.4, r.random() < 0.7
    key = "k, " if gives_pairs else ""

    def f(value, state):
        row = step(o, value, state)
        return [] if row is None else [row, 1] if emits else [row]

    options = ['order = "time"', *['gives = "pairs"'] * gives_pairs,
               *[f'timeout = "{timeout}ms"'] * bool(timeout)]
    table = ", ".join(f"{name} = {lua_value(value)}" for name, value in o.items())
    give = f"emit({key}row) emit({key}1)" if emits else f"return {key}row"
    return s.then(f"map_with_state(function(k, v, state{', emit' * emits}) "
                  f"local row = step({{ {table} }}, v, state) if row then {give} end end, "
                  f"{{ {', '.join(options)} }})",
                  lambda *i: law_model.MapWithState(*i, f=f, timeout=timeout, gives_pairs=gives_pairs),
                  kind="pairs" if gives_pairs else "records", number=False,
                  order=random_jobs.order_by_key(s) if gives_pairs else "none", **SHUFFLED)


def in_time_order(s, r):
    s = keyed(s, r)
    return s.then("in_time_order()", law_model.InTimeOrder, kind="pairs", order=random_jobs.order_by_key(s),
                  **SHUFFLED)


def drop_duplicates(s, r):
    s, f = as_records(s, r), random_jobs.a_key(r)
    by = s.function(f.lua)
    if s.order != "all":  # then duplicates are equal as a whole
        s = s.then(f"map({by})", lambda *i, f=f: model.Map(*i, f=f))
        by, f = "function(v) return v end", lambda row: row.value
    within = r.choice([0, 1, 5, 20])
    option = f'within = "{within}ms", ' if within else ""
    return s.then(f'drop_duplicates({by}, {{ {option}order = "time" }})',
                  lambda *i: law_model.DropDuplicates(*i, f=f, within=within or math.inf),
                  number=False, order="none", **SHUFFLED)


def in_known_order(s, r):
    """Pairs whose order within a key is known, or does not matter."""
    s = keyed(s, r)
    values = {}
    if s.order != "none" or all(values.setdefault(model.text([row.key, row.time]), model.text(row[1:3]))
                                == model.text(row[1:3]) for row in s.job.computed[s].rows):
        return s
    return s.then('tumbling("1ms"):sum(function(v) return num(v) end)', lambda *i: law_model.Sliding(
        *i, size=1, slide=1, aggregate=lambda rows: sum(num(row.value) for row in rows)),
        kind="windows", number=True, order="key", **SHUFFLED)


def by_own_key(s):
    """The rows of `match` and `alert` have an order within each key, which what follows may use."""
    return s.then('key_by("key")', lambda *i: model.KeyBy(*i, f=lambda row: row.value["key"]), kind="pairs",
                  order="key")


def match(s, r):
    s, pattern, fails = in_known_order(s, r), patterns.a_pattern(r), r.choice([1, 1, 1, 11])
    try:
        s = s.then(patterns.call_text(pattern, fails), lambda *i: match_model.Match(
            *i, pattern=pattern, fails=lambda value: math.floor(num(value)) % fails == 5),
            kind="records", number=False, order="none", **SHUFFLED)
    except match_model.TooManyChoices:
        return None
    return by_own_key(s) if r.random() < 0.4 else s


def a_condition(r):
    m, fails = r.choice([2, 3, 5]), r.choice([1, 1, 1, 11])
    below = r.randint(1, m - 1)
    return random_jobs.Choice(
        f"floor(x) % {fails} == 5 and error('bad') or x % {m} < {below}",
        lambda x, v: random_jobs.dead() if math.floor(x) % fails == 5 else x % m < below)


def alert(s, r):
    s = in_known_order(s, r)
    when = a_condition(r) if r.random() < 0.85 else None
    functions = {"when": when, "clear": a_condition(r) if when and r.random() < 0.4 else None}
    silent_after = r.choice([1, 2, 4, 10, 20]) if not when or r.random() < 0.5 else None
    durations = {"hold": when and r.choice([None, None, 0, 1, 2, 4, 10]), "silent_after": silent_after,
                 "repeat_every": r.choice([None, None, None, 1, 2, 5, 10]),
                 "forget_after": (silent_after or 0) + r.choice([1, 2, 5, 10]) if r.random() < 0.3 else None}
    options = [*(f"{name} = {s.function(f.lua, True)}" for name, f in functions.items() if f),
               *(f'{name} = "{ms}ms"' for name, ms in durations.items() if ms is not None)]
    counts = re.fullmatch(r'(?:tumbling\(|sliding\("\d+ms", )"(\d+)ms", \{  \}\):'
                          r"(?:count\(\)|(?:count|approx)_distinct\([^:]*)", s.call)
    slide = int(counts[1]) if counts and not (silent_after or durations["forget_after"]) else None
    s = s.then(f"alert {{ {', '.join(options)} }}",
               lambda *i: alert_model.Alert(*i, **functions, **durations, slide=slide),
               kind="records", number=False, order="none", **SHUFFLED)
    if r.random() < 0.6:
        return by_own_key(s) if r.random() < 0.5 else s
    # So that `num` differs among them.
    return s.then("map(function(v) return { n = v.time - v.since, k = v.status, a = v.key, row = v } end)",
                  lambda *i: model.Map(*i, f=lambda row: {
                      "n": row.value["time"] - row.value["since"], "k": row.value["status"],
                      "a": row.value["key"], "row": row.value}))


def a_meter(r):
    """@return (text of its arguments, Meter, function of a value). A counter often falls."""
    kind = r.choice(["increase"] * 3 + ["time_avg"] * 3 + ["rate", "integral", "time_in"])
    m, lacks = r.choice([7, 20, 50]), r.choice([1, 1, 4])
    meter = meter_model.Meter(kind, r.choice([1, 4, 10, 25]), unit=r.choice([1, 5]))
    if meter.is_counter():
        meter = meter._replace(rolls_over_at=r.choice([0, m]))
    elif kind != "time_in":
        meter = meter._replace(is_line=r.random() < 0.5)
    if kind == "time_in":
        text, f = "floor(num(v)) % 3 > 0", lambda v: math.floor(num(v)) % 3 > 0
    else:
        text = f"floor(num(v)) % {lacks} ~= 1 and num(v) % {m} or nil"
        f = lambda v: num(v) % m if math.floor(num(v)) % lacks != 1 else None  # noqa: E731
    return f"{kind}(function(v) return {text} end, {meter.options()})", meter, f


def meters(s, r):
    s, kind = in_known_order(s, r), r.choice(["tumbling", "tumbling", "sliding"])
    size = r.choice([1, 2, 4, 10, 30])
    slide = r.choice([n for n in (1, 2, 4, 5, 10) if n <= size <= 6 * n]) if kind == "sliding" else size
    chosen = {name: a_meter(r) for name in r.choice([["value"], ["a"], ["a", "b", "x"]])}
    counts = "value" not in chosen and r.random() < 0.6

    def operator(*i):
        return meter_model.Windows(*i, size=size, slide=slide, counts=counts,
                                   meters={name: one[1:] for name, one in chosen.items()})
    if "value" in chosen:
        text = f"{chosen['value'][0]}:map_values(function(v) return {meter_model.ROUNDED % 'v'} end)"
    else:
        fields = [f"{name} = mill.{one[0]}" for name, one in chosen.items()] + ["n = mill.count()"] * counts
        text = (f"summarize {{ {', '.join(fields)} }}:map_values(function(v) local row = {{}} "
                f"for name, x in pairs(v) do row[name] = name == 'n' and x or {meter_model.ROUNDED % 'x'} "
                "end return row end)")
    sizes = ", ".join(f'"{n}ms"' for n in ([size, slide] if kind == "sliding" else [size]))
    if r.random() < 0.3:
        return s.then(f"{kind}({sizes}):{text}:WITH_COUNT",
                      lambda *i: law_results.followed(operator(*i), law_results.with_count), kind="windows",
                      number=False, order="none", **SHUFFLED)
    return s.then(f"{kind}({sizes}):{text}", operator, kind="windows", number="value" in chosen, order="key",
                  **SHUFFLED)


WINDOWS = ("tumbling", "sliding", "session")
# These use time, and keep it.
USERS = [*map(window, WINDOWS), join("join"), join("left_outer_join", "left"),
         join("right_outer_join", "right"), join("full_outer_join", "left", "right"), join_until,
         join_latest, map_with_state, in_time_order, drop_duplicates, match, meters]
if (pathlib.Path(__file__).parents[2] / "lua/tidemill/operators/alerts").exists():
    USERS.append(alert)
# The jobs of USERS also run on 0.4.0, which lacks these.
NEW_JOINS = [join_table, join_table, join("join", ranged=True), join("left_outer_join", "left", ranged=True),
             join("full_outer_join", "left", "right", ranged=True)]
# These use it, and only an output follows them.
LAST_USERS = [window(kind, correct_for=True) for kind in WINDOWS]
KEEPERS = [*USERS, union, *random_jobs.ONE_BY_ONE]


# --- jobs ------------------------------------------------------------------------------------------

def add(operator, s, r):
    """@return the new stream, which has rows but not too many; None if there is no such"""
    job, count = s.job, len(s.job.streams)
    for _ in range(TRIES):
        stream = operator(s, r)
        if stream and 0 < len(job.computed[stream].rows) <= ROWS_MAX:
            return stream
        del job.streams[count:]
    return None


def add_source(job, r):
    """@return its streams with event time"""
    time, events = job.base + r.choice([0, 0, 30]), []
    for number in range(r.randint(8, 40)):
        events.append({**random_jobs.an_event(r, number, 0), "t": time})
        time += r.choice([0, 0, 1, 1, 1, 2, 2, 4, 4, 10])
    disorder = r.choice([0, 1, 4, 10, 25])
    source = job.add([], "", lambda: law_model.Source(events=events), events=events, disorder=disorder)
    streams = [source] if r.random() < 0.7 else [source, random_jobs.filter_(source, r)]
    return [s.then(f'event_time("t", {{ max_delay = "{disorder + r.choice([0, 0, 0, 6])}ms"OPTIONS }})',
                   law_model.EventTime, timed=True) for s in streams]


def with_pairs(r, keeper, users):
    """@return a job in which the users read the keeper, or None if one of them gives no rows"""
    job = Job(r.choice([0, 1_700_000_000_000]))
    s = r.choice([stream for _ in range(r.choice([1, 1, 2, 3])) for stream in add_source(job, r)])
    for _ in range(r.choice([0, 0, 0, 1, 2])):
        s = add(r.choice(KEEPERS), s, r) or s
    s = add(keeper, s, r)
    ends = [s and add(user, s, r) for user in users]
    if not all(ends):
        return None
    s = r.choice([end for end in ends if not corrects(end)])
    for _ in range(r.choice([0, 1, 1, 3])):
        s = add(r.choice([*KEEPERS, map_with_state, map_with_state]), s, r) or s
    return job


def shares(keeper, count):
    return [(keeper, [*USERS, *LAST_USERS][i::count]) for i in range(count)]


# Each operator that uses time after each that keeps it, spread over jobs.
PAIRS = [share for keeper in KEEPERS
         for share in shares(keeper, 2 if keeper in random_jobs.ONE_BY_ONE else 3)]


def a_job(seed):
    r = random.Random(seed)
    while True:
        job = with_pairs(r, *PAIRS[seed % len(PAIRS)])
        if job:
            return job


def a_job_with(names, seed):
    """Four or more of these operators: on records, after windows, or after any operator."""
    r = random.Random(seed)
    users = [user for user in USERS if user.__name__ in names]
    assert len(users) == len(names), f"not all of {names} are functions in USERS"
    keeper = r.choice([keyed, keyed, window(r.choice(WINDOWS)), r.choice(KEEPERS)])
    while True:
        job = with_pairs(r, keeper, users * -(-4 // len(users)))
        if job:
            return job
