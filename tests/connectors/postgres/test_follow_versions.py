"""join_latest gives each event the row that the server had at the event's time."""
import json
import random

import pytest

from followed import LARGE, Database, Follower
from harness import check_equal, wait_until

NOW = "floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint"
JOB = """local events = job:file_stream("events", { format = "json" })
      :event_time("t", { idle = "forever" }):key_by("k")
   local rows = db:table("t"):event_time("changed", { max_delay = "1h" })
   for name, right in pairs { by_key = rows, moved = rows:filter(|_, r| -> r.n % 3 > 0):map_keys("g") } do
      events:join_latest(right):named(name)
         :map(|k, v| -> { t = v.left.t, k = k, n = v.right and v.right.n, size = v.right and #v.right.doc })
         :to_files(name)
   end"""
QUERIES = {"by_key": "SELECT id, n, length(doc) FROM t",
           "moved": "SELECT DISTINCT ON (g) g, n, length(doc) FROM t WHERE n % 3 > 0 ORDER BY g, n DESC"}


def change(db, r, n):
    """Each statement leaves at most one new version, whose `n` is the largest."""
    row, g = r.randrange(4), r.randrange(3)
    insert = f"INSERT INTO t VALUES ({row}, {g}, {n}, {LARGE}, {NOW}) ON CONFLICT DO NOTHING"
    db.run(r.choice([
        insert, insert, insert, f"UPDATE t SET g = {g}, n = {n}, changed = {NOW} WHERE id = {row}",
        f"UPDATE t SET g = {g}, n = {n} WHERE id = {row}", f"DELETE FROM t WHERE id = {row}",
        f"DELETE FROM t WHERE id = {row}; {insert}", r.choice(["TRUNCATE t", f"TRUNCATE t; {insert}"])]))


def next_time(db):
    """@return a time after all earlier changes, and before all later ones"""
    first = db.one(f"SELECT {NOW}")
    wait_until(lambda: db.one(f"SELECT {NOW}") > first + 1, "the clock has moved", pause_s=0.001)
    return first + 1


@pytest.mark.seeds(gate=1, full=4, slow=40)
def test_events_get_the_rows_of_their_time(place, seed):
    r, wanted = random.Random(seed), {name: [] for name in QUERIES}
    db = Database("CREATE TABLE t (id int PRIMARY KEY, g int, n int, doc text, changed bigint);"
                  f"INSERT INTO t VALUES (0, 0, 1, {LARGE}, {NOW} - 5000)")
    job = Follower(place, db, JOB)
    place.write("events/1.json", "")
    job.run("--keep-open").exits(0)
    for n in range(2, 42):
        time = next_time(db)
        place.append("events/1.json", "".join(json.dumps({"t": time, "k": k}) + "\n" for k in range(4)))
        for name, query in QUERIES.items():
            rows = {k: {"n": n, "size": size} for k, n, size in db.run(query)}
            wanted[name] += [{"t": time, "k": k, **rows.get(k, {})} for k in range(4)]
        change(db, r, n)
        if r.random() < 0.1:
            job.run("--keep-open", "--option", f"workers={r.randint(1, 3)}").exits(0)
    job.run().exits(0)
    for name, rows in wanted.items():
        check_equal(sorted(job.lines(name), key=lambda row: (row["t"], row["k"])), rows, name)
    check_equal(job.letters(), [], "the dead letters")
