"""drop_duplicates and joins with many keys that come once, whose state is in slices."""
import collections
import json
import random

import pytest

import jobs
from harness import check, check_equal
from past_jobs import SteppedJob, lines_of

TIMED = 'local timed = events:event_time("t", {{ max_delay = "200ms" }})\n'
DUPLICATES = TIMED + ('timed:drop_duplicates("k", {{ within = "3s", order = "{}" }}):named("s")'
                      ':map("n"):to_files("out")')
JOIN = TIMED + """local function side(n)
   return timed:filter(function(e) return e.side == n end):key_by("k")
end
side(0):{}(side(1), {{ within = "{}ms" }}):named("s"):map(function(_, v)
   return {{ v.left and v.left.n or -1, v.right and v.right.n or -1 }}
end):to_files("out")"""


class Job(SteppedJob):
    """All input is in one file, so no earlier file holds the watermark back."""

    def write(self, records):
        self.place.append("in/all.jsonl", lines_of(records))


def batches(count, seed=1, size=500):
    """A second each. Most keys are new; some come again, sooner or later; a few come often."""
    chance, keys, result = random.Random(seed), [], []
    for n in range(count * size):
        kind = chance.random()
        key = (f"hot{chance.randrange(5)}" if kind < 0.02
               else keys[-chance.randint(1, min(n, 5 * size))] if kind < 0.3 and keys
               else f"{chance.getrandbits(64):x}")
        keys.append(key)
        result.append({"k": key, "n": n, "side": int(chance.random() < 0.3),
                       "t": 10_000 + n * 1000 // size - chance.randrange(200)})
    return [result[at:at + size] for at in range(0, len(result), size)]


def rows(place):
    return collections.Counter(repr(json.loads(line)) for line in jobs.lines_out(place))


def firsts(records, order):
    given, kept = {}, []
    for e in sorted(records, key=lambda e: e["t"]) if order == "time" else records:
        if e["k"] not in given or e["t"] > given[e["k"]] + 3000:
            given[e["k"]] = e["t"]
            kept.append(e["n"])
    return collections.Counter(map(repr, kept))


def pairs(records, kind, within):
    keys, found = collections.defaultdict(lambda: ([], [])), []
    for e in records:
        keys[e["k"]][e["side"]].append(e)
    for left, right in keys.values():
        met = [[a["n"], b["n"]] for a in left for b in right if abs(a["t"] - b["t"]) <= within]
        found += met
        if kind != "join":
            found += [[a["n"], -1] for a in left if all(a["n"] != n for n, _ in met)]
        if kind == "full_outer_join":
            found += [[-1, b["n"]] for b in right if all(b["n"] != n for _, n in met)]
    return collections.Counter(map(repr, found))


def states(job):
    lines = map(json.loads, job.ask("state", "s", "--export", "-").exits(0).out.splitlines())
    return {line["key"]: line["value"] for line in lines if "value" in line}


def feed(job, pieces, kill_after=()):
    job.start()
    for n, piece in enumerate(pieces):
        job.feed(piece)
        if n in kill_after:
            job.running.kill()
            job.start()
    job.stop()


@pytest.mark.parametrize("order", ["arrival", "time"])
def test_duplicates_are_found_over_kills(place, order):
    job, pieces = Job(place, DUPLICATES.format(order)), batches(12)
    feed(job, pieces[:-1], kill_after=(3, 8))
    check(1000 < len(states(job)) < 1300, "{} keys are kept, not those of 3 s", len(states(job)))
    job.once(pieces[-1])
    check_equal(rows(place), firsts(sum(pieces, []), order), "the rows")
    job.check()


@pytest.mark.parametrize("kind", ["join", "left_outer_join", "full_outer_join"])
def test_joins_find_their_pairs_over_kills(place, kind):
    job, pieces = Job(place, JOIN.format(kind, 3000)), batches(12)
    feed(job, pieces[:-1], kill_after=(3, 8))
    job.once(pieces[-1])
    check_equal(rows(place), pairs(sum(pieces, []), kind, 3000), "the rows")
    check_equal(states(job), {}, "the state after the end")


@pytest.mark.parametrize("kind", ["join", "left_outer_join"])
def test_a_longer_within_applies_to_what_is_kept(place, kind):
    job, pieces = Job(place, JOIN.format(kind, 3000)), batches(8)
    feed(job, pieces[:2])
    job.save(JOIN.format(kind, 4500))
    feed(job, pieces[2:-1])
    job.once(pieces[-1])
    check_equal(rows(place), pairs(sum(pieces, []), kind, 4500), "the rows")


def test_until_time_takes_over_what_within_has_kept(place):
    job, (first,) = Job(place, JOIN.format("join", 3000)), batches(1)
    lefts = [{**e, "side": 0, "k": e["n"]} for e in first]
    feed(job, [lefts])
    job.save(JOIN.format("join", 3000).replace(
        'within = "3000ms"', "until_time = function(e) return e.t + 3000 end"))
    rights = [{**e, "side": 1, "t": 12_000, "n": 1000 + e["n"]} for e in lefts]
    feed(job, [rights[:1], rights[1:]])
    check_equal(rows(place), pairs(lefts + rights, "join", 3000), "the rows")


@pytest.mark.gate("left_outer_join")
@pytest.mark.parametrize("kind", ["duplicates", "join", "left_outer_join"])
def test_an_export_moves_the_state(place, kind):
    body = DUPLICATES.format("arrival") if kind == "duplicates" else JOIN.format(kind, 3000)
    job, pieces = Job(place, body), batches(9)
    feed(job, pieces[:5])
    before = states(job)
    job.ask("state", "--export", "all.jsonl").exits(0)
    for path in (place / "in").iterdir():
        path.unlink()
    moved = Job(place, body.replace('"out"', '"out2"'), name="moved")
    place.run("run", "--once", "job.lua").exits(0)
    moved.ask("state", "--import", "all.jsonl").exits(0)
    check_equal(states(moved), before, "the state")
    moved.once(sum(pieces[5:], []))
    came = rows(place) + collections.Counter(
        repr(json.loads(line)) for path in (place / "out2").glob("part*") for line in path.open())
    records = sum(pieces, [])
    wanted = firsts(records, "arrival") if kind == "duplicates" else pairs(records, kind, 3000)
    check_equal(came, wanted, "the rows of both jobs")


def test_a_deleted_key_counts_as_new(place):
    job, (first,) = Job(place, DUPLICATES.format("arrival")).start(), batches(1)
    job.feed(first)
    a, b = first[-1], first[-2]
    job.ask("state", "s", a["k"]).exits(0)
    job.ask("state", "s", a["k"], "--delete").exits(0).says("1 key deleted")
    job.ask("state", "s", a["k"]).exits(1)
    job.feed([{**a, "n": 1001}, {**b, "n": 1002}, {**a, "n": 1003}])
    job.stop()
    check_equal(rows(place) - firsts(first, "arrival"), {"1001": 1}, "the later rows")


@pytest.mark.parametrize("gap", [0, 5000])
def test_the_end_of_input_waits_for_the_last_key(place, gap):
    """After a gap all keys are behind the watermark; else those ahead of it decide."""
    job, pieces = Job(place, JOIN.format("join", 9000)), batches(3)
    other = {"k": "of no side", "side": 2, "t": 13_000 + gap}
    feed(job, pieces + [[other]])
    job.once([other])
    earliest = {}
    for e in sum(pieces, []):
        earliest[e["k"]] = min(e["t"], earliest.get(e["k"], e["t"]))
    said = job.ask("state", "--export", "-").exits(0).out.splitlines()[1]
    check_equal(json.loads(said)["watermark"], max(earliest.values()) + 9001, "the watermark")
