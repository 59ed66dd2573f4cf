"""Joins of v2 against SQLite. A seed is one job with random joins, whose rows are compared after
each batch. Between batches, the job may be killed, and gets another number of workers.

Each stream has rows with the fields p, q and x; p and q may be null. In SQL, it also has its key
in id, and the end of its window or 0 in w. The source "b" lags behind "a".
"""
import collections
import itertools
import json
import random
import sqlite3

import pytest

import oracle
import stepping
from harness import check, check_equal

BATCHES = 10
PRELUDE = """local mill = require "tidemill.v2"
local job = mill.job("job", { on_error = "fail" })
local function streams_of(name)
   local all = job:file_stream(name, { format = "json" })
      :event_time("t", { unit = "ms", max_delay = "0s", idle = "never" })
   local events = all:filter(e -> e.x):key_by("id")
   local function row(x, id) return { p = id % 4, q = x % 3 > 0 and x % 3 or nil, x = x } end
   return {
      current = all:map_to_pair(function(e) return e.id, e.x and e or mill.null end):latest(),
      totals = events:running():sum("x"):map_values(row),
      final = events:tumbling("1s"):sum("x"):map_values(row),
      updated = events:tumbling("1s", { emit = "update" }):sum("x"):map_values(row),
   }
end
local a, b = streams_of "a", streams_of "b"
local function brief(row) return { row.x or -1, row.m and row.m.x or -1 } end
"""
SUMS = """SELECT id, id % 4 AS p, nullif(sum(x) % 3, 0) AS q, sum(x) AS x, {0} AS w
    FROM SOURCE WHERE x NOT NULL GROUP BY id, w"""
WINDOWS = SUMS.format("t / 1000 * 1000 + 1000")
STREAMS = {
    "current": """SELECT id, p, q, x, 0 AS w FROM SOURCE
        WHERE t IN (SELECT max(t) FROM SOURCE GROUP BY id) AND x NOT NULL""",
    "totals": SUMS.format(0),
    "final": WINDOWS + " HAVING w <= (SELECT max(t) FROM SOURCE)",
    "updated": WINDOWS,
}
KEYS = [  # `on`, in Lua and in SQL; the key of the right side, likewise
    ("nil", "l.id", "", "r.id"),
    ('"q"', "l.q", "", "r.id"),
    ("|v, k| -> v.p and (v.p + k) % 5", "(l.p + l.id) % 5", ":key_by(|_, v| -> v.x % 4)", "r.x % 4"),
    ('{ "p", "q" }', "json_array(l.p, l.q)", ":key_by(|k, v| -> { k % 4, v.x % 3 })",
     "json_array(r.id % 4, r.x % 3)"),
]
JOINS = {"join": "", "left_outer_join": "LEFT", "right_outer_join": "RIGHT", "full_outer_join": "FULL"}
FILTERS = {"where_in": "", "where_not_in": "NOT"}
KEPT_SIDES = {"left_outer_join": [0], "right_outer_join": [1], "full_outer_join": [0, 1],
              "where_not_in": [0]}
SIDES = [[("current", "current"), ("current", "totals"), ("totals", "current"), ("totals", "totals")],
         [("final", "final")], [("final", "updated"), ("updated", "final"), ("updated", "updated")]]


class Join:
    def __init__(self, name, method, sides, chance):
        on, left_key, key_by, right_key = chance.choice(KEYS)
        sources = chance.choice(["ab", "ab", "ba", "ba", "aa"])
        left, right = (STREAMS[side].replace("SOURCE", source) for side, source in zip(sides, sources))
        matches = f"{left_key} = {right_key} AND l.w = r.w"
        if method in FILTERS:
            options = on
            self.sql = f"""SELECT l.id, l.x, -1, w FROM ({left}) l
                WHERE {FILTERS[method]} EXISTS (SELECT 1 FROM ({right}) r WHERE {matches})"""
        else:
            options = f'{{ on = {on}, as = "m" }}'
            lone_key = right_key if on == "nil" else f"json_array('m', {right_key})"
            self.sql = f"""SELECT coalesce(l.id, {lone_key}), coalesce(l.x, -1), coalesce(r.x, -1),
                coalesce(l.w, r.w) AS w FROM ({left}) l {JOINS[method]} JOIN ({right}) r ON {matches}"""
        keeps_updates = any(sides[i] == "updated" for i in KEPT_SIDES.get(method, []))
        is_final = "final" in sides and ("updated" not in sides or sources == "aa" and not keeps_updates)
        for source in sources if is_final else "":
            self.sql = f"SELECT * FROM ({self.sql}) WHERE w <= (SELECT max(t) FROM {source})"
        self.name = name
        self.lua = (f"{sources[0]}.{sides[0]}:{method}({sources[1]}.{sides[1]}{key_by}, {options})"
                    f':named("{name}"):map_values(brief){"" if is_final else ":changes()"}'
                    f':to_files("{name}")\n')

    def read(self, place):
        counts = collections.Counter()
        for row in map(json.loads, oracle.part_bytes(place / self.name).splitlines()):
            row = dict(zip(("key", "new", "window"), row)) if isinstance(row, list) else row
            key = row["key"]
            key = json.dumps(key, separators=(",", ":")) if isinstance(key, list) else key
            for version, sign in ("old", -1), ("new", 1):
                if version in row:
                    counts[key, *row[version], row.get("window", {}).get("end_ms", 0)] += sign
        return {row: n for row, n in counts.items() if n}


def feed(place, db, source, count, chance):
    """A record without x deletes its row. A null is written, or its field is left out."""
    time = db.execute(f"SELECT coalesce(max(t), 1) FROM {source}").fetchone()[0]
    for _ in range(count):
        time += 2 * chance.randint(1, 150)
        record = {"id": chance.randrange(7), "t": time, "p": chance.choice([None, 0, 1, 2, 3]),
                  "q": chance.choice([None, 0, 1, 2]), "x": chance.choice([None, *range(4)])}
        db.execute(f"INSERT INTO {source} VALUES (:id, :t, :p, :q, :x)", record)
        written = {name: v for name, v in record.items() if v is not None or chance.random() < 0.5}
        place.append(f"{source}/feed.json", json.dumps(written) + "\n")


@pytest.mark.part("model")
@pytest.mark.seeds(gate=2, full=8, slow=200)
def test_joins_of_rows_equal_sql(place, seed):
    chance, db = random.Random(seed), sqlite3.connect(":memory:")
    joins = [Join(f"j{n}", method, chance.choice(sides), chance)
             for n, (method, sides) in enumerate(itertools.product(JOINS | FILTERS, SIDES + SIDES[:1]))]
    place.write("job.lua", PRELUDE + "".join(join.lua for join in joins) + "return job\n")
    for source in "ab":
        db.execute(f"CREATE TABLE {source} (id, t, p, q, x)")
        place.write(f"{source}/feed.json", "")
    job = None
    for batch in range(BATCHES):
        job = job or stepping.start(place, "--data", "data", "--option",
                                    f"workers={chance.randint(1, 3)}", "job.lua")
        feed(place, db, "a", chance.choice([1, 5, 20]), chance)
        feed(place, db, "b", chance.choice([0, 0, 3, 20]), chance)
        answer = job.advance()
        check(not answer["late"] and not answer["failed"], "{}\n{}", answer, job.err())
        check("the left stream has" not in job.err(), "a false alarm: {}", job.err())
        for join in joins:
            check_equal(join.read(place), dict(collections.Counter(db.execute(join.sql))),
                        f"batch {batch} of {join.lua}")
        if chance.random() < 0.3 or batch == BATCHES - 1:
            job.kill()
            job = None
