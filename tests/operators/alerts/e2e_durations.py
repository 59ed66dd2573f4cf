"""Alerts with limits from a side table. After each step, the keys that fire or are silent are those that a
query over the current rows, limits and time gives. `since` and `mill.passed` must agree by the clock."""
import json
import random
import time
from datetime import datetime, timezone

import pytest

import jobs
import stepping
from harness import check, check_equal
from wrong_clock import Clock

T0, KEYS = 1767225600000, [f"k{n}" for n in range(40)]  # stepping.START
SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("job", {batch = "1s"})
local limits = mill.table("limits.json", {key = "k"})
local function limit(_, k) return limits[k] and limits[k].limit or "forever" end
local events = job:file_stream("in", {format = "json"})%s:key_by("k")
local rows = events:latest():filter(|_, r| -> not r.gone)
rows:alert { when = "open", since = "paid", hold = limit }:to_files("late")
rows:alert { when = |r, k| -> r.open and mill.passed(r.paid + limit(r, k)) }:to_files("passed")
events:alert { silent_after = limit }:to_files("quiet")
return job
"""
TIMED = ':event_time("t", {max_delay = "0s", idle = "1d"})'


class World:
    """All times of rows end in 500 ms, so no deadline has the time of a batch."""

    def __init__(self, place, seed):
        self.place, self.r = place, random.Random(seed)
        self.rows, self.limits = {}, {}
        (place / "in").mkdir()

    def edit(self, keys):
        self.limits |= {k: self.r.randint(1, 30) * 1000 + 250 for k in keys}
        self.place.write("new.json", "".join(
            json.dumps({"k": k, "limit": ms}) + "\n" for k, ms in self.limits.items()))
        (self.place / "new.json").rename(self.place / "limits.json")

    def write(self, now):
        r = self.r
        for k in r.sample(KEYS, r.randint(1, 8)):
            self.rows[k] = {"k": k, "t": now, "open": r.random() < 0.8, "gone": r.random() < 0.1,
                            "paid": now + r.randint(-30, 5) * 1000 + 500}
            self.place.append("in/a.json", json.dumps(self.rows[k]) + "\n")

    def active(self, folder):
        found = set()
        for row in map(json.loads, jobs.lines_out(self.place, folder)):
            check((row["key"] in found) == (row["status"] == "resolved"), "{} is out of turn", row)
            found ^= {row["key"]}
        return sorted(found)

    def check(self, now, clock):
        def due(row, field, time=now):
            return row[field] + self.limits[row["k"]] < time
        rows = sorted(self.rows.items())
        opened = [(k, row) for k, row in rows if row["open"] and not row["gone"]]
        check_equal(self.active("late"), [k for k, row in opened if due(row, "paid")], "by since")
        check_equal(self.active("passed"), [k for k, row in opened if due(row, "paid", clock)], "by passed")
        check_equal(self.active("quiet"), [k for k, row in rows if due(row, "t")], "silent")


@pytest.mark.gate("1")
@pytest.mark.parametrize("seed", (1, 2, 3))
def test_edited_limits_apply_by_the_clock(place, seed):
    world = World(place, seed)
    world.edit(KEYS)
    place.write("job.lua", SCRIPT % "")
    job = stepping.start(place, "job.lua")
    for step in range(24):
        if step % 6 == 5:
            later = datetime.fromtimestamp(job.now_ms() // 1000 + world.r.randint(1, 10), timezone.utc)
            job.kill()
            world.edit(world.r.sample(KEYS, 20))
            job = stepping.start(place, "job.lua", at=later.isoformat())
        elif step % 2:
            world.edit(world.r.sample(KEYS, 10))
        else:
            world.write(job.now_ms() + 1000)
        now = job.advance(3)["time"]
        world.check(now, now)


@pytest.mark.gate("1")
@pytest.mark.parametrize("seed", (1, 2, 3))
def test_edited_limits_apply_in_event_time(place, seed):
    world, now = World(place, seed), T0
    world.edit(KEYS)
    place.write("job.lua", SCRIPT % TIMED)
    job = stepping.start(place, "job.lua")
    for step in range(24):
        if step % 6 == 5:
            job.kill()
            world.edit(world.r.sample(KEYS, 20))
            job = stepping.start(place, "job.lua", at=None)
        elif step % 2:
            world.edit(world.r.sample(KEYS, 10))
        else:
            world.write(now + 1000)
            job.advance()  # a withdrawal gets the newest time of its batch
            now += world.r.randint(2, 7) * 1000
            place.append("in/a.json", json.dumps({"k": "clock", "t": now}) + "\n")
        world.check(now, job.advance(3)["time"])


def test_a_time_in_the_row_follows_a_jump_of_the_clock(place):
    jobs.script(place, """job:file_stream("in", {format = "json"}):key_by("k")
        :alert { when = "k", since = "paid", hold = "1h" }:map("status"):to_files("out")""")
    place.write("in/a.json", json.dumps({"k": "a", "paid": int(time.time() * 1000)}) + "\n")
    for offset, wanted in (("+0", []), ("+1d", ["firing"]), ("+0", ["firing", "resolved"])):
        jobs.run_once(place, env=Clock(place, offset).env).exits(0)
        check_equal(list(map(json.loads, jobs.lines_out(place))), wanted, f"the rows at {offset}")


@pytest.mark.gate
def test_many_keys_wake_once_after_downtime_unless_a_record_came_meanwhile(place):
    place.write("job.lua", """local mill = require "tidemill.v2"
        local job = mill.job("job")
        job:file_stream("in", {format = "json", max_records_per_batch = 9000}):key_by("k")
           :alert { when = r -> mill.passed(r.due) }:map("key"):to_files("out")
        return job""")
    keys = range(24000)
    place.write("in/a.json", "".join(json.dumps({"k": k, "due": T0 + 60000 + k}) + "\n" for k in keys))
    job = stepping.start(place, "job.lua")
    job.drain()
    job.kill()
    place.append("in/a.json", "".join(json.dumps({"k": k}) + "\n" for k in keys if k % 2))
    job = stepping.start(place, "job.lua", at="2026-01-02T00:00:00Z")
    job.drain()
    job.advance(3)
    check_equal(sorted(map(int, jobs.lines_out(place))), list(keys[::2]), "the keys that fire")


def test_an_imported_key_wakes_and_a_deleted_one_does_not(place):
    place.write("job.lua", """local mill = require "tidemill.v2"
        local job = mill.job("job")
        job:file_stream("in", {format = "json"}):key_by("k")
           :alert { when = r -> mill.passed(r.due) }:named("due"):map("key"):to_files("out")
        return job""")
    place.write("in/a.json", "".join(json.dumps({"k": k, "due": T0 + 9000}) + "\n" for k in "ab"))
    job = stepping.start(place, "job.lua")
    job.advance()
    place.run("state", "job", "--export", "all.json").exits(0)
    for key in "ab":
        place.run("state", "job", "due", key, "--delete").exits(0)
    job.advance()
    place.run("state", "job", "--import", "all.json").exits(0)
    place.run("state", "job", "due", "b", "--delete").exits(0)
    last = job.advance(10)["batch"]
    check_equal(jobs.lines_out(place), [b'"a"'], "the keys that fire")
    check_equal(job.advance(10)["batch"], last + 1, "the last batch, as idle ones are not stored")


@pytest.mark.parametrize("rows, is_said", [('running { ttl = "1d" }', True), ("running()", False)])
def test_a_reload_says_if_healthy_rows_do_not_get_the_new_rule(place, rows, is_said):
    script = """local mill = require "tidemill.v2"
        local job = mill.job("job")
        job:file_stream("in", {format = "json"}):key_by("k"):%s:max("due")
           :alert { when = due -> %s }:map("key"):to_files("out")
        return job"""
    place.write("job.lua", script % (rows, "due < 0"))
    place.write("in/a.json", json.dumps({"k": "a", "due": T0 + 9000}) + "\n")
    job = stepping.start(place, "job.lua")
    job.advance()
    place.write("job.lua", script % (rows, "mill.passed(due)"))
    report = place.run("reload", "job.lua").exits(0).out.decode()
    job.advance(12)
    check_equal(jobs.lines_out(place), [] if is_said else [b'"a"'], "the keys that fire")
    check_equal("Keys that are healthy now" in report, is_said, f"the caveat in {report}")
