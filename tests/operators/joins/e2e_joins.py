"""Joins in event time: what they give is what a join of the whole input gives, by however many
workers, in whatever batches, and over restarts."""
import collections
import json
import random

import pytest

import control
import jobs
import oracle
from harness import check, check_equal, wait_until

SCRIPT = """local function parse(line) return line:match("^(%S+) (%S+) (%d+) (%d+)$") end
local timed = lines:event_time(function(line)
   local _, _, t = parse(line) return t end, {max_delay = "1h"})
local function side(name)
   return timed:filter(function(line) return parse(line) == name end)
      :map_to_pair(function(line) local _, k, t, v = parse(line) return k, t .. ":" .. v end)
end
side("a"):@JOIN@(side("b"), {within = "@WITHIN@ms"}):to_files("out")
"""

JOINS = {"join": (False, False), "left_outer_join": (True, False),
         "right_outer_join": (False, True), "full_outer_join": (True, True)}


def make_events(seed, count, span):
    chance = random.Random(seed)
    return [(chance.choice("ab"), f"k{chance.randint(0, 9)}", chance.randint(0, span), n)
            for n in range(count)]


def join_all(events, within, keeps):
    """Every pair that is close enough, and the records of a kept side that are in none."""
    sides = {"a": [], "b": []}
    for side, key, time, number in events:
        sides[side].append((key, time, f"{time}:{number}"))
    rows, met = [], set()
    for key, time, left in sides["a"]:
        for other, at, right in sides["b"]:
            if key == other and abs(time - at) <= within:
                rows.append((key, left, right))
                met |= {("a", left), ("b", right)}
    rows += [(k, v, None) for k, _, v in sides["a"] if keeps[0] and ("a", v) not in met]
    return rows + [(k, None, v) for k, _, v in sides["b"] if keeps[1] and ("b", v) not in met]


def rows_out(place):
    rows = oracle.part_rows(place / "out")
    return collections.Counter(
        tuple(None if v is None else v.decode() for v in (k, row.get(b"left"), row.get(b"right")))
        for k, row in rows)


@pytest.mark.parametrize("name", list(JOINS))
def test_joins_in_time_are_what_a_join_of_the_whole_input_is(place, name):
    within = 40
    jobs.script(place, SCRIPT.replace("@JOIN@", name).replace("@WITHIN@", str(within)))
    events = make_events(len(name), 3000, 5000)
    lines = [" ".join(map(str, event)) + "\n" for event in events]
    wanted = collections.Counter(join_all(events, within, JOINS[name]))
    check(len(wanted) > 500, "there are hardly any rows: {}", len(wanted))
    for workers in (1, 3):
        place.write("in/1.txt", "".join(lines[:1000]))
        for path in ("in/2.txt", "in/3.txt"):
            (place / path).unlink(missing_ok=True)
        options = ["--option", f"workers={workers}", "--option", "batch_bytes=4KiB"]
        jobs.run_once(place, "job.lua", "--fresh", "--keep-open", *options).exits(0)
        place.write("in/2.txt", "".join(lines[1000:2000]))
        jobs.run_once(place, "job.lua", "--keep-open", *options).exits(0)
        place.write("in/3.txt", "".join(lines[2000:]))
        jobs.run_once(place, "job.lua", *options).exits(0)
        came = rows_out(place)
        check_equal(sorted((came - wanted).elements(), key=str)[:5],
                    sorted((wanted - came).elements(), key=str)[:5], f"{workers} workers")
        check_equal(jobs.letters_of(place), [], "dead letters")


def test_a_record_that_is_kept_for_ever_outlives_the_end_of_the_input(place):
    jobs.script(place, SCRIPT.replace("@JOIN@", "join").replace(
        '"@WITHIN@ms"', '"forever", until_time = function() return math.huge end'))
    place.write("in/1.txt", "a k 10 1\n")
    jobs.run_once(place, "job.lua").exits(0)
    place.write("in/2.txt", "a k 20 2\nb k 30 3\n")
    jobs.run_once(place, "job.lua").exits(0)
    check_equal(sorted(rows_out(place).elements()), [("k", "10:1", "30:3"), ("k", "20:2", "30:3")], "rows")


def test_people_see_the_records_that_a_join_keeps(place):
    """Small ones are kept beside the key, large ones in a part of their own."""
    records = [{"side": side, "key": key, "at": at, "text": text * size}
               for side, key, at, text, size in (("a", 1, 10, "x", 3000), ("b", 1, 20, "y", 5),
                                                 ("a", 2, 30, "z", 1))]
    place.write("in/1", "".join(json.dumps(r) + "\n" for r in records))
    place.write("job.lua", """local job = require("tidemill").job("job", {batch = "20ms"})
local timed = job:file_stream("in", { format = "json" }):event_time("at", { max_delay = "1s" })
local function side(name)
   return timed:filter(function(e) return e.side == name end):key_by(function(e) return e.key end)
end
side("a"):left_outer_join(side("b"), { within = "1h" }):to_files("out")
return job
""")
    running = place.start("run", "job.lua")
    control.wait_for_job(jobs.data_of(place))

    def states():
        lines = place.run("state", "job", "--json").out.splitlines()
        return {state["key"]: state["value"] for state in map(json.loads, lines)}

    wait_until(lambda: len(states()) == 2, "both keys have a state")
    shown = [[r["at"], json.dumps(r), r["key"] == 1, True] for r in records]
    check_equal(states(), {1: [[shown[0]], [shown[1]]], 2: [[shown[2]], []]}, "states")
    table = dict(line.split(None, 1) for line in place.run("state", "job").out.splitlines())
    shown = [{"time": r["at"], "value": r} for r in records]
    check_equal({int(key): json.loads(value) for key, value in table.items()},
                {1: {"left": [{**shown[0], "matched": True}], "right": [shown[1]]},
                 2: {"left": [shown[2]], "right": []}}, "states for a person")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
