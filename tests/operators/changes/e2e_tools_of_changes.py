"""What the tools show of changing rows: tests of jobs, the prompt, peek, past and explain; and the
tombstones that sources skip for debezium."""
import json

import pytest

from harness import check, check_equal
from past_jobs import Job

HEAD = 'local mill = require "tidemill"\nlocal job = mill.job("j")\n'


def run_tests(place, body, *words):
    place.write("j.lua", HEAD + body + "\nreturn job\n")
    return place.run("test", *words, "j.lua")


def cells(end):
    """The rows of the last table that was printed."""
    lines = end.exits(0).out.decode().splitlines()
    top = max(i for i, line in enumerate(lines) if line.startswith("--"))
    return [[cell.strip() for cell in line.split("|")] for line in lines[top + 1:]
            if line.startswith(" ")]


TOMBSTONES = """
local events = job:%s
events:event_time("ts_ms"):debezium { key = "id" }:map_values("n"):to_stdout()
job:test("tombstones", function(t)
   local function event(op, side, id)
      return t:message { value = { op = op, [side] = { id = id, n = 5 }, ts_ms = 1.7e12 } }
   end
   t:input(event("c", "after", 1), event("c", "after", 2), event("d", "before", 2))
   t:input(t:message {}, t:message { value = "null" })
   t:advance()
   t:expect_table { { 1, 5 } }
   t:expect_dead_letters {}
end)"""
KAFKA = 'kafka { brokers = "127.0.0.1:1", topics = "t", format = "json"%s }'


@pytest.mark.gate("kafka_brokers_127.0.0.1_1_topics_t_format_json_key_json")
@pytest.mark.parametrize("source", [KAFKA % "", KAFKA % ', key = "json"',
                                    'mqtt { url = "mqtt://127.0.0.1:1", topics = "t", format = "json" }'])
def test_tombstones_of_brokers_are_skipped(place, source):
    run_tests(place, TOMBSTONES % source).exits(0).says_not("tombstones")


def test_another_reader_keeps_the_tombstones_of_pairs(place):
    run_tests(place, "local pairs = job:" + KAFKA % ', key = "text"' + """
pairs:latest():map_values("op"):to_stdout()
pairs:debezium { key = "id" }:to_stdout()
job:test("both", function(t)
   t:input({ "a", { op = "c", after = { id = 1 } } })
   t:advance()
   t:expect_table { { "a", "c" } }
   t:input({ "a", { op = "d", before = { id = 1 } } }, { "a", nil })
   t:advance()
   t:expect_table {}
   t:expect_table({}, 2)
   t:expect_dead_letters {}
end)""").exits(0)


def test_a_nil_of_msgpack_is_skipped(place):
    place.write("in/a", b"\xc0\x82\xa2op\xa1c\xa5after\x81\xa2id\x01\xc0")
    place.write("j.lua", HEAD + 'job:file_stream("in", { format = "msgpack" })'
                ':debezium { key = "id" }:to_stdout() return job')
    end = place.run("run", "--once", "j.lua").exits(0).says_not("failed")
    check_equal(end.out, b'[1,{"id":1}]\n', "the rows")


TABLES = """
local input = job:queue_stream {}
local orders = input:key_by("id"):latest():filter(function(_, o) return o.n > 0 end)
local sums = input:key_by("city"):running():sum("n")
orders:values():key_by("city"):running():sum("n"):to_stdout():named("totals")
orders:values():to_sqlite { file = "a.db", table = "a", key = "city", create = true }:named("last")
sums:to_sqlite { file = "b.db", table = "b", key = "city", value = "n", create = true }:named("sums")
sums:filter(function(_, n) return n < 2 end):to_files("small")
input:to_sqlite { file = "c.db", table = "c", key = "id", create = true }:named("events")
job:test("tables", function(t)
   local moved, gone = { id = 1, city = "c", n = 4 }, { id = 2, city = "b", n = 0 }
   t:input({ id = 1, city = "a", n = 1 }, { id = 2, city = "b", n = 2 })
   t:advance()
   t:expect { { "a", 1 }, { "b", 2 } }
   t:expect_table { { "b", 2 }, { "a", 1 } }
   t:restart()
   t:input({ id = 1, city = "a", n = 3 })
   t:advance()
   t:input(moved, gone)
   t:advance()
   t:expect_table({ { "c", 4.01 } }, { output = "totals", tolerance = 0.1 })
   t:expect_table({ moved }, "last")
   t:expect_table({ { "a", 4 }, { "b", 2 }, { "c", 4 } }, "sums")
   t:expect_table({ moved, gone }, "events")
   t:expect_table(%s, "small")
end)"""


@pytest.mark.gate
def test_expect_table_folds_the_rows_of_each_output(place):
    run_tests(place, TABLES % '{ { "a", 1 } }', "--workers", "3").exits(0)
    out = run_tests(place, TABLES % "{}").exits(1).out.decode()
    check('extra     ["a",1]\n  this output is not told when a row is withdrawn' in out, "{}", out)


@pytest.mark.quick
def test_tests_refuse_what_changing_rows_cannot_do(place):
    out = run_tests(place, """
job:queue_stream {}:key_by("id"):latest():values():key_by("c"):running():count():values():print()
job:test("keyless", function(t) t:expect_table {} end)
job:test("state", function(t) t:state("latest", { a = 1 }) end)
job:test("state of a reader", function(t) t:state(nil, { a = 1 }) end)""").exits(1).out.decode()
    check("print gets changing rows without a key" in out, "{}", out)
    check_equal(out.count("t:state: the state of changing rows cannot be given"), 2, out)


@pytest.mark.quick("aggregate_init_function_return_0_end_add_function_a_v_return")
@pytest.mark.parametrize("fold", ["reduce(function(a, b) return a - b end)", """aggregate {
    init = function() return 0 end, add = function(a, v) return a + v end,
    merge = function(a, b) return a - b end }"""])
def test_folds_of_changing_rows_are_held_to_the_rules(place, fold):
    out = run_tests(place, """
job:queue_stream {}:key_by("id"):latest():map_to_pair(function(_, o) return "k", o.id end)
   :running():%s:print()
job:test("rules", function(t) t:input({ id = 1 }, { id = 2 }, { id = 7 }) t:advance() end)
""" % fold).exits(1).out.decode()
    check("this function breaks a rule" in out, "{}", out)


ORDERS = """orders = job:queue_stream {
   { { id = 1, city = "b" }, { id = 2, city = "a" }, { id = 3, city = "a" }, { id = 4, city = "d" } },
   { { id = 1, city = "a" }, { id = 4 } },
}:map_to_pair(function(o) return o.id, o.city or mill.null end):latest()
""".replace("\n", " ") + "\n"


def test_the_prompt_shows_the_current_rows(place):
    def shows(code):
        end = place.run("repl", "-e", ORDERS + code)
        end.says_not("warning")
        return cells(end)

    everything = [["1", "a"], ["2", "a"], ["3", "a"]]
    check_equal(shows("orders"), everything, "pairs")
    check_equal(shows("orders:print()"), everything, "an output")
    check_equal(shows("orders:values()"), [["a"]] * 3, "records")
    by_city = "orders:map_to_pair(function(id, city) return city, id end)"
    check_equal(shows(by_city), [["a", "1"], ["a", "2"], ["a", "3"]], "rows of one key")
    check_equal(shows(by_city + ":running():sum()"), [["a", "6"]], "sums")
    check_equal(len(shows("orders:updates()")), 4, "the first batch of events")


def test_a_saved_stream_of_changing_rows_passes_its_test(place):
    place.write("a.json", '{"op":"c","after":{"id":1}}\n{"op":"c","after":{"id":2}}\n'
                '{"op":"d","before":{"id":1}}\nnull\n')
    end = place.run("repl", "-e", 'mill.file("a.json"):debezium { key = "id" }\nsave "j.lua"')
    check(b"(1 row)" in end.exits(0).out and b"1 passed" in end.out, "{}", end.out)
    check(b"failed:" not in end.out, "{}", end.out)


BODY = """local orders = events:key_by("id"):latest():named("orders")
local large = orders:filter(function(_, o) return o.n > 1 end):named("large")
large:map_values("n"):to_files("large"):named("out")
large:values():map("n"):named("sizes"):map_to_pair(function(n) return "all", n end)
   :running():sum():named("sum"):to_files("sum")"""


def test_a_running_job_shows_its_steps_and_its_past(place):
    job = Job(place, BODY).start()
    job.feed([{"id": 1, "n": 5}, {"id": 2, "n": 6}, {"id": 3, "n": 6}, {"id": 4, "n": 7}])
    job.feed([{"id": 1, "n": 0}, {"id": 4, "n": 8}])
    answer = json.loads(job.ask("trace", "--json", '{"id":9,"n":2}').exits(0).out)
    steps = {step["step"].split(" at ")[0]: step["rows"] for step in answer["steps"]}
    check("current_rows" not in " ".join(steps), "{}", steps)
    check_equal(steps['map "sizes"'], ["2"], "a step without keys")
    check_equal([rows for name, rows in steps.items() if '"sum"' in name], [['["all",22]']], "sum")
    job.ask("peek").exits(0)

    def shows(code):
        return cells(job.ask("attach", "-q", "-e", code))

    current = [["2", "6"], ["3", "6"], ["4", "8"]]
    check_equal(sorted(shows('past("out")')), current, "all of the past")
    check_equal(sorted(shows('past("out", "batch:2")')), current, "with rows that are older")
    check_equal(sorted(shows('past("sizes")')), [["6"], ["6"], ["8"]], "records")
    check_equal(shows('past("sum")'), [["all", "20"]], "a reader")
