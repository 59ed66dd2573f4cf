"""One key of changing rows has more rows or sessions than stay in memory. After each run, the changes
so far add up to what a loop makes of the current rows."""
import json
import random

import pytest

import oracle
from harness import DEBUG, check, check_equal
from past_jobs import Job

SMALL = {"program": DEBUG, "env": {"TIDEMILL_TEST_SPOOL_BYTES": "300"}}
ROWS = """local rows = events:event_time("t", { unit = "ms", max_delay = "2s" }):key_by("id"):latest()
   :filter("n"):values():key_by(function() return 1 end)
"""
GAP = 5


def current(place):
    """The values that the output of changes() leaves."""
    rows = []
    for line in oracle.part_bytes(place / "out").splitlines():
        change = json.loads(line)
        if change.get("old"):
            rows.remove(change["old"])
        if change.get("new"):
            rows.append(change["new"])
    return rows


def runs(job, count, size, span):
    """Rows come, and earlier ones change, move or go. Yields the current rows, and the watermark."""
    chance, rows = random.Random(2), {}
    for run in range(count):
        changed = [{**rows[i], "t": rows[i]["t"] + chance.choice((0, 3)), "n": chance.choice((None, 7))}
                   for i in chance.sample(sorted(rows), min(len(rows), size // 10))]
        changed += [{"id": run * size + i, "t": run * span + chance.randrange(span + 100), "n": i % 3 + 1}
                    for i in range(size)]
        rows.update((row["id"], row) for row in changed)
        job.once(changed, "--keep-open", **SMALL)
        yield [row for row in rows.values() if row["n"]], max(row["t"] for row in rows.values()) - 2000


def sessions_of(rows):
    sessions = []
    for row in sorted(rows, key=lambda row: row["t"]):
        if not sessions or row["t"] > sessions[-1][-1]["t"] + GAP:
            sessions.append([])
        sessions[-1].append(row)
    return sessions


@pytest.mark.gate
@pytest.mark.parametrize("size", (200, 900), ids=("many", "long"))
def test_sessions_of_one_key(place, size):
    job = Job(place, ROWS + f"""rows:session("{GAP}ms", {{ correct_for = "1h" }})
       :summarize {{ t = mill.min("t"), sum = mill.sum("n"), ns = mill.distinct("n") }}
       :changes():to_files("out")""")
    for rows, watermark in runs(job, 6, size, 1500):
        wanted = [{"t": one[0]["t"], "sum": sum(row["n"] for row in one),
                   "ns": len({row["n"] for row in one})}
                  for one in sessions_of(rows) if one[-1]["t"] + GAP < watermark]
        check_equal(sorted(current(place), key=lambda row: row["t"]), wanted, "sessions")
    check(len(wanted) > 100, "there are only {} sessions", len(wanted))


@pytest.mark.gate
def test_a_join_of_one_key(place):
    job = Job(place, ROWS + """rows:filter(|_, e| -> e.id % 20 == 0):full_outer_join(rows):named("j")
       :map_values(p -> { p.left.id, p.left.n, p.right.id, p.right.n }):changes():to_files("out")""")
    for rows, _ in runs(job, 3, 60, 10):
        check_equal(sorted(current(place)),
                    sorted([a["id"], a["n"], b["id"], b["n"]] for a in rows for b in rows
                           if a["id"] % 20 == 0),
                    "pairs")
    lines = map(json.loads, job.ask("state", "j", "--export", "-").exits(0).out.splitlines())
    check_equal([line["value"]["right"]["count"] for line in lines if "key" in line], [len(rows)],
                "kept rows")
