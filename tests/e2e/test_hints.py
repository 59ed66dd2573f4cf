"""What is said of a script that runs, but hardly does what its author means."""
import json
import re
import signal

import jobs
from harness import RELEASE, check, check_equal, test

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


@test(sample=0)
def misspelt_fields_are_said_at_the_end_of_a_short_run(place):
    place.write("empty.db", "")
    write(place, """events:filter("faill"):to_stdout()
events:filter("fail"):filter("none"):to_stdout()
keyed:alert { when = "fial", clear = "well" }:to_stdout()
keyed:match({ { "a", "fail" }, { "b", "login" } }, { within = "1m" }):to_stdout()
events:lookup({ "k", "ownr" }, { file = "empty.db", query = "SELECT ?, ?" }):to_stdout()""")
    end = place.run("run", "--once", "job.lua").exits(0)
    check_equal(unseen(end.err), [("faill", "fail"), ("fial", "fail"), ("login", ""),
                                  ("ownr", "owner"), ("well", "")], "hints")


@test(sample=0)
def a_job_that_goes_on_says_it_once_and_not_of_a_field_that_came_late(place):
    write(place, 'events:filter("rare"):to_stdout() events:filter("fial"):to_stdout()',
          [EVENT] * 500 + [{**EVENT, "rare": False}] + [EVENT] * 5000)
    running = place.start("run", "job.lua")
    running.wait_for_text("no record so far")
    end = running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(unseen(end.err), [("fial", "fail")], "hints")


@test(sample=0)
def tests_say_nothing_of_fields_that_their_records_lack(place):
    place.write("a.case", """== rare fields
values:filter("rare"):to_stdout()
values:key_by("k"):running():summarize { n = mill.count("rare") }:map(function(k) return k end)
   :to_files("out")
-- batch
{k = "a"}
""")
    end = place.run("test", "a.case").exits(0)
    check_equal(end.err, "", "standard error")


@test(sample=0)
def fractions_in_place_of_percents_are_said(place):
    write(place, """keyed:tumbling("1m"):percentiles("t", { 0.5, 0.99 }):to_stdout()
keyed:tumbling("1m"):summarize { a = mill.percentile("t", 0.9), b = mill.percentile("t", 0),
   c = mill.percentiles("t", { 0.1, 99.9 }) }:to_stdout()""")
    end = place.run("run", "--once", "job.lua").exits(0)
    check_equal(re.findall(r"job.lua:(\d): \S+ takes percents.*did you mean (\d+)\?", end.err),
                [("5", "99"), ("6", "90")], "warnings")


@test(sample=0)
def state_shows_windows(place):
    write(place, 'keyed:tumbling("1m"):count():named("minutes"):to_stdout()')
    place.run("run", "--once", "--keep-open", "job.lua").exits(0)
    check_equal(json.loads(place.run("state", "job", "minutes", "--json").exits(0).out),
                {"key": "k", "value": [{"start": 0, "end": 60000, "value": 3}]}, "the state")


@test(sample=0)
def a_refusal_comes_after_the_changes_where_both_streams_are_one(place):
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
