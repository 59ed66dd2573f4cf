"""A record's parsed fields and its answer have their values after a lookup, and after the next stage."""
import json
import random
import sqlite3
from contextlib import closing

import pytest

import jobs
import oracle
from harness import check_equal

JOB = """
local function row(e) return { id = e.id, a = e.a, x = e.x, y = e.y and e.y.v, all = e } end
local server = { file = "known.db", query = "SELECT v FROM known WHERE k = ?" }
job:file_stream("in", { format = "json", max_records_per_batch = 7000 })
   :lookup("k", mill.with(server, { as = "x" })):lookup("id", mill.with(server, { as = "y" }))
   :key_by("k"):map_with_state(function(_, e) return row(e) end):to_files("out")
"""
VALUES = [1, -2.5, "plain", 'a"\n', True, [1, {"b": 2}], {"v": "own"}]
KNOWN = {k: VALUES[k % 4] for k in range(0, 9000, 3)}


def row_of(record):
    e = {name: value for name, value in record.items() if name not in ("x", "y")}
    e.update({name: {"v": KNOWN[e[key]]} for name, key in (("x", "k"), ("y", "id")) if e[key] in KNOWN})
    row = {"id": e["id"], "a": e["a"], "x": e.get("x"), "y": KNOWN.get(e["id"]), "all": e}
    return {name: value for name, value in row.items() if value is not None}


@pytest.mark.parametrize("memory", ["64MiB", "1MiB"])
def test_fields_and_answers_keep_their_values(place, memory):
    r = random.Random(memory)
    records = [{"id": i, r.choice("bbbbxy"): r.choice(VALUES + [None]), "k": r.randrange(40),
                "a": r.choice(VALUES)} for i in range(9000)]
    place.write("in/1.json", "".join(json.dumps(e)[:-1] + r.choice(["}\n", " }\n"]) for e in records))
    with closing(sqlite3.connect(place / "known.db")) as db, db:
        db.execute("CREATE TABLE known (k INTEGER PRIMARY KEY, v)")
        db.executemany("INSERT INTO known VALUES (?, ?)", KNOWN.items())
    jobs.script(place, JOB, f'workers = 2, shuffle_memory = "{memory}"')
    jobs.run_once(place).exits(0)
    rows = sorted(map(json.loads, oracle.part_bytes(place / "out").splitlines()), key=lambda row: row["id"])
    check_equal(rows, [row_of(e) for e in records], "the rows")
