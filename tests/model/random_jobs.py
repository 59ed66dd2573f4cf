"""Random jobs with random input. A job is a graph of streams; each has the Lua text that makes it,
and a function that makes the operator of the model. Both come from the same line here."""
import json
import math
import random

import model
from model import NOTHING, Dead

PRELUDE = """\
local mill = require "tidemill"
local job = mill.job("model", { batch = "1s", max_error_ratio = 1 })
local floor = math.floor
local function present(v) if v == nil then return mill.null end return v end

-- A number for any value, which depends on all of it and is exact.
local function num(v)
   local kind = type(v)
   if kind == "number" then return floor(v * 4) / 4 end
   if kind == "string" then return #v * 8 + (v:byte(-1) or 0) end
   if kind == "boolean" then return v and 1 or 2 end
   if v == nil or kind == "table" and v == mill.null then return 3 end
   local sum = 0
   if kind == "table" and (v[1] ~= nil or next(v) == nil) then
      for i = 1, #v do sum = (sum + i * num(v[i])) % 10007 end
   else
      for i, name in ipairs { "n", "x", "k", "left", "right", "a", "b" } do
         local field = v[name]
         if field ~= nil and field ~= mill.null then sum = (sum + i * num(field)) % 10007 end
      end
   end
   return sum
end
"""
FIELDS = ("n", "x", "k", "left", "right", "a", "b")


def num(v):
    """The same as in the prelude."""
    if v is None:
        return 3
    if isinstance(v, bool):
        return 1 if v else 2
    if isinstance(v, (int, float)):
        return math.floor(v * 4) / 4
    if isinstance(v, str):
        return len(v) * 8 + (ord(v[-1]) if v else 0)
    total = 0
    pairs = enumerate(v, 1) if isinstance(v, list) else \
        ((i, v[name]) for i, name in enumerate(FIELDS, 1) if v.get(name) is not None)
    for i, part in pairs:
        total = (total + i * num(part)) % 10007
    return total


def row_num(row):
    """x in the functions of a script."""
    x = num(row.value)
    if row.key is not None:
        x += 3 * num(row.key)
    if row.window:
        x += row.window["start_ms"] % 97
    return x


def show(x):
    return "%.14g" % x


def dead():
    raise Dead


class Choice:
    """An expression in both languages, of a number x and the value v."""

    def __init__(self, lua, python, number=False):
        self.lua, self.python, self.number = lua, python, number

    def __call__(self, row):
        return self.python(row_num(row), row.value)


def a_value(r):
    m = r.randint(2, 40)
    return r.choice([
        Choice(f"x % {m}", lambda x, v: x % m, number=True),
        Choice(f"x % {m}", lambda x, v: x % m, number=True),
        Choice("v", lambda x, v: NOTHING if v is None else v),
        Choice(f"{{ x % {m}, 'c' }}", lambda x, v: [x % m, "c"]),
        Choice(f"{{ v == nil and mill.null or v, x % {m} }}", lambda x, v: [v, x % m]),
        Choice(f"'s' .. x % {m}", lambda x, v: "s" + show(x % m)),
        Choice(f"{{ a = x % {m}, b = x % 2 >= 1 and 'odd' or nil }}",
               lambda x, v: {"a": x % m, "b": "odd" if x % 2 >= 1 else None}),
        Choice(f"x % {m} >= 1 and x or mill.null", lambda x, v: x if x % m >= 1 else None),
        Choice(f"x % {m} >= 1 and x or nil", lambda x, v: x if x % m >= 1 else NOTHING, number=True),
        Choice(f"x % {m} >= 1 and x or error('bad')", lambda x, v: x if x % m >= 1 else dead(),
               number=True),
    ])


def a_number(r):
    m = r.choice([7, 50, 1000])
    return Choice(f"x % {m}", lambda x, v: x % m, number=True)


def a_test(r):
    m = r.randint(2, 9)
    return r.choice([
        Choice(f"x % {m} >= 1", lambda x, v: x % m >= 1),
        Choice(f"x % {m} >= 1 or nil", lambda x, v: x % m >= 1),
        Choice(f"x % {m} < 1 and 0", lambda x, v: x % m < 1),
        Choice("true", lambda x, v: True),
    ])


def a_list(r):
    m = r.randint(1, 4)
    return r.choice([
        Choice(f"x % {m} < 1 and {{}} or {{ x, x % 5 }}", lambda x, v: [] if x % m < 1 else [x, x % 5],
               number=True),
        Choice("{ x, { 'deep', x } }", lambda x, v: [x, ["deep", x]]),
        Choice(f"{{ x, x % {m} >= 1 and 'one' or error('bad') }}",
               lambda x, v: [x, "one" if x % m >= 1 else dead()]),
        Choice(f"{{ x, x % {m} < 1 and 1 or nil, x }}", lambda x, v: [x, 1, x] if x % m < 1 else [x],
               number=True),
    ])


def a_key(r):
    """All keys of an operator have one type, so that they have an order."""
    m = r.choice([1, 2, 3, 5, 12, 100])
    return r.choice([
        Choice(f"floor(x) % {m}", lambda x, v: math.floor(x) % m),
        Choice(f"x % {m}", lambda x, v: x % m),
        Choice(f"'k' .. floor(x) % {m}", lambda x, v: f"k{math.floor(x) % m}"),
        Choice("x % 2 >= 1", lambda x, v: x % 2 >= 1),
        Choice(f"{{ floor(x) % {m}, 'z' }}", lambda x, v: [math.floor(x) % m, "z"]),
        Choice(f"x % 13 >= 1 and floor(x) % {m} or nil",
               lambda x, v: math.floor(x) % m if x % 13 >= 1 else NOTHING),
    ])


class Stream:
    """What follows may ask: `kind`, records, pairs or windows; `number`, whether all values are
    numbers; `order`, whether the order of rows is known: "all", "key" for those of each key, "none";
    `timed`; `every`, ms between the batches that it gives; `shuffled`."""
    kind, number, order, timed, every, shuffled, event = "records", False, "all", False, 1000, False, True
    mixed = False  # keys may be of several types, whose order is not known
    batches, size = None, 0  # of a source
    changes = False  # its operator gives changing rows

    def __init__(self, job, inputs, call, make, **traits):
        self.job, self.inputs, self.call, self.make = job, inputs, call, make
        self.__dict__.update(traits)

    def sources(self):
        return {self} if not self.inputs else {source for i in self.inputs for source in i.sources()}

    def way(self):
        """Itself, and all streams from which rows reach it."""
        return {self}.union(*(i.way() for i in self.inputs))

    def then(self, call, make, *others, **traits):
        """@param call the method; OTHER stands for another stream that it reads"""
        inherited = {name: getattr(self, name)
                     for name in ("kind", "number", "order", "timed", "every", "shuffled", "event",
                                  "mixed")}
        return self.job.add([self, *others], call, make, **{**inherited, **traits})

    def as_events(self, call):
        """The model takes each version of a row for a record. tests/operators/changes has the
        aggregates that take versions back."""
        return f"updates():{call}" if any(stream.changes for stream in self.way()) else call

    def function(self, body, of_values=False):
        """The text of a function whose `body` is an expression of x and v."""
        x = {"records": "num(v)", "pairs": "num(v) + 3 * num(k)",
             "windows": "num(v) + 3 * num(k) + w.start_ms % 97"}[self.kind]
        given = {"records": "v", "pairs": "v, k" if of_values else "k, v",
                 "windows": "v, k, w" if of_values else "k, v, w"}[self.kind]
        return f"function({given}) local x = {x} return {body} end"

    def numbered(self, r):
        """A stream whose values are numbers, for sums."""
        if self.number:
            return self
        f = a_number(r)
        if self.kind == "records":
            return self.then(f"map({self.function(f.lua)})", lambda *i: model.Map(*i, f=f),
                             number=True, event=False)
        return self.then(f"map_values({self.function(f.lua, True)})",
                         lambda *i: model.MapValues(*i, f=f), number=True, event=False)


class Job:
    """Streams, in an order in which each follows what it reads. Those that no other reads are outputs."""

    def __init__(self):
        self.streams = []

    def add(self, inputs, call, make, **traits):
        stream = Stream(self, inputs, call, make, **traits)
        self.streams.append(stream)
        return stream

    def add_source(self, batches, size=0):
        """@param size of each batch of a file; 0: a queue"""
        number = len(self.streams)
        if size:
            events = [event for batch in batches for event in batch]
            batches = [events[i:i + size] for i in range(0, len(events), size)]
            call = f'job:file_stream("in{number}", {{ format = "json", max_records_per_batch = {size} }})'
        else:
            call = source_text(batches)
        return self.add([], call, lambda: model.Source(number=number, batches=batches),
                        batches=batches, size=size)

    def files(self):
        """@return {folder: text of its file}"""
        return {f"in{i}": "".join(json.dumps(event) + "\n" for batch in s.batches for event in batch)
                for i, s in enumerate(self.streams) if s.size}

    def outputs(self):
        read = {i for stream in self.streams for i in stream.inputs}
        return [i for i, stream in enumerate(self.streams) if stream not in read]

    def script(self, outputs):
        names = {stream: f"s{i}" for i, stream in enumerate(self.streams)}
        lines = [PRELUDE]
        for stream in self.streams:
            given = [names[i] for i in stream.inputs]
            call = stream.call.replace("OTHER", given[-1]) if given else stream.call
            lines.append(f"local {names[stream]} = {':'.join([*given[:1], call])}")
        lines += [f's{i}:to_files("out{i}")' for i in outputs]
        return "\n".join([*lines, "return job", ""])

    def operators(self, last=None):
        """New ones for the model. @param last only the sources, and what this stream needs"""
        needed = last.way() if last else self.streams
        made = {}
        for stream in self.streams:
            if stream in needed or not stream.inputs:
                made[stream] = stream.make(*(made[i] for i in stream.inputs))
        return list(made.values())

    def copy(self, left_out=(), batches=None):
        """@param left_out streams; who reads one of them reads what that read
        @param batches {source: other batches}"""
        copies = {}
        job = Job()
        for stream in self.streams:
            if stream in left_out:
                copies[stream] = copies[stream.inputs[0]] if stream.inputs else None
            elif not stream.inputs:
                copies[stream] = job.add_source((batches or {}).get(stream, stream.batches), stream.size)
            else:
                traits = {name: value for name, value in vars(stream).items()
                          if name not in ("job", "inputs", "call", "make")}
                copies[stream] = job.add([copies[i] for i in stream.inputs], stream.call, stream.make,
                                         **traits)
        return job


# --- operators: each makes a stream of a stream, or None when it does not fit -------------------------

RULES = []


def rule(*kinds, weight=1):
    def add(function):
        RULES.extend([(kinds, function)] * weight)
        return function
    return add


ANY = ("records", "pairs", "windows")
KEYED = ("pairs", "windows")


def loosen(order):
    """After an operator that changes keys."""
    return order if order == "all" else "none"


@rule(*ANY, weight=2)
def map_(s, r):
    f = a_value(r)
    return s.then(f"map({s.function(f.lua)})", lambda *i: model.Map(*i, f=f), kind="records",
                  number=f.number, order=loosen(s.order), event=False)


@rule(*ANY, weight=2)
def filter_(s, r):
    f = a_test(r)
    return s.then(f"filter({s.function(f.lua)})", lambda *i: model.Filter(*i, f=f))


@rule(*ANY)
def flat_map(s, r):
    f = a_list(r)
    return s.then(f"flat_map({s.function(f.lua)})", lambda *i: model.FlatMap(*i, f=f), kind="records",
                  number=f.number, order=loosen(s.order), event=False)


@rule(*ANY, weight=5)
def map_to_pair(s, r):
    key, value = a_key(r), a_value(r)
    return s.then(f"map_to_pair({s.function(f'{key.lua}, {value.lua}')})",
                  lambda *i: model.MapToPair(*i, f=lambda row: (key(row), value(row))), kind="pairs",
                  mixed=False,
                  number=value.number, order=loosen(s.order), event=False)


@rule("records", "pairs", weight=4)
def key_by(s, r):
    f = a_key(r)
    return s.then(f"key_by({s.function(f.lua)})", lambda *i: model.KeyBy(*i, f=f), kind="pairs", mixed=False,
                  order=loosen(s.order), number=s.number and s.kind == "records",
                  event=s.event and s.kind == "records")


@rule(*ANY)
def flat_map_to_pair(s, r):
    key, value, m = a_key(r), a_value(r), r.randint(1, 4)

    def f(row):
        n = math.floor(row_num(row)) % m
        return [(key(row), value(row)) for _ in range(n)]

    if r.random() < 0.5:
        body = (f"(function() local list = {{}} for i = 1, floor(x) % {m} do "
                f"list[i] = {{ {key.lua}, {value.lua} }} end return list end)()")
        text = s.function(body)
    else:
        text = s.function("nil").replace(") local x", ", emit) local x").replace(
            "return nil", f"for _ = 1, floor(x) % {m} do emit({key.lua}, {value.lua}) end")
    return s.then(f"flat_map_to_pair({text})", lambda *i: model.FlatMapToPair(*i, f=f), kind="pairs",
                  mixed=False,
                  number=value.number, order=loosen(s.order), event=False)


@rule(*KEYED)
def map_values(s, r):
    f = a_value(r)
    return s.then(f"map_values({s.function(f.lua, True)})", lambda *i: model.MapValues(*i, f=f),
                  number=f.number, event=False)


@rule(*KEYED)
def flat_map_values(s, r):
    f = a_list(r)
    return s.then(f"flat_map_values({s.function(f.lua, True)})",
                  lambda *i: model.FlatMapValues(*i, f=f), number=f.number, event=False)


@rule(*KEYED)
def keys(s, r):
    return s.then("keys()", model.Keys, kind="records", order=loosen(s.order), event=False, number=False)


@rule(*KEYED)
def values(s, r):
    return s.then("values()", model.Values, kind="records", order=loosen(s.order))


def few_keys(s, r):
    """The same three for all streams, so that they can be joined."""
    m = r.choice([2, 3, 3])
    return s.then(f"map_to_pair({s.function(f'floor(x) % {m}, present(v)')})",
                  lambda *i: model.MapToPair(*i, f=lambda row: (math.floor(row_num(row)) % m, row.value)),
                  kind="pairs", order=loosen(s.order), mixed=False, event=False)


def after_any(function, **options):
    """The rule for streams of any kind: one that it does not take is changed first."""
    kinds = next(kinds for kinds, other in RULES if other is function)

    def make(s, r):
        if s.kind not in kinds:
            s = few_keys(s, r) if "pairs" in kinds else values(s, r)
        return function(s, r, **options)
    return make


ONE_BY_ONE = [after_any(function) for function in dict.fromkeys(function for _, function in RULES)]


def partner(s, r, test=lambda other: True):
    """Another stream that can be united or joined with this one, made so if need be."""
    fits = [o for o in s.job.streams if o is not s and o.every == s.every and test(o)]
    return r.choice(fits) if fits else None


@rule(*ANY, weight=2)
def union(s, r):
    other = partner(s, r, lambda o: o.kind == s.kind)
    if not other:
        return None
    # The rows of two streams that come from one source have no order that is promised.
    apart = s.order == other.order == "all" and not s.shuffled and not other.shuffled \
        and not s.sources() & other.sources()
    return s.then("union(OTHER)", model.Union, other, number=s.number and other.number,
                  order="all" if apart else "none", timed=s.timed and other.timed,
                  shuffled=s.shuffled or other.shuffled, event=s.event and other.event, mixed=True)


BATCH = {"timed": False, "shuffled": True, "event": False}


@rule(*ANY)
def count(s, r):
    return s.then("count()", model.Count, kind="records", number=True, order="all", **BATCH)


FOLDS = {"mill.sum": sum, "mill.min": min, "mill.max": max, "math.max": max,
         "function(a, b) return a + b end": sum, "mill.count": len,
         "mill.avg": lambda values: sum(values) / len(values)}


def a_fold(r):
    name = r.choice(list(FOLDS))
    return name, FOLDS[name], name != "mill.avg"


@rule("records")
def reduce_(s, r):
    name, fold, exact = a_fold(r)
    return s.numbered(r).then(f"reduce({name})", lambda *i: model.Reduce(*i, fold=fold), number=exact,
                              order="all", **BATCH)


@rule("records")
def count_by_value(s, r):
    return s.then("count_by_value()", model.CountByValue, kind="pairs", number=True, order="key",
                  mixed=True, **BATCH)


@rule("pairs", weight=3)
def reduce_by_key(s, r):
    name, fold, exact = a_fold(r)
    return s.numbered(r).then(f"reduce_by_key({name})", lambda *i: model.ByKey(*i, fold=fold),
                              number=exact, order="key", **BATCH)


@rule("pairs", weight=2)
def by_key(s, r):
    name, fold = r.choice([
        ("count_by_key()", len),
        ("combine_by_key(function(v) return { 1, num(v) } end, "
         "function(a, v) return { a[1] + 1, a[2] + num(v) } end, "
         "function(a, b) return { a[1] + b[1], a[2] + b[2] } end)",
         lambda values: [len(values), sum(map(num, values))]),
        ("combine_by_key(function(v) return { num(v) } end, function(a, v) a[1] = a[1] + num(v) end, "
         "function(a, b) a[1] = a[1] + b[1] end)", lambda values: [sum(map(num, values))]),
        ("group_by_key()", list)])
    if fold is list and s.order == "none":
        return None
    return s.then(name, lambda *i: model.ByKey(*i, fold=fold), number=fold is len, order="key", **BATCH)


@rule("records", "pairs")
def top(s, r):
    if s.order == "none" or (s.mixed if s.kind == "pairs" else s.order != "all"):
        return None
    f, n = a_number(r), r.randint(1, 6)
    return s.then(f"top({n}, {s.function(f.lua)})", lambda *i: model.Top(*i, f=f, n=n), order="all",
                  **BATCH)


def as_list(rows):
    """The rows of a list that a transform returns have the time of the last one that it has read."""
    return [row._replace(time=rows[-1].time) for row in rows]


@rule("records", "pairs")
def transform(s, r):
    f = a_test(r)
    test = s.function(f.lua)
    text, python = r.choice([
        (f"function(rows) return rows:filter({test}) end",
         lambda rows, batch: [row for row in rows if f(row)]),
        ("function(rows) return rows:take(3) end" if s.kind == "records" else
         "function(rows) return rows end",
         lambda rows, batch: as_list(rows[:3]) if s.kind == "records" else rows),
        (f"function(rows) return rows:sort_by({s.function('x')}) end",
         lambda rows, batch: sorted(rows, key=row_num)),
    ][:None if s.order == "all" else 1])
    return s.then(f"transform({text})", lambda *i: model.Transform(*i, f=python), shuffled=True, event=False)


@rule("records", "pairs")
def map_partitions(s, r):
    f, given = a_test(r), "v" if s.kind == "records" else "k, v"
    spread = r.choice(["", "repartition(3):"])
    return s.then(f"{spread}map_partitions(function(next_row, emit) local keeps = {s.function(f.lua)} "
                  f"for {given} in next_row do if keeps({given}) then "
                  f"emit({given.replace('v', 'present(v)')}) end end end)",
                  lambda *i: model.Transform(*i, f=lambda rows, batch: [row for row in rows if f(row)]),
                  order="none", shuffled=True, event=False)


@rule("pairs", "windows", weight=4)
def join(s, r):
    other = partner(s, r, lambda o: o.kind == s.kind and o.order != "none")
    if not other or s.order == "none":
        return None
    how, name = r.choice([("inner", "join"), ("left", "left_outer_join"), ("right", "right_outer_join"),
                          ("full", "full_outer_join"), ("cogroup", "cogroup")])
    return s.then(f"{name}(OTHER)", lambda *i: model.Join(*i, how=how), other, number=False, order="key",
                  mixed=True,
                  timed=s.kind == "windows", shuffled=True, event=False)


# --- windows over batches --------------------------------------------------------------------------

def spans(s, r):
    """Size and slide in ms, as text and numbers."""
    slide = s.every * r.choice([1, 1, 2, 3])
    size = s.every * r.randint(1, 5)
    return f'"{size // 1000}s", "{slide // 1000}s"', {"size": size, "slide": slide}


@rule("records", "pairs", weight=2)
def window(s, r):
    text, given = spans(s, r)
    return s.then(f"window({text})", lambda *i: model.BatchWindow(*i, **given), every=given["slide"],
                  timed=False, shuffled=True, event=False, order="none" if s.order != "all" else "key")


@rule("records")
def window_of_records(s, r):
    text, given = spans(s, r)
    name, fold, exact = a_fold(r)
    call, then, kind = r.choice([
        (f"count_by_window({text})", model.Count(), "records"),
        (f"count_by_value_and_window({text})", model.CountByValue(), "pairs"),
        (f"reduce_by_window({name}, {text})", model.Reduce(fold=fold), "records")])
    s = s.numbered(r)
    return s.then(call, lambda *i: model.BatchWindow(*i, then=then, **given), kind=kind,
                  every=given["slide"], order="all" if kind == "records" else "key",
                  **{**BATCH, "number": exact})


@rule("pairs", weight=2)
def window_of_pairs(s, r):
    text, given = spans(s, r)
    name, fold, exact = a_fold(r)
    if s.order != "none" and r.random() < 0.3:
        return s.then(f"group_by_key_and_window({text})",
                      lambda *i: model.BatchWindow(*i, then=model.ByKey(fold=list), **given),
                      every=given["slide"], order="key", **{**BATCH, "number": False})
    s = s.numbered(r)
    if r.random() < 0.5:
        return s.then(f"reduce_by_key_and_window({name}, {text})",
                      lambda *i: model.BatchWindow(*i, then=model.ByKey(fold=fold), **given),
                      every=given["slide"], order="key", **{**BATCH, "number": exact})
    m = r.choice([0, 0, 3])
    option, test = r.choice([
        ("", lambda row: True),
        (f", {{ filter = function(k, v) return v % {m or 10007} ~= 0 end }}",
         lambda row: row.value % (m or 10007) != 0)])
    return s.then("reduce_by_key_and_window(mill.sum, function(a, b) return a - b end, "
                  f"{text}{option})", lambda *i: model.MovingSums(*i, filter=test, **given),
                  every=given["slide"], order="key", **{**BATCH, "number": True})


# --- state -----------------------------------------------------------------------------------------

@rule("pairs", weight=3)
def update_state(s, r):
    m, emit = r.randint(2, 9), r.choice(["all", "changed"])

    def total(values, state):
        state = ((state or 0) + sum(map(num, values)) + 1) % 10007
        return None if state % m < 1 else state

    def last(values, state):
        state = state or {"n": 0, "a": 0}
        return {"n": state["n"] + len(values), "a": num(values[-1]) if values else state["a"]}

    choices = [(total, "function(values, s) s = (s or 0) + 1 for _, v in ipairs(values) do "
                f"s = s + num(v) end s = s % 10007 if s % {m} >= 1 then return s end end", True)]
    if s.order != "none":
        choices.append((last, "function(values, s) s = s or { n = 0, a = 0 } s.n = s.n + #values "
                        "if #values > 0 then s.a = num(values[#values]) end return s end", False))
    f, text, number = r.choice(choices)
    return s.then(f'update_state_by_key({text}, {{ emit = "{emit}" }})',
                  lambda *i: model.UpdateState(*i, f=f, emit=emit), order="key",
                  **{**BATCH, "number": number})


@rule("pairs", weight=3)
def map_with_state(s, r):
    if s.order == "none":
        return None
    m = r.randint(2, 9)
    wake = 1000 * r.choice([0, 0, 1, 4])
    timeout = 0 if s.timed or wake else s.every * r.choice([0, 1, 2, 4])

    def f(row, state):
        state = (state or 0) + 1
        x = num(row.value)
        given = [row.key, state, x] if x % 5 >= 1 else NOTHING
        return given, None if state % m == 0 else state

    option = f', {{ timeout = "{timeout // 1000}s" }}' if timeout else ""
    set_timer, at_wake = "", ""
    if wake:
        # In event time, of which a function knows nothing, the times of the timers are those of windows.
        set_timer = f"s:wake_at({'floor(x) % 60' if s.timed else 'mill.now() / 1000'} * 1000 + {wake}) "
        at_wake = ("if s.woke_at then local n, at = s:get(), s.woke_at s:remove() "
                   "return { k, 'woke', n, at } end ")
    return s.then(f"map_with_state(function(k, v, s) {at_wake}"
                  "if s.timing_out then return { k, 'out', s:get() } end "
                  f"local n, x = (s:get() or 0) + 1, num(v) if n % {m} == 0 then s:remove() "
                  f"else s:update(n) {set_timer}end if x % 5 >= 1 then return {{ k, n, x }} end end"
                  f"{option})",
                  lambda *i: model.MapWithState(
                      *i, f=f, timeout=timeout, at_timeout=lambda key, state: [key, "out", state],
                      timed=s.timed, wake=wake and (lambda row, batch: wake + (
                          math.floor(num(row.value)) % 60 * 1000 if s.timed else batch.time)),
                      at_wake=lambda key, state, time: [key, "woke", state, time]),
                  kind="records", number=False, order="none", shuffled=True, event=False)


# --- event time ------------------------------------------------------------------------------------

@rule("records", "pairs", weight=5)
def event_time(s, r):
    if s.shuffled or s.timed:
        return None
    delay = r.choice([0, 0, 1, 5, 20])
    option = f', {{ max_delay = "{delay}s" }}'
    if s.event:
        return s.then(f'event_time("t"{option})', lambda *i: model.EventTime(
            *i, f=lambda row: row.value.get("t"), max_delay=delay * 1000), timed=True)
    return s.then(f"event_time({s.function('floor(x * 250) % 60000')}{option})", lambda *i: model.EventTime(
        *i, f=lambda row: math.floor(row_num(row) * 250) % 60000, max_delay=delay * 1000), timed=True)


def an_aggregate(s, r):
    """@return (text, function of the rows of a key, whether it gives exact numbers)"""
    def over(fold):
        return lambda rows: fold([num(row.value) for row in rows])

    f = "function(v) return num(v) end"
    choices = [
        ("count()", len, True),
        (f"sum({f})", over(sum), True),
        (f"min({f})", over(min), True),
        (f"max({f})", over(max), True),
        (f"avg({f})", over(lambda values: sum(values) / len(values)), False),
        (f"count_distinct({f})", over(lambda values: len(set(values))), True),
        ("aggregate { init = function() return { 0, 0 } end, "
         "add = function(a, v) a[1], a[2] = a[1] + 1, a[2] + num(v) end, "
         "merge = function(a, b) return { a[1] + b[1], a[2] + b[2] } end, "
         "result = function(a) return a[2] * 2 + a[1] end }",
         over(lambda values: sum(values) * 2 + len(values)), True),
        (f"summarize {{ n = mill.count(), a = mill.sum({f}), b = mill.distinct({f}), "
         f"x = mill.count(function(v) return num(v) % 2 < 1 end) }}",
         over(lambda values: {"n": len(values), "a": sum(values), "b": len(set(values)),
                              "x": len([v for v in values if v % 2 < 1])}), False),
        (f"approx_distinct({f})", over(lambda values: len(set(values))), True),
        ("percentile(function(v) return math.floor(num(v)) % 200 - 100 end, 75)",  # these are exact
         over(lambda values: sorted(math.floor(v) % 200 - 100 for v in values)[
             math.ceil(len(values) * 0.75) - 1]), True),
    ]
    if s.order != "none":
        n = r.randint(1, 4)
        choices += [
            ("list()", lambda rows: [row.value for row in rows], False),
            (f"first({f})", lambda rows: num(rows[0].value), True),
            (f"last({f})", lambda rows: num(rows[-1].value), True),
            (f"top({n}, {f})", lambda rows: [
                row.value for row in sorted(rows, key=lambda row: -num(row.value))[:n]], False),
        ]
    return r.choice(choices)


@rule("pairs", weight=15)
def time_window(s, r, kind=None, emit=None):
    if not s.timed:
        return None
    text, aggregate, number = an_aggregate(s, r)
    size = r.choice([1, 4, 10, 30])
    kind = kind or r.choice(["tumbling", "sliding", "session"])
    if kind == "tumbling":
        emit = emit or r.choice(["final", "final", "update"])
        call = f'tumbling("{size}s", {{ emit = "{emit}" }})'

        def make(*i):
            return model.TimeWindow(*i, size=size * 1000, slide=size * 1000, emit=emit,
                                    aggregate=aggregate)
    elif kind == "sliding":
        slide = r.choice([n for n in (1, 2, 5, 10) if size % n == 0])
        call = f'sliding("{size}s", "{slide}s")'

        def make(*i):
            return model.TimeWindow(*i, size=size * 1000, slide=slide * 1000, emit="final",
                                    aggregate=aggregate)
    else:
        call = f'session("{size}s")'

        def make(*i):
            return model.Session(*i, gap=size * 1000, emit="final", aggregate=aggregate)
    return s.then(s.as_events(f"{call}:{text}"), make, kind="windows", number=number, order="key",
                  shuffled=True, event=False, changes=kind == "tumbling" and emit == "update")


@rule("pairs", weight=3)
def running(s, r):
    text, aggregate, number = an_aggregate(s, r)
    return s.then(s.as_events(f"running():{text}"),
                  lambda *i: model.Running(*i, aggregate=aggregate),
                  changes=True, order="key", **{**BATCH, "number": number})


@rule("pairs", weight=2)
def running_with_ttl(s, r):
    if not s.timed:
        return None
    text, aggregate, number = an_aggregate(s, r)
    ttl = r.choice([1, 5, 20])
    return s.then(s.as_events(f'running {{ ttl = "{ttl}s" }}:{text}'),
                  lambda *i: model.Running(*i, aggregate=aggregate, ttl=ttl * 1000),
                  changes=True, order="key", **{**BATCH, "number": number})


@rule("pairs", weight=2)
def silences(s, r):
    if not s.timed:
        return None
    wait = 1000 * r.choice([1, 4])
    return s.then("map_with_state(function(k, v, s) if s.woke_at then s:remove() return k, 'silent' end "
                  f"s:update(math.max(s:get() or 0, s.time)) s:wake_at(s:get() + {wait}) "
                  'return k, s.time end, { order = "arrival", gives = "pairs" })',
                  lambda *i: model.Silences(*i, wait=wait), number=False, order=order_by_key(s),
                  shuffled=True, event=False)


def order_by_key(s):
    """After an operator that keeps the order of each key."""
    return "none" if s.order == "none" else "key"


@rule("pairs", weight=2)
def in_time_order(s, r, with_state=False):
    """law_jobs.py has more of state in the order of time."""
    if not s.timed:
        return None
    call = ('map_with_state(function(k, v, s) return k, s.time end, { order = "time", gives = "pairs" })'
            if with_state else "in_time_order()")
    return s.then(call, lambda *i: model.InTimeOrder(*i, f=lambda row: row.time if with_state else row.value),
                  order=order_by_key(s), shuffled=True, event=False)


@rule("records", weight=2)
def drop_duplicates(s, r, order=None):
    """With `order` it takes any stream, and the model may raise Unordered."""
    is_ordered = s.order == "all"
    if not is_ordered and not order:
        return None
    f = a_key(r)
    within = r.choice([1, 5, 20] if order else [0, 1, 5, 20]) if s.timed else 0
    options = [f'within = "{within}s"'] * bool(within) + [f'order = "{order}"'] * bool(order)
    return s.then(f"drop_duplicates({s.function(f.lua)}, {{ {', '.join(options)} }})",
                  lambda *i: model.DropDuplicates(*i, f=f, within=within * 1000, by_time=order == "time",
                                                  is_ordered=is_ordered),
                  order="none", shuffled=True)


JOINS = {"inner": "join", "left": "left_outer_join", "right": "right_outer_join", "full": "full_outer_join",
         "latest": "join_latest"}


@rule("pairs", weight=15)
def join_in_time(s, r, how=None):
    other = partner(s, r, lambda o: o.kind == "pairs" and o.timed) if s.timed else None
    if not other:
        return None
    how = how or r.choice(list(JOINS))
    name = JOINS[how]
    within = r.choice([1, 3, 10])
    traits = {"number": False, "order": "none", "shuffled": True, "event": False}
    if how == "latest":
        if other.order == "none":
            return None
        return s.then("join_latest(OTHER)", model.JoinLatest, other, **traits)
    return s.then(f'{name}(OTHER, {{ within = "{within}s" }})',
                  lambda *i: model.JoinWithin(*i, how=how, within=within * 1000), other, **traits)


# --- jobs ------------------------------------------------------------------------------------------

def an_event(r, number, now):
    """Skewed keys, missing fields, and times that are late now and then."""
    late = r.choice([0, 0, 0, 1, 1, 4, 20])
    event = {"id": number, "t": max(0, int(now - 1000 * late * r.random())),
             "k": "abcdefgh"[min(int(r.expovariate(0.7)), 7)], "n": r.randint(-20, 99),
             "x": r.randint(0, 400) / 4}
    for name in ("k", "n", "x"):
        if r.random() < 0.1:
            event[name] = None
            if r.random() < 0.5:
                del event[name]
    return event


def some_batches(r):
    batches = []
    now = 1000
    for _ in range(r.randint(1, 12)):
        size = 0 if r.random() < 0.2 else int(r.expovariate(0.1)) + 1
        now += r.choice([0, 1000, 3000, 15000])
        batches.append([an_event(r, i, now) for i in range(size)])
    return batches


def source_text(batches):
    text = ", ".join("{" + ", ".join(map(lua_value, batch)) + "}" for batch in batches)
    return f"job:queue_stream {{ {text} }}"


def lua_value(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{name} = {lua_value(v)}" for name, v in value.items()) + "}"
    return "nil" if value is None else f'"{value}"' if isinstance(value, str) else repr(value)


def any_job(r):
    job = Job()
    for _ in range(r.choice([1, 1, 2, 3])):
        job.add_source(some_batches(r), size=r.choice([0, 0, r.randint(1, 12)]))
    if r.random() < 0.6:
        for source in list(job.streams):
            event_time(source, r)
    wanted = len(job.streams) + r.randint(3, 12)
    while len(job.streams) < wanted:
        stream = job.streams[-1] if r.random() < 0.6 else r.choice(job.streams)
        rules = [f for kinds, f in RULES if stream.kind in kinds]
        while not r.choice(rules)(stream, r):
            pass
    return job


# These use time; all but the last keep it.
USERS = [*(after_any(time_window, kind=kind, emit="final") for kind in ("tumbling", "sliding", "session")),
         after_any(time_window, kind="tumbling", emit="update"),
         *(after_any(join_in_time, how=how) for how in JOINS), after_any(silences),
         *(after_any(in_time_order, with_state=with_state) for with_state in (False, True)),
         *(after_any(drop_duplicates, order=order) for order in ("arrival", "time")),
         after_any(running_with_ttl)]
KEEPERS = [*USERS[:-1], *ONE_BY_ONE, *map(after_any, (union, transform, map_partitions))]
ROWS_MAX = 200
TRIES = 20  # to make an operator that fits and gives rows


def add(operator, s, r):
    """@return the new stream, which has rows but not too many; None if there is no such"""
    job, count = s.job, len(s.job.streams)
    for _ in range(TRIES):
        stream = operator(s, r)
        try:
            batches = model.run(job.operators(stream), 1000, True, ROWS_MAX)[-1] if stream else []
            if 0 < sum(map(len, batches)) <= ROWS_MAX:
                return stream
        except model.Unordered:
            pass
        del job.streams[count:]
    return None


def with_all_users(r, keeper):
    """@return a job in which they read the keeper, or None if one of them gives no rows"""
    job = Job()
    for _ in range(2):
        s = event_time(job.add_source(some_batches(r), size=r.choice([0, r.randint(3, 12)])), r)
        few_keys(s, r)
    s = add(keeper, s, r)
    if not s or not all(add(user, s, r) for user in USERS):
        return None
    try:
        model.run(job.operators(), 1000, False)
    except model.Unordered:
        return None
    return job


assert len(KEEPERS) <= 30, "the usual number of jobs must have all pairs"


def a_job(seed):
    """Any 90 seeds in a row put each operator that uses time after each that keeps it."""
    r = random.Random(seed)
    job = any_job(r) if seed % 3 else None
    while not job:
        job = with_all_users(r, KEEPERS[seed // 3 % len(KEEPERS)])
    return job
