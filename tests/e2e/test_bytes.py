"""Keys, objects, the elements of lists and the results of map_with_state that go on as bytes give the rows
and the dead letters that they give as Lua values. A filter that takes everything makes them Lua values."""
import itertools
import random
import re

import pytest

import jobs
import oracle
from harness import check, check_equal
from test_objects import OTHERS, SCALARS, SHAPES

VALUES = SCALARS * 3 + [text for text in OTHERS if text not in ("nul", '"\\ud800"')]  # no row may have these
KEYS = ["e.c", "e.n", "e.c or e.n", '{ e.n, "x" }', "mill.null"]
SHOW = ':map_with_state(function(k, v) return { k = k, v = v, is = type(v) } end, { order = "arrival" })'
CHANGES = ["{ a = e.b, z = 1 }", "{ b = mill.null, [''] = e.n / 4 }", "{ x = { e.a, e.n }, c = 'c' }", "{}",
           "{ [1] = 2, a = 1 }", "mill.pick(e, 'a', 'b')", "e.b", "{ f = e.n == 3 and print or e.n == 4 }",
           "{ %s }" % ", ".join(f"m{i} = {i}" for i in range(14)),
           "{ %s }" % ", ".join(f"{name} = mill.null" for name in "abcnt")]
KEPT = ":group_by_key():flat_map_values(function(list) return list end)"
# A step that hands its record to a function gets a table, and so does a map its key.
MATCH = """:match({
   { "x", function(e) return type($(e).a) == "number" or $(e).b == mill.null or $(e)[1] end },
   { "y", function(e) if type($(e).c) == "table" then $(e).c.seen = true end return $(e).c ~= $(e).b end },
   { "z", function(e) return type($(e).c) == "table" and $(e).c.seen
      or $(e).a == false or $(e).a > $(e).b end },
}, { within = "3s", partial = true }):map(function(m) return { $(m).x, $(m).y or 0, $(m).reached } end)"""
COUNT = """:map_with_state(function(k, v, state%s)
   local s = state:get() or { n = 0, all = {} }
   s.n, s.all[#s.all %% 3 + 1], s.odd = s.n + 1, mill.copy(v), type(v.a) == "number" and 1 / v.a or nil
   state:update(s)
   %s
end, { order = "arrival", gives = "%s" })"""


def make_streams():
    """@ marks the places for the filters."""
    shapes = list(SHAPES)
    pairs = [f":map_to_pair(function(e) return {KEYS[i % len(KEYS)]}, {shape} end)"
             for i, shape in enumerate(shapes + shapes[:4] + shapes[2:4])]
    lists = ':tumbling("5s"):list():flat_map_values(function(list) return list end)@'
    return [f"{pair}@{SHOW}@" for pair in pairs] + [
        f':key_by("c")@{SHOW}', f':key_by({{ "c" }})@{SHOW}', f":key_by(function(e) return e.a end)@{SHOW}",
        *(f':key_by("n"):map_values(function(e) return {shape} end)@{SHOW}' for shape in shapes[:4]),
        f':key_by("n"):map_to_pair(function(k, e) return k, {{ a = e.a, k = k }} end)@{SHOW}',
        f"{pairs[1]}@:group_by_key()", f"{pairs[3]}@{lists}{SHOW}", f"{pairs[8]}@{lists}{SHOW}",
        f':key_by("c")@{lists}{SHOW}', f':key_by("n"):map_values("a")@{lists}:tumbling("1m"):list()',
        ':key_by("n")' + COUNT % ("", "return s", "records") + "@",
        ':key_by("n")' + COUNT % ("", "return { k }, s.n > 1 and s or mill.null", "pairs") + "@",
        ':key_by("n")' + COUNT % (", emit", "emit { v, s } s.n = -s.n emit(s) assert(v.b)", "records") + "@",
        ':key_by("n")' + COUNT % (", emit", "emit(s.n % 2, s) emit(2, { v })", "pairs") + f"@{SHOW}",
        ':key_by("n"):map_with_state(function(_, v) local t = { v.a } t[2] = v.b and t return t end)@',
    ]


def make_changed_streams():
    """match comes before any filter, since its tracebacks have its number."""
    return [
        *(f':key_by("n"):map_values(function(e) return {shape} end){MATCH}'
          for shape in ("mill.copy(e)", "e")),
        *(f":map(function(e) return mill.with(e, {fields}) end):key_by({key})@{SHOW}"
          for fields, key in zip(CHANGES, itertools.cycle(['"c"', '{ "n", "a" }', '{ "n" }', '"n"']))),
        f':key_by("n"):map_values(function(e, k) return mill.with(e, {{ k = k }}) end)@{SHOW}',
        *(f':key_by("n")@:join_latest(events:key_by("n")@):map(function(_, v) return mill.with({sides}) end)'
          f':key_by({{ "n", "t" }})@{SHOW}'
          for sides in ("v.left, { r = v.right }", "v.left, v.right", "v.right, { l = v.left.a }")),
        f':key_by("n"){KEPT}:values():key_by("c")@{SHOW}',
        f':key_by("n"){KEPT}:values():key_by({{ "c", "a" }})@{SHOW}',
        ':key_by({ "a", "c" })@:tumbling("5s"):sum("b")',
        f':key_by("n"){KEPT}:values():key_by(function(e) return e.a end)@:group_by_key()',
    ]


def run(place, streams, between, *arguments):
    streams = [re.sub(r"\$\((\w)\)", r"same(\1)" if between else r"\1", stream) for stream in streams]
    outputs = "\n".join(f'events{stream.replace("@", between)}:to_files("out/{i}")'
                        for i, stream in enumerate(streams))
    place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("job", {{ max_error_ratio = 1, workers = 1 }})
local function all() return true end local function same(v) return v end
local events = job:file_stream("in", {{ format = "json", max_records_per_batch = 300 }})
   :event_time("t", {{ unit = "ms", max_delay = "2s" }})
{outputs}
return job
""")
    jobs.run_once(place, "job.lua", "--fresh", *arguments).exits(0)
    rows = [oracle.part_bytes(place / "out" / str(i)).decode().splitlines() for i in range(len(streams))]
    # `retry` names a place in the graph, which `between` changes.
    return rows, sorted(str({**letter, "retry": None}) for letter in jobs.letters_of(place))


def write_lines(place, seed, count):
    chance, lines = random.Random(seed), []
    for i in range(count):
        members = [f'"{name}": {chance.choice(VALUES)}' for name in "abc" if chance.random() < 0.9]
        members += [f'"n":{chance.randrange(9)}', f'"t":{1700000000000 + 40 * i - chance.randrange(3000)}']
        chance.shuffle(members)
        lines.append("{" + ", ".join(members) + "}\n")
    place.write("in/a.json", "".join(lines))


def compare(place, argument, count, groups):
    seed, jit, nulls = argument
    write_lines(place, seed, count)
    for streams in groups:
        arguments = "--jit", jit, "--option", f"nulls={nulls}"
        rows, letters = run(place, streams, "", *arguments)
        wanted, failed = run(place, streams, ":filter(all)", *arguments)
        for stream, came, want in zip(streams, rows, wanted):
            check_equal(came, want, stream)
        check(failed and sum(map(bool, rows)) > len(rows) / 2, "too little was tried")
        for came, want in itertools.zip_longest(letters, failed):
            check_equal(came, want, "a dead letter")


@pytest.mark.parametrize("argument", [(1, "on", "drop"), (2, "off", "keep")])
def test_bytes_give_what_lua_values_give(place, argument):
    every = make_streams()
    compare(place, argument, 600, [every[:14], every[14:28], every[28:]])


@pytest.mark.gate("3_on_keep")
@pytest.mark.parametrize("argument", [(3, "on", "keep"), (4, "off", "drop")])
def test_changed_and_matched_bytes_give_what_tables_give(place, argument):
    every = make_changed_streams()
    compare(place, argument, 400, [every[:11], every[11:]])
