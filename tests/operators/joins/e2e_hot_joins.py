"""One key of a join may have more records than fit into a state, or into memory. The pairs are those
of a search through all records."""
import json
import random

import pytest

import jobs
import oracle
from harness import DEBUG, check_equal
from past_jobs import Job

SCRIPT = """local events = job:file_stream("in", { format = "json", max_records_per_batch = 600 })
   :event_time("t", { max_delay = "50ms", unit = "ms" })
local function side(name, pad)
   return events:filter(function(e) return e.side == name end)
      :map_to_pair(function(e) return 1, { id = e.id, pad = ("x"):rep(pad) } end)
end
side("left", 1):%s
   :map(function(_, v) return { v.left and v.left.id or -1, v.right and v.right.id or -1 } end)
   :to_files("out")
"""


def latest(lefts, rights):
    return [[i, max([r for r in rights if r[0] <= t], default=(0, -1))[1]] for t, i in lefts]


def outer(lefts, rights):
    pairs = [[i, j] for t, i in lefts for u, j in rights if abs(t - u) <= 2]
    return (pairs + [[i, -1] for i in {i for _, i in lefts} - {i for i, _ in pairs}]
            + [[-1, j] for j in {j for _, j in rights} - {j for _, j in pairs}])


JOINS = {
    "latest": ('join_latest(side("right", 40000))', latest),
    "outer": ('full_outer_join(side("right", 40000), { within = "2ms" })', outer),
}


def make_records(count):
    chance = random.Random(1)
    return [{"id": i, "t": 100 + i // 2 * 3 - chance.randrange(50),
             "side": "left" if chance.random() < 0.2 else "right"} for i in range(count)]


def rows_in(folder):
    return [json.loads(line) for line in oracle.part_bytes(folder).splitlines()]


def check_pairs(place, records, pairs_of):
    sides = ([(r["t"], r["id"]) for r in records if r["side"] == s] for s in ("left", "right"))
    check_equal(sorted(rows_in(place / "out")), sorted(pairs_of(*sides)), "pairs")
    check_equal(jobs.letters_of(place), [], "letters")


@pytest.mark.quick("latest")
@pytest.mark.parametrize("name", list(JOINS))
def test_a_hot_key_loses_no_record(place, name):
    join, pairs_of = JOINS[name]
    records = make_records(1300)
    place.write("in/a.json", "".join(json.dumps(r) + "\n" for r in records))
    jobs.script(place, SCRIPT % join)
    jobs.run_once(place).exits(0)
    check_pairs(place, records, pairs_of)


@pytest.mark.parametrize("name", list(JOINS))
def test_records_that_wait_may_exceed_a_state_and_are_shown_and_exported(place, name):
    join, pairs_of = JOINS[name]
    records = make_records(1300)
    job = Job(place, SCRIPT.replace("50ms", "1100ms") % (join + ':named("j")'))
    job.once(records[:700], "--keep-open")
    check_equal(jobs.letters_of(place), [], "letters")
    _, value, more = map(json.loads, job.ask("state").exits(0).out.split())
    check_equal(len(value["right"]) + more["more_right"],
                sum(r["side"] == "right" for r in records[:700]), "right records")
    job.ask("state", "--export", "all.jsonl").exits(0)
    job.ask("state", "j", "1", "--delete").exits(0)
    job.ask("state", "--import", "all.jsonl").exits(0)
    job.once(records[700:900], "--keep-open")
    job.once(records[900:])
    check_pairs(place, records, pairs_of)


TIES = """local timed = job:file_stream("in", { format = "json", max_records_per_batch = 70 })
   :event_time("t", { unit = "ms", max_delay = "1s" })
local function side(name)
   return timed:filter(e -> e.side == name):map_to_pair(function(e) return 1, e.id end)
end
side("left"):full_outer_join(side("right"), { within = "50ms" }):tumbling("1h"):list()
   :to_files(mill.arg("out"))"""


@pytest.mark.gate
def test_ties_have_the_same_order_in_a_paged_key(place):
    job = Job(place, TIES)
    job.write([{**r, "t": r["t"] // 40 * 40} for r in make_records(400)])
    for out, size in ("whole", "16000000"), ("paged", "1500"):
        job.once([], "--data", f"{out}-data", "--set", f"out={out}", program=DEBUG,
                 env={"TIDEMILL_TEST_JOIN_BYTES": size})
    check_equal(rows_in(place / "paged"), rows_in(place / "whole"), "pairs")


@pytest.mark.gate
def test_a_batch_that_fails_leaves_the_stored_records_as_they_were(place):
    """The batch writes 8 MB again, without the records that have expired."""
    job = Job(place, """local timed = events:event_time("t", { unit = "ms", max_delay = "0s" })
local function side(name) return timed:filter(function(e) return e.side == name end):key_by("k") end
side("left"):left_outer_join(side("right"), { within = "10s" })
   :map(function(_, v) return { v.left.id, v.right ~= nil } end):to_files("out")""", options="")
    job.once([{"k": 1, "side": "left", "id": i, "t": 100_000 if i % 100 else 91_000,
               "pad": "x" * 1000} for i in range(8000)], "--keep-open")
    job.write([{"k": 1, "side": "right", "t": 105_000}])
    place.run("run", "--once", "--keep-open", "job.lua", program=DEBUG,
              env={"TIDEMILL_FAILPOINT": "commit_before_write:kill@1"}, may_die=True).exits(-9)
    job.once([])
    check_equal(sorted(rows_in(place / "out")), [[i, i % 100 != 0] for i in range(8000)], "rows")


def test_an_export_warns_of_a_key_that_no_import_takes(place):
    job = Job(place, SCRIPT % 'join(side("right", 1000000), { within = "1h" })')
    job.once([{"id": i, "t": 100, "side": "right"} for i in range(130)], "--keep-open")
    job.ask("state", "--export", "all.jsonl").exits(0).says("the key 1 has more than 256 MiB")
