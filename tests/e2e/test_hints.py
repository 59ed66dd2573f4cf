"""What is said of a script that runs, but hardly does what its author means."""
import json
import re
import signal

import pytest

import jobs
from harness import RELEASE, check, check_equal

HEAD = """local mill = require "tidemill"
local job = mill.job("job", { workers = 2 })
local events = job:file_stream("events", { format = "json" })
local keyed = events:event_time("t", { unit = "ms" }):key_by("k")
"""
EVENT = {"k": "k", "t": 5000, "fail": True, "owner": "ann", "none": None}


def write(place, body, events=(EVENT,) * 3):
    place.write("job.lua", f"{HEAD}{body}\nreturn job\n")
    place.write("events/a.json", "".join(json.dumps(e) + "\n" for e in events))


def unseen(text):
    return sorted(re.findall(r'so far has the field "(\w+)".*; (?:did you mean "(\w+)"|check)', text))


def test_a_job_that_goes_on_says_it_once_and_not_of_a_field_that_came_late(place):
    write(place, 'events:filter("rare"):to_stdout() events:filter("fial"):to_stdout()',
          [EVENT] * 500 + [{**EVENT, "rare": False}] + [EVENT] * 5000)
    running = place.start("run", "job.lua")
    running.wait_for_text("no record so far")
    end = running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(unseen(end.err), [("fial", "fail")], "hints")


@pytest.mark.gate
@pytest.mark.parametrize("name, warnings", [("same", 0), ("count", 1)])
def test_a_module_that_a_function_requires_first_is_watched(place, name, warnings):
    place.write("lib/util.lua", "local M = { n = 0 } function M.same(x) return x end\n"
                "function M.count() M.n = M.n + 1 return M.n end return M\n")
    write(place, f'events:map(function(e) return require("util").{name}(e.t) end):to_stdout()')
    end = place.run("run", "job.lua", "--once", "--allow", "require",
                    env={"LUA_PATH": f"{place.folder}/lib/?.lua;;"}).exits(0)
    check_equal(end.err.count('a change of the captured variable "util"'), warnings, "warnings")


def test_tests_say_nothing_of_fields_that_their_records_lack(place):
    place.write("a.case", """== rare fields
values:filter("rare"):to_stdout()
values:key_by("k"):running():summarize { n = mill.count("rare") }:map(function(k) return k end)
   :to_files("out")
-- batch
{k = "a"}
""")
    end = place.run("test", "a.case").exits(0)
    check_equal(end.err, "", "standard error")


def test_state_shows_windows(place):
    write(place, 'keyed:tumbling("1m"):count():named("minutes"):to_stdout()')
    place.run("run", "--once", "--keep-open", "job.lua").exits(0)
    check_equal(json.loads(place.run("state", "job", "minutes", "--json").exits(0).out),
                {"key": "k", "value": [{"start": 0, "end": 60000, "value": 3}]}, "the state")


def test_a_refusal_comes_after_the_changes_where_both_streams_are_one(place):
    counts = 'keyed:tumbling("1m"):count():to_stdout()\n'
    write(place, counts)
    running = place.start("run", "job.lua")
    jobs.wait_until_published(place)
    place.write("job.lua", HEAD + counts + """
events:lookup("k", { file = "none.db", query = "SELECT ?" }):to_files("out") return job""")
    end = place.run("-c", 'exec "$0" reload job 2>&1', RELEASE, program="sh")
    text = end.out.decode()
    check("keeps its state" in text and text.endswith("The previous script keeps running\n"),
          "{}", text)
    running.signal(signal.SIGTERM).wait().exits(0)


def warnings(text: str, pattern: str) -> list:
    return sorted(re.findall(r"warning: .*?job.lua:(\d+)\b.*?" + pattern, text))


@pytest.mark.gate
def test_ignored_arguments_are_named_and_change_no_row(place):
    write(place, """keyed:tumbling("1m"):count("amuont"):values():to_stdout()
keyed:tumbling("1m"):reduce(mill.count("a")):to_files("a")
events:key_by("k", "b"):count_by_key("c"):to_files("b")
keyed:over("1m"):sum("t", "d"):to_files("c")
keyed:summarize_by_key { n = mill.sum("t", "e") }:to_files("d")
events:for_each_batch(function(rows) rows:count("f") end)
keyed:map_values("t"):reduce_by_key(mill.sum, 4):union(keyed, keyed):to_files("e")""")
    end = place.run("run", "--once", "job.lua").exits(0)
    check_equal(warnings(end.err, r' ignores (?:the )?"?(\w+)'),
                [("10", "f"), ("5", "amuont"), ("6", "a"), ("7", "b"), ("7", "c"), ("8", "d"),
                 ("9", "e")], "warnings")
    check_equal(end.out, b"3\n", "the count")


CONDITIONS = """events:filter("on"):to_files("a")
events:map(function(e) return { on = e.on } end):filter(function(r) return r.on end):to_files("b")
keyed:alert { when = function(e) return e.on end }:to_files("c")
keyed:alert { when = function() return false end, clear = "on" }:to_files("d")
keyed:match({ { "a", "on" }, { "b", "fail" } }, { within = "1m" }):to_files("e")
keyed:tumbling("1m"):summarize { n = mill.count("on") }:to_files("f")
keyed:over("1m"):count("on"):to_files("g")
keyed:latest():running():summarize { n = mill.count("on") }:to_files("h")
events:for_each_batch(function(rows) rows:filter("on"):count() end)
events:filter(function(e) return tostring(e.on):match(".+") end):to_files("i")"""


@pytest.mark.gate("No")
@pytest.mark.parametrize("value", ("false", "OFF", "0", "No", 0, "offline", False))
def test_a_text_that_says_false_is_named_in_each_condition(place, value):
    write(place, CONDITIONS, [{**EVENT, "on": "ON"}] * 300 + [{**EVENT, "on": value}] * 2)
    end = place.run("run", "--once", "job.lua").exits(0)
    lines = range(5, 14) if value in ("false", "OFF", "0", "No") else []
    lines = [7, 8] if value == 0 and value is not False else lines
    check_equal(warnings(end.err, r'the field "(\w+)" has the \w+ (\S+), which counts as true'),
                sorted((str(line), "on", json.dumps(value)) for line in lines), "warnings")
    check_equal(end.err.count("counts as true"), len(lines), "all such warnings")


COLUMNS = {
    "learned": 'to_files("out", { format = "csv", columns = { "k", "none", "rare", "%s" } })',
    "declared": 'to_files("out", { format = "parquet", partition_by = "t", columns = { '
                'k = "string", none = "string", rare = "integer", %s = "string" } })',
    "types": 'to_stdout { format = "csv", types = { rare = "integer", %s = "string" } }',
    "sqlite": 'to_sqlite { file = "a.db", table = "t", create = true, columns = { '
              'k = "string", none = "string", rare = "integer", %s = "string" } }',
}


def unfilled(text: str) -> list:
    return re.findall(r"no row so far has a field for the columns? (.*);", text)


@pytest.mark.gate("types")
@pytest.mark.parametrize("output", tuple(COLUMNS))
def test_a_column_that_no_row_fills_is_named_at_the_end(place, output):
    write(place, "events:" + COLUMNS[output] % "ownr", [EVENT, {**EVENT, "rare": 1}])
    check_equal(unfilled(place.run("run", "--once", "job.lua").exits(0).err), ['"ownr"'], "columns")


@pytest.mark.parametrize("output", tuple(COLUMNS))
def test_a_column_may_be_empty_in_the_first_batch_and_in_most_rows(place, output):
    write(place, "events:" + COLUMNS[output] % "ownr")
    running = place.start("run", "job.lua")
    jobs.wait_until_published(place)
    rows = [EVENT] * 3000 + [{**EVENT, "rare": 1}]
    place.write("b.json", "".join(json.dumps(e) + "\n" for e in rows))
    (place / "b.json").rename(place / "events/b.json")
    running.wait_for_text("no row so far")
    check_equal(unfilled(running.signal(signal.SIGTERM).wait().exits(0).err), ['"ownr"'], "columns")


@pytest.mark.gate
def test_a_column_that_has_learned_its_type_in_an_earlier_run_is_not_named(place):
    write(place, 'events:to_files("out", { format = "parquet", columns = { "k", "rare" } })',
          [{**EVENT, "rare": 1}])
    place.run("run", "--once", "job.lua").exits(0).says_not("no row so far")
    place.write("events/b.json", json.dumps(EVENT) + "\n")
    place.run("run", "--once", "job.lua").exits(0).says_not("no row so far")
