"""join_latest of tables against SQLite. A seed is one job with many joins, which runs in the ways of the
law of event time: as one batch, in small batches out of order with a kill, and in several runs.

A change has `rows`, a list of versions: {k, g, x}, or only {k} for a delete. `n` numbers all versions.
If a version keeps its row's g, it has `keeps`, and its event of Debezium has a placeholder there.
"""
import json
import random
import sqlite3

import pytest

import running

PRELUDE = """local mill = require "tidemill.v2"
local job = mill.job("model")
local function source(name)
   return job:file_stream(name, { format = "json", max_records_per_batch = SIZE })
      :event_time("t", { unit = "ms", max_delay = "DELAYms", idle = "forever" })
end
local events, changes = source("events"):key_by("k"), source("changes")
local rows = changes:flat_map(c -> c.rows)
local pairs = rows:map_to_pair(function(r) return r.k, r.x and r or mill.null end)
local function sent(r) return r.keeps and mill.with(r, { g = "__debezium_unavailable_value" }) or r end
local tables = {
   latest = pairs:latest(),
   expiring = pairs:latest { ttl = "12ms" },
   debezium = rows:map(r -> r.x and { op = "u", after = sent(r) } or { op = "d", before = { k = r.k } })
      :debezium { key = "k" },
}
local all
local function join(name, right)
   local found = events:join_latest(right):map(|_, v| -> { name, v.left.id, v.right and v.right.n or 0 })
   all = all and all:union(found) or found
end
"""
# The version of each row at the time of the event e.
CURRENT = """SELECT * FROM versions v WHERE x NOT NULL AND e.t - t <= {} AND n =
    (SELECT max(n) FROM versions WHERE k = v.k AND t <= e.t)"""
TTLS = {"latest": 10 ** 6, "expiring": 12, "debezium": 10 ** 6}
# What follows the table T, and when a row then has the event's key.
STEPS = {
    "T": "k = e.k",
    "T:filter(|_, r| -> r.x > 1):map_values(r -> { n = r.n })": "k = e.k AND x > 1",
    'T:map_values(r -> r.x ~= 3 and r or error("bad"))': "k = e.k AND x != 3",
    'T:map_keys("g")': "g = e.k",
    'T:values():filter(r -> r.x > 0):key_by("g")': "g = e.k AND x > 0",
    "T:flat_map_to_pair(function(_, r, emit) emit(r.g, r) emit(r.x, r) end)": "e.k IN (g, x)",
    "T:latest():filter(|_, r| -> r.x < 2)": "k = e.k AND x < 2",
}
UNION = "tables.latest:filter(|_, r| -> r.x < 2):union(tables.debezium:filter(|_, r| -> r.x > 2))"


def make_input(r):
    events, changes, n, time, last_g = [], [], 0, 1000, {}
    for number in range(r.randint(30, 90)):
        time += r.choice([0, 0, 1, 1, 2, 5])
        if r.random() < 0.5:
            events.append({"id": number, "t": time, "k": r.randrange(4)})
            continue
        changes.append({"id": number, "t": time, "rows": []})
        for _ in range(r.choice([1, 1, 3])):
            n += 1
            row = {"g": r.randrange(3), "x": r.randrange(5)} if r.random() < 0.75 else {}
            k = r.randrange(4)
            changes[-1]["rows"].append({"k": k, "n": n, "keeps": row.get("g", -1) == last_g.get(k), **row})
            last_g[k] = row.get("g")
    return {"events": events, "changes": changes}


def expected(joins, records):
    db = sqlite3.connect(":memory:")
    db.executescript("CREATE TABLE e (id, t, k); CREATE TABLE versions (n, t, k, g, x)")
    db.executemany("INSERT INTO e VALUES (:id, :t, :k)", records["events"])
    db.executemany("INSERT INTO versions VALUES (:n, :t, :k, :g, :x)",
                   [{"g": None, "x": None, "t": change["t"], **row}
                    for change in records["changes"] for row in change["rows"]])
    return [[lua, *row] for lua, (ttl, condition) in joins.items() for row in db.execute(
        f"SELECT id, coalesce((SELECT n FROM ({CURRENT.format(ttl)}) WHERE {condition} "
        "ORDER BY t DESC, k DESC), 0) FROM e")]


def lines_of(records):
    return "".join(json.dumps(record) + "\n" for record in records)


def run(folder, way, arrived, r):
    options = ["--option", f"workers={r.randint(1, 3)}"]
    for is_last in [False, False, True] if way == "runs" else [True]:
        for name, records in arrived.items():
            size = len(records) if is_last else r.randint(1, len(records) // 2 + 1)
            (folder / name).mkdir(exist_ok=True)
            with open(folder / name / "1.json", "a", encoding="utf-8") as file:
                file.write(lines_of(records[:size]))
            del records[:size]
        if way == "kill":
            assert running.run_with_kill(folder, options, r.choice(running.FAILPOINTS[:2]), r.randint(1, 9))
        else:
            running.run_once(folder, options + ["--keep-open"] * (not is_last))


@pytest.mark.part("model")
@pytest.mark.seeds(gate=3, full=12, slow=300)
def test_each_event_gets_the_version_of_its_time(tmp_path, seed):
    r, way = random.Random(seed), ("whole", "kill", "runs")[seed % 3]
    records, disorder = make_input(r), r.choice([0, 3, 20])
    joins = {steps.replace("T", f"tables.{table}"): (TTLS[table], condition)
             for steps, condition in STEPS.items() for table in r.sample(list(TTLS), 2)}
    joins[UNION] = (TTLS["latest"], "k = e.k AND x != 2")
    size = 1000 if way == "whole" else r.choice([1, 2, 5, 20])
    (tmp_path / "job.lua").write_text(
        PRELUDE.replace("SIZE", str(size)).replace("DELAY", str(disorder))
        + "".join(f"join([[{lua}]], {lua})\n" for lua in joins) + 'all:to_files("out")\nreturn job\n')
    run(tmp_path, way, {name: running.in_disorder(its, disorder, f"{seed} {name}")
                        for name, its in records.items()}, r)
    running.check_rows(sum(running.published(tmp_path, ""), []), expected(joins, records))
    failures = sum(row.get("x") == 3 for change in records["changes"] for row in change["rows"])
    running.check_letters(tmp_path, dead=2 * failures, late=0)
