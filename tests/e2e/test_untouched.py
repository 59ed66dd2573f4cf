"""What a script does not touch comes out as it came. untouched.py has the input and the oracle."""
import contextlib
import json
import sqlite3
import struct

import pytest

import jobs
import oracle
import untouched
from harness import SLOW, check_equal
from untouched import PICK, WITH, Number, changed, check_rows, picked, read, without_nulls
from web_server import serve

ONCE = ("run", "--once", "job.lua")

HEAD = f"""local mill = require "tidemill"
local job = mill.job("job", {{ workers = 2 }})
local with, pick = {WITH}, {PICK}
local function id(e) return e.id end
local function k(e) return e.k end
local function second(_, v) return v end
local function each(_, list) return list end
local function newer(a, b) return a.id > b.id and a or b end
local source = job:file_stream("in", {{ format = "json", max_records_per_batch = 50 }})
local timed = source:event_time("t", {{ max_delay = "10s" }})
local copies = timed:map(with):key_by(k)
local views = timed:key_by(id)
local function right(_, v) return v.right end
local FOREVER = {{ within = "forever", until_time = function(e) return e.t end }}
"""


def every(records):
    return [changed(r) for r in records]


def last(records):
    return every(records)[2::3]


def same(records):
    return records


def picks(records):
    return [picked(r) for r in records]


ROUTES = {
    "with": ("source:map(with)", every),
    "copy": ("source:map(mill.copy):map(mill.copy)", same),
    "assigned": ("source:map(function(e) e = mill.copy(e) e.set = 2 return e end)",
                 lambda records: [{**r, "set": Number("2")} for r in records]),
    "merged": ("source:map(function(e) return mill.with({}, mill.copy(e)) end)", same),
    "pick": ("source:map(pick)", picks),
    "pick of a table": ("source:map(with):map(pick)", picks),
    "pick after a shuffle": ("views:group_by_key():flat_map(each):map(pick)", picks),
    "with of pick": ("source:map(function(e) return mill.with(mill.pick(e, 'id', 'a'), "
                     "{ set = e.set }) end)",
                     lambda records: [{**{n: r[n] for n in ("id", "a") if n in r},
                                       "set": Number("1.5")} for r in records]),
    "decoded": ("source:map(function(e) return mill.json.decode(mill.json.encode(with(e))) end)",
                every),
    "shuffle": ("copies:group_by_key():flat_map(each)", every),
    "transform": ("source:map(with):transform(function(rows) return rows:collect() end)", every),
    "state": ("""copies:map_with_state(function(_, e, state, emit)
                    local list = state:get() or {}
                    list[#list + 1] = e
                    state:update(list)
                    if #list == 3 then for i = 1, 3 do emit(list[i]) end end
                 end, { order = "time" })""", every),
    "in_time_order": ("copies:in_time_order():values()", every),
    "list": ('copies:session("5s"):list():flat_map(each)', every),
    "first": ('copies:session("5s"):first():map(second)', lambda records: every(records)[::3]),
    "last": ('copies:session("5s"):last():map(second)', last),
    "reduce": ('copies:session("5s"):reduce(newer):map(second)', last),
    "top": ('copies:session("5s"):top(1, id):flat_map(each)', last),
    "summarize": ('copies:session("5s"):summarize({ e = mill.last })'
                  ':map(function(_, v) return v.e end)', last),
    "join": ('views:join(views, { within = "1s" }):map(right)', same),
    "join of tables": ('views:join(timed:map(with):key_by(id), { within = "1s" }):map(right)',
                       every),
    "join until": ("views:join(views, FOREVER):map(right)", same),
    "join and top": ('views:join(views, FOREVER):session("1s")'
                     ':top(1, function(v) return v.left.id end)'
                     ':map(function(_, best) return best[1].left end)', same),
    "join_latest": ("views:join_latest(views):map(right)", same),
    "batch window": ('copies:window("3s"):group_by_key():flat_map(each)', every),
}


@pytest.mark.parametrize(
    "argument",
    [("keep", 1), ("drop", 2)] + [("keep", seed) for seed in range(3, 20 if SLOW else 3)])
def test_untouched_fields_pass_each_operator_and_restarts(place, argument):
    nulls, seed = argument
    given = untouched.lines(300, seed)
    place.write("job.lua", HEAD + "".join(f'{code}:to_files("out/{name}")\n'
                                          for name, (code, _) in ROUTES.items()) + "return job")
    for start in 0, 100, 200:  # within the records of a key
        place.write(f"in/{start:03}.json", "".join(given[start:start + 100]))
        place.run(*ONCE, "--clock", "virtual", "--option", f"nulls={nulls}",
                  *(["--keep-open"] if start < 200 else [])).exits(0).says_not(jobs.WARNING)
    records = [read(line) if nulls == "keep" else without_nulls(read(line)) for line in given]
    for name, (_, wanted) in ROUTES.items():
        rows = oracle.part_bytes(place / "out" / name).splitlines()
        check_rows(set(rows) if name == "batch window" else rows, wanted(records), name)


def test_untouched_fields_reach_standard_output(place):
    wanted = untouched.write_job(place, ":values():to_stdout()")
    check_rows(place.run(*ONCE).exits(0).out.splitlines(), wanted, "rows")


def test_untouched_fields_reach_a_web_server(place):
    with serve() as server:
        wanted = untouched.write_job(
            place, f":values():to_http {{ url = '{server.url}', format = 'ndjson' }}")
        place.run(*ONCE).exits(0)
    check_rows([row for one in server.requests for row in one.body.splitlines()], wanted, "rows")


def select(place, query):
    with contextlib.closing(sqlite3.connect(place / "out.db")) as connection:
        return connection.execute(query).fetchall()


@pytest.mark.quick
def test_untouched_fields_reach_SQLite(place):
    wanted = untouched.write_job(
        place, ":to_sqlite { file = 'out.db', table = 't', create = true, value = 'v' }")
    place.run(*ONCE).exits(0)
    check_rows([v for v, in select(place, "SELECT v FROM t")], wanted, "rows")


def write_job(place, body, text, options="", source='format = "json"'):
    place.write("in/1", text)
    place.write("job.lua", f"""local mill = require "tidemill"
        local job = mill.job("job", {{ {options} }})
        local source = job:file_stream("in", {{ {source} }})
        {body} return job""")


@pytest.mark.quick("map_function_e_return_mill.with_e_set_1.5_new_true_end")
@pytest.mark.gate("map_function_e_return_mill.pick_e_n_s_j_z_end")
@pytest.mark.parametrize("step", [
    "", f":map({WITH})", ":map(function(e) return mill.pick(e, 'n', 's', 'j', 'z') end)"])
def test_untouched_digits_go_into_columns_of_text_and_SQLite_says_what_it_rounds(place, step):
    long = "12345678901234567.89"
    write_job(place, f"""source{step}:to_sqlite {{ file = "out.db", table = "t", create = true,
        columns = {{ n = "number", s = "string", j = "json", z = "number" }} }}""",
              f'{{"n":1.50,"s":{long},"j":1.0,"z":null}}\n', 'nulls = "keep"')
    place.run(*ONCE).exits(0).says_not("digits")
    check_equal(select(place, "SELECT n, s, j, z FROM t"), [(1.5, long, "1.0", None)], "the table")
    place.write("in/2", f'{{"n":{long}}}\n')
    place.run(*ONCE).exits(0).says('column "n" keeps about 16 digits.*"string"')


DROPPING = {
    "with": f"source:map({WITH})",
    "pick": "source:map(function(e) return mill.pick(e, 'note', 'n') end)",
    "join": """local s = source:event_time("n"):key_by(function(e) return e.n end)
               s:join(s, { within = "1s" })""",
}


@pytest.mark.parametrize("name", list(DROPPING))
def test_untouched_nulls_are_dropped_with_one_warning_that_names_the_option(place, name):
    write_job(place, DROPPING[name] + ":to_stdout()",
              '{"n":1}\n' + '{"n":2,"note":null}\n' * 3)
    for option, warnings, has_null in (None, 1, False), ("drop", 0, False), ("keep", 0, True):
        more = ("--option", f"nulls={option}") if option else ()
        result = place.run(*ONCE, "--fresh", *more).exits(0)
        check_equal((result.err.count('"note" is null'), result.err.count('nulls = "keep"'),
                     b'"note":null' in result.out), (warnings, warnings, has_null), f"with {option}")


def test_untouched_sides_of_a_join_do_not_depend_on_which_came_first(place):
    left, right = '{"t": 1000, "price": 1.50, "z": null}\n', '{"t": 2000, "r": 1.0}\n'
    for first, second in (left, right), (right, left):
        write_job(place, """local s = source:event_time("t", { max_delay = "10s" })
            local function side(has_r)
               return s:filter(function(e) return (e.r ~= nil) == has_r end)
                  :key_by(function() return "a" end)
            end
            side(false):join(side(true), { within = "forever",
               until_time = function(e) return e.t + 3000 end }):values():to_stdout()""", first)
        (place / "in/2").unlink(missing_ok=True)
        place.run(*ONCE, "--fresh", "--keep-open").exits(0)
        place.write("in/2", second)
        check_equal(place.run(*ONCE).exits(0).out,
                    b'{"left":{"price":1.50,"t":1000},"right":{"r":1.0,"t":2000}}\n', "the row")


@pytest.mark.gate("map_function_e_return_mill.pick_e_a_b_c_end")
@pytest.mark.parametrize("step", [
    "", ":map(mill.copy)", ":map(function(e) return mill.pick(e, 'a', 'b', 'c') end)"])
def test_untouched_numbers_of_CSV_keep_their_digits(place, step):
    write_job(place, f"source{step}:to_stdout()",
              "a;b;c\n12.345.678.901.234.567,89; 1,50 ;007\n1.000;€ 2,0;1e3\n",
              source='format = "csv", types = { a = "number", b = "number", c = "number" }')
    check_equal(place.run(*ONCE).exits(0).out.decode().split(),
                ['{"a":12345678901234567.89,"b":1.50,"c":7}', '{"a":1000,"b":2.0,"c":1e3}'], "rows")


@pytest.mark.quick
def test_untouched_fields_of_a_side_table_keep_their_text(place):
    place.write("prices.json", '{"k":"a","p":1.50,"q":2,"z":null}\n{"k":"b","p":2.5,"q":3}\n')
    write_job(place, """local prices = mill.table("prices.json", { key = "k" })
        source:map(function(e) return mill.pick(prices[e.k], "p", "q", "z") end):to_stdout()""",
              "".join(json.dumps({"k": k}) + "\n" for k in "aba"), 'nulls = "keep"')
    check_equal(place.run(*ONCE).exits(0).out.decode().split(),
                ['{"p":1.50,"q":2,"z":null}', '{"p":2.5,"q":3}', '{"p":1.50,"q":2,"z":null}'], "rows")


@pytest.mark.gate("off")
@pytest.mark.parametrize("jit", ("on", "off"))
def test_untouched_numbers_of_a_list_keep_their_text_when_they_move(place, jit):
    a, b = "89860012345678901231", "89860012345678901232"  # one Lua number
    write_job(place, """source:map(function(e)
           local shorter, longer, sorted = e.ids, e.ids, e.ids
           local copy = mill.copy(shorter)
           table.remove(shorter, 1)
           table.insert(longer, 1, 7)
           table.insert(longer, 8)
           table.sort(sorted)
           return { shorter, longer, sorted, copy }
        end):to_stdout()""", f'{{"ids":[{a},{b},2.50,1]}}\n' * 200)
    row = f"[[{b},2.50,1],[7,{a},{b},2.50,1,8],[1,2.50,{a},{b}],[{a},{b},2.50,1]]"
    check_equal(place.run(*ONCE, "--jit", jit).exits(0).out.decode().split(), [row] * 200, "rows")


@pytest.mark.parametrize("step", [
    "", f":map({WITH})", ":map(function(e) return mill.pick(e, 'a', 'b', 'c', 'd') end)"])
def test_untouched_floats_of_msgpack_stay_floats(place, step):
    def double(v):
        return b"\xcb" + struct.pack(">d", v)
    record = (b"\x84\xa1a" + double(1) + b"\xa1b\x92\xca" + struct.pack(">f", -3) + b"\x02" +
              b"\xa1c" + double(1715594400123) + b"\xa1d" + double(0.5))
    write_job(place, f"source{step}:to_stdout()", record, source='format = "msgpack"')
    row = json.loads(place.run(*ONCE).exits(0).out, parse_float=str)
    check_equal([row[name] for name in "abcd"], ["1.0", ["-3.0", 2], 1715594400123, "0.5"], "row")
