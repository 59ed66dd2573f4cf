"""Data directories pass between two builds of this version, such as two with other RocksDBs.

TIDEMILL_TEST_OTHER names the second program. Without it, there are no such tests.
"""
import json
import os
import shutil

import pytest

import events
from harness import RELEASE, check, check_equal
from released import Job, has_failpoints, jobs_without_servers

OTHER = os.environ.get("TIDEMILL_TEST_OTHER")
__test__ = bool(OTHER)
JOBS = jobs_without_servers() if OTHER else {}
KEYS = 5000
LARGE = """local mill = require "tidemill"
local job = mill.job("job", { batch_bytes = "64MiB", keep = false })
local events = job:file_stream("in", { format = "json" }):event_time("t", { max_delay = "1h" })
local padded = events:map_to_pair(function(e) return e.id, { t = e.t, text = ("x"):rep(4000) } end)
padded:map_with_state(function(id, v, state)
   local before = state:get()
   state:update(v)
   return { id, before and before.t or -1 }
end):to_files("before")
padded:join(padded, { within = "1h" }):count():to_files("joined")
return job
"""


def run_job(place, kind, turns):
    """@param turns: (number of a step, its program, the other program)"""
    job = kind(place, None, can_kill=all(has_failpoints(own) for _, own, _ in turns))
    job.install()
    for number, job.program, other in turns:
        job.step(number)
        report = json.loads(place.run("check", "--json", "job", program=other).exits(0, 3).out)
        check_equal(report["damage"], [], f"damage after step {number}")
    job.check()


def run_large(place, turns, pass_on):
    """The other jobs are so small that most of their state stays in RocksDB's log."""
    place.write("job.lua", LARGE)
    for number, own, other in turns:
        place.write(f"in/{number}.json",
                    "".join(f'{{"id": {n}, "t": {number}}}\n' for n in range(KEYS)))
        place.run("run", "--once", "--keep-open", "job.lua", program=own).exits(0)
        check(list(place.folder.glob(".tidemill/job/store/*.sst")), "the store has no tables")
        pass_on(place, own, other)
        place.run("check", "job", program=other).exits(0)
    job = Job(place, None)
    check(sorted(job.rows("before")) == [[n, t] for n in range(KEYS) for t in (-1, 0, 1)],
          "the states are wrong")
    check_equal(sum(job.rows("joined")), KEYS * events.PORTIONS ** 2, "pairs of the join")


def as_it_is(*_):
    pass


def by_a_backup(place, own, other):
    place.run("backup", "job", "saved", program=own).exits(0)
    shutil.rmtree(place / ".tidemill/job")
    place.run("restore", "saved", "job", program=other).exits(0)
    shutil.rmtree(place / "saved")


@pytest.fixture(params=["ABA", "BAB"])
def turns(request):
    programs = {"A": (RELEASE, os.path.abspath(OTHER)), "B": (os.path.abspath(OTHER), RELEASE)}
    return [(number, *programs[name]) for number, name in enumerate(request.param)]


@pytest.mark.parametrize("way", [as_it_is, by_a_backup])
def test_a_large_store_passes_between_builds(place, turns, way):
    run_large(place, turns, way)


@pytest.mark.parametrize("name", JOBS)
def test_a_data_directory_passes_between_builds(place, turns, name):
    run_job(place, JOBS[name], turns)
