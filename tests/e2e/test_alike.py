"""Every Lua state of a job runs the script, each with its own hashes of strings: they must build the
same job, and functions must give the same rows."""
import json

import pytest

from harness import SLOW, check, check_equal

RUNS = 200 if SLOW else 12

# Streams and windows of several kinds, made in loops over tables.
STREAMS = """
local mill = require "tidemill"
local job = mill.job("job", { workers = 2 })
local words = job:queue_stream { { "tide", "mill", "moon" }, { "mill" } }
for name, f in pairs { length = string.len, upper = string.upper, reverse = string.reverse } do
   words:map(function(w) return f(w) end):to_files("out/" .. name)
end
local timed = words:event_time(function(w) return #w * 1000 + w:byte(1) end)
   :map_to_pair(function(w) return w, #w end)
for name, windows in pairs {
   tumbling = function(s) return s:tumbling("1s"):count() end,
   sliding = function(s) return s:sliding("2s", "1s"):sum() end,
   session = function(s) return s:session("1s"):max() end,
   list = function(s) return s:tumbling("5s"):list() end,
} do
   windows(timed):named(name):to_files("out/" .. name)
end
return job
"""


def rows_of(folder):
    return [json.loads(line) for part in sorted(folder.iterdir()) if part.is_file()
            for line in part.read_text().splitlines()]


def test_streams_made_in_a_pairs_loop_are_the_same_in_every_run(place):
    place.write("job.lua", STREAMS)
    seen = set()
    for _ in range(RUNS):
        place.run("run", "--once", "--fresh", "job.lua").exits(0)
        seen.add(json.dumps({folder.name: rows_of(folder)
                             for folder in sorted((place / "out").iterdir())}))
    check_equal(len(seen), 1, "different results")
    rows = json.loads(seen.pop())
    check_equal(sorted(rows["length"]), [4, 4, 4, 4], "length")
    check_equal(sorted(rows["upper"]), ["MILL", "MILL", "MOON", "TIDE"], "upper")
    check_equal(sorted(rows["reverse"]), ["edit", "llim", "llim", "noom"], "reverse")
    check_equal(sorted((key, value) for key, value, _ in rows["tumbling"]),
                [("mill", 2), ("moon", 1), ("tide", 1)], "tumbling")
    check_equal(sorted((key, value) for key, value, _ in rows["list"]),
                [("mill", [4, 4]), ("moon", [4]), ("tide", [4])], "list")


def test_a_function_gives_the_same_row_for_a_table_in_every_run(place):
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("job", { workers = 2 })
job:rate_stream { rows_per_second = 1e6, rows = 500 }:map(function(e)
   local counts, parts = {}, {}
   for i = 1, 5 do counts["k" .. e.value * i % 17] = i end
   for key, count in pairs(counts) do parts[#parts + 1] = key .. count end
   return table.concat(parts, " ")
end):to_stdout()
return job
""")
    wanted = []
    for value in range(500):
        counts = {f"k{value * i % 17}": i for i in range(1, 6)}
        wanted.append(" ".join(f"{key}{counts[key]}" for key in sorted(counts)))
    for _ in range(3):
        result = place.run("run", "--once", "--fresh", "job.lua").exits(0)
        check_equal([json.loads(line) for line in result.out.splitlines()], wanted, "rows")


@pytest.mark.gate
def test_a_script_that_builds_another_job_each_time_is_refused(place):
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("job")
local id = tostring({})
job:queue_stream { { 1 } }:map(function(n) return id .. n end):to_stdout()
return job
""")
    result = place.run("run", "--once", "job.lua").exits(2)
    result.says(r"job\.lua: the script builds a different job each time it runs: map at job\.lua:5 differs")
    check(result.out == b"", "rows came: {}", result.out)


@pytest.mark.gate
def test_a_script_may_note_when_it_started(place):
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("job", { allow = { "os" } })
local started = os.clock()
job:queue_stream { { 1 } }:map(function() return os.clock() - started > 0 end):to_stdout()
return job
""")
    check_equal(place.run("run", "--once", "job.lua").exits(0).out, b"true\n", "rows")
