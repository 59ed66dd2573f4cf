"""join_latest gives each event the row that the server had at the event's time."""
import json
import random

import pytest

from followed import LARGE, Database, Follower
from harness import check, check_equal, wait_until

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


ROWS = """CREATE TABLE t (id int PRIMARY KEY, changed bigint);
    INSERT INTO t SELECT n, 1700000000000 - n FROM generate_series(1, 3000) n"""
SMALL = 'batch = "20ms", batch_bytes = "64KiB"'
TIMED = """local events = job:file_stream("events", { format = "json" }):event_time("t"):key_by("k")
   local rows = db:table("t"):event_time("changed")
   events:tumbling("1s"):count():to_files("counts") rows:changes():to_files("t")
   """
COUNTED = 'events:join_latest(rows):map(|_, v| -> v.right and v.right.id or 0):to_files("out")'


def ask(place, time):
    place.write(f"events/{time}.json", "".join(json.dumps({"t": time, "k": k}) + "\n" for k in (1, 3000)))


@pytest.mark.parametrize("is_added", [False, True])
def test_events_wait_for_a_snapshot_whose_times_are_in_no_order(place, is_added):
    job = Follower(place, Database(ROWS), TIMED + COUNTED * (not is_added), SMALL)
    if is_added:
        ask(place, 1700000001000)
        job.run().exits(0)
        job.save(TIMED + COUNTED)
    ask(place, 1700000005000)
    said = job.run().exits(0).err
    check_equal(sorted(job.lines("out")[-2:]), [1, 3000], f"the rows {said}")
    check(" late" not in said, "the job warns: {}", said)


def test_a_test_gives_the_times_of_commits(place):
    place.write("job.lua", """local job = require("tidemill.v2").job("job")
        local rows = job:postgres { url = "postgres://shop@127.0.0.1/shop" }:table("t"):event_time("t")
        job:file_stream("events", { format = "json" }):named("events"):event_time("t"):key_by("k")
           :join_latest(rows):map(|_, v| -> v.right and v.right.n or 0):to_stdout()
        job:test("an update and a delete", function(t)
           t:input_to("t", { 1, { t = 10, n = 1 } }, { 1, { t = 10, n = 2 }, at = 20 }, { 1, at = 30 })
           t:input_to("events", { k = 1, t = 19 }, { k = 1, t = 20 }, { k = 1, t = 30 })
           t:input_to("t", { 2, { t = 99 } })
           t:input_to("events", { k = 3, t = 99 })
           t:advance()
           t:expect { 1, 2, 0, 0 }
        end)
        return job""")
    place.run("test", "job.lua").exits(0)
