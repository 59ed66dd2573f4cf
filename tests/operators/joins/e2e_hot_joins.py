"""A batch may bring one key of a join more records than fit into a state, if most of them expire in
it. The pairs are those of a search through all records. Each job has three batches."""
import json
import random

import pytest

import jobs
import oracle
from harness import check_equal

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


@pytest.mark.quick("latest")
@pytest.mark.parametrize("name", list(JOINS))
def test_a_hot_key_loses_no_record(place, name):
    join, pairs_of = JOINS[name]
    chance = random.Random(1)
    records = [{"id": i, "t": 100 + i // 2 * 3 - chance.randrange(50),
                "side": "left" if chance.random() < 0.2 else "right"} for i in range(1300)]
    place.write("in/a.json", "".join(json.dumps(r) + "\n" for r in records))
    jobs.script(place, SCRIPT % join)
    jobs.run_once(place).exits(0)
    sides = ([(r["t"], r["id"]) for r in records if r["side"] == s] for s in ("left", "right"))
    rows = [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]
    check_equal(sorted(rows), sorted(pairs_of(*sides)), "pairs")
    check_equal(jobs.letters_of(place), [], "letters")
