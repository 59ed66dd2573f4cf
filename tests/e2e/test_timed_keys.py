"""Timers, sessions and trailing windows of many keys that come once, whose state is in slices."""
import collections
import json

import pytest

import test_expiring
from harness import DEBUG, check, check_equal
from test_expiring import TIMED, batches, feed, rows, states

SIZE = 400  # records of a batch
SLICING = {"program": DEBUG, "env": {"TIDEMILL_TEST_SLICE_RECORDS": "0"}}  # also of a small state
GAP = 3000

COUNTING = TIMED + """local counts = timed:key_by("k"):map_with_state(function(k, e, state)
   if state.woke_at then
      local n = state:get()
      state:remove()
      return {{ k, n }}
   end
   state:update((state:get() or 0) + 1)
   state:wake_at(e.t + 3000)
end, {{ order = "time" }}):named("s")
counts:to_files("out")
"""
BODIES = {
    "timers": COUNTING,
    "sessions": TIMED + """timed:key_by("k"):session("3s"):count():named("s")
   :map(function(k, n) return {{ k, n }} end):to_files("out")""",
    "over": TIMED + """timed:key_by("k"):over("3s"):count():named("s")
   :map(function(_, v) return {{ v.record.n, v.result }} end):to_files("out")""",
}


class Job(test_expiring.Job):
    def start(self):
        return super().start(**SLICING)

    def once(self, records):
        return super().once(records, **SLICING)


def by_key(records):
    keys = collections.defaultdict(list)
    for e in sorted(records, key=lambda e: e["t"]):
        keys[e["k"]].append(e)
    return keys


def bursts(records):
    """Each key with the number of its records that are at most GAP apart, and their last time."""
    for key, own in by_key(records).items():
        count = 0
        for e, later in zip(own, own[1:] + [None]):
            count += 1
            if later is None or later["t"] - e["t"] > GAP:
                yield key, count, e["t"]
                count = 0


def wanted(kind, records):
    if kind != "over":
        return collections.Counter(repr([key, count]) for key, count, _ in bursts(records))
    return collections.Counter(
        repr([e["n"], sum(e["t"] - GAP <= other["t"] <= e["t"] for other in own)])
        for own in by_key(records).values() for e in own)


def job_of(place, kind):
    return Job(place, BODIES[kind].format())


@pytest.mark.parametrize("kind", list(BODIES))
def test_rows_are_right_over_kills(place, kind):
    job, pieces = job_of(place, kind), batches(12, size=SIZE)
    feed(job, pieces[:-1], kill_after=(3, 8))
    job.once(pieces[-1])
    check_equal(rows(place), wanted(kind, sum(pieces, [])), "the rows")
    job.check()


@pytest.mark.parametrize("kind", ["timers", "sessions"])
def test_a_key_ends_in_the_batch_that_passes_its_time(place, kind):
    job, pieces = job_of(place, kind).start(), batches(7, size=SIZE)
    for n, piece in enumerate(pieces):
        job.feed(piece)
        records = sum(pieces[:n + 1], [])
        watermark = max(e["t"] for e in records) - 200
        came = sum(rows(place).values())
        least, most = (sum(last + GAP + slack <= watermark for _, _, last in bursts(records))
                       for slack in (2, -1))
        check(least <= came <= most, "{} rows after batch {}, not {}", came, n, least)
    job.stop()


@pytest.mark.gate("timers")
@pytest.mark.parametrize("kind", list(BODIES))
def test_keys_that_have_left_their_slice_count_once(place, kind):
    job, (first,) = job_of(place, kind), batches(1, size=SIZE)
    first = [{**e, "k": e["n"]} for e in first]
    again = [{**e, "t": e["t"] + 1000} for e in first]
    feed(job, [first, again, [{"k": 0, "n": 0, "t": 12_300}]])
    said = job.start().ask("stats").exits(0).out.decode()
    job.stop()
    check(f" ~{SIZE} " in said, "stats says: {}", said)
    check_equal(len(states(job)), SIZE, "the keys of an export")


@pytest.mark.parametrize("kind", list(BODIES))
def test_an_export_moves_the_state(place, kind):
    job, pieces = job_of(place, kind), batches(9, size=SIZE)
    feed(job, pieces[:5])
    job.ask("state", "--export", "all.jsonl").exits(0)
    for path in (place / "in").iterdir():
        path.unlink()
    moved = Job(place, BODIES[kind].format().replace('"out"', '"out2"'), name="moved")
    place.run("run", "--once", "job.lua").exits(0)
    moved.ask("state", "--import", "all.jsonl").exits(0)
    moved.once(sum(pieces[5:], []))
    came = rows(place) + collections.Counter(
        repr(json.loads(line)) for path in (place / "out2").glob("part*") for line in path.open())
    check_equal(came, wanted(kind, sum(pieces, [])), "the rows of both jobs")


@pytest.mark.gate("sessions")
@pytest.mark.parametrize("kind", ["timers", "sessions"])
def test_a_deleted_key_gives_no_row(place, kind):
    job, pieces = job_of(place, kind), batches(3, size=SIZE)
    records = sum(pieces, [])
    key = next(key for key, own in by_key(records).items() if len(own) == 1)
    feed(job, pieces[:2])
    job.ask("state", "s", key, "--delete").exits(0).says("1 key deleted")
    job.once(pieces[2])
    check_equal(rows(place), wanted(kind, [e for e in records if e["k"] != key]), "the rows")


def test_snapshots_show_the_keys_of_slices(place):
    job, pieces = job_of(place, "timers"), batches(3, size=SIZE)
    feed(job, pieces[:2])
    job.save(COUNTING.format() + 'counts:state_snapshots():to_files("all")')
    job.start()
    for piece in ([], pieces[2]):
        job.feed(piece)
        job.wait_for_batches(1)
        newest = max((place / "all").glob("part*"))
        check_equal(dict(map(json.loads, newest.open())), states(job), "the last snapshot")
    job.stop()


def test_a_migration_reaches_the_keys_of_slices(place):
    job, pieces = job_of(place, "timers"), batches(3, size=SIZE)
    feed(job, pieces[:2])
    before = states(job)
    job.save(COUNTING.format().replace("n = state:get()", "n = state:get().n").replace(
        "(state:get() or 0) + 1", "{ n = (state:get() or { n = 0 }).n + 1 }").replace(
        'order = "time"', 'order = "time", version = 2, migrate = function(n) return { n = n } end'))
    job.start().wait_for_batches(20)
    job.stop()
    check_equal(states(job), {key: {"n": n} for key, n in before.items()}, "the states")
    job.once(pieces[2])
    check_equal(rows(place), wanted("timers", sum(pieces, [])), "the rows")


SUMS = """events:map_to_pair(function(e) return e.k, e.n end):running({})
   :reduce(function(a, b) return a + b end, {}):named("s"):to_files("out")"""


@pytest.mark.gate("nil")
@pytest.mark.parametrize("window", ["nil", '{ ttl = "2h" }'])
def test_running_values_in_slices_are_migrated_once(place, window):
    job = Job(place, SUMS.format('{ ttl = "1h" }', "{ version = 1 }"))
    job.once([{"k": key, "n": 1} for key in range(SIZE)])
    job.save(SUMS.format(window, "{ version = 2, migrate = function(n) return 2 * n end }"))
    job.once([{"k": 0, "n": 10}])
    job.once([{"k": key, "n": 100} for key in range(SIZE)])
    sums = {key: 102 for key in range(SIZE)} | {0: 112}
    check_equal(rows(place), collections.Counter(map(repr, (
        *([key, 1] for key in sums), [0, 12], *map(list, sums.items())))), "the rows")
    check_equal(states(job), sums, "the states")
