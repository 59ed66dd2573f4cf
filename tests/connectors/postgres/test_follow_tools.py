"""job:postgres with reloads, repairs and the other commands."""
import contextlib
import json
import re
import sqlite3

import psycopg2

from followed import Database, Follower, Logical, mirror
from harness import REPOSITORY, check, check_equal, wait_until

TABLES = """CREATE TABLE t (id int PRIMARY KEY, n numeric); INSERT INTO t VALUES (1, 1.50), (2, 2);
    CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (7)"""


def test_the_job_of_the_readme(place):
    db = Database("""CREATE TABLE orders (id int PRIMARY KEY, country text, amount numeric);
        INSERT INTO orders VALUES (1, 'DK', 0.1), (2, 'DK', 0.2), (3, 'SE', 5)""")
    script = re.search(r"```lua sales.lua\n(.*?)```", (REPOSITORY / "README.md").read_text(), re.S)
    check(script[1].count("\n") <= 10, "it has more than ten lines")
    place.write("sales.lua", re.sub(r'postgres://[^"]*', db.url(), script[1]))
    for statement in ("SELECT", "UPDATE orders SET country = 'NO' WHERE id = 3"):
        db.run(statement)
        place.run("run", "--once", "sales.lua", env={"SHOP_PASSWORD": "x"}).exits(0)
        with contextlib.closing(sqlite3.connect(place / "sales.db")) as ours:
            rows = ours.execute("SELECT country, orders, amount FROM sales ORDER BY 1").fetchall()
        check_equal(rows, db.run("SELECT country, count(*), sum(amount)::float8 FROM orders "
                                 "GROUP BY 1 ORDER BY 1"), "the rollup")


def test_tables_come_and_go_by_reloads(place):
    db = Database(TABLES)
    job = Follower(place, db, mirror("t")).start()
    job.agrees("t")
    job.save(mirror("t", "typo"))
    job.ask("reload").exits(1, 2, 3).says('no table "typo"')
    job.reload(mirror("u", "t"))
    db.run("UPDATE t SET n = 5 WHERE id = 2; INSERT INTO u VALUES (8)")
    job.agrees("t")
    job.agrees("u")
    job.reload(mirror("t"), "--drop-state", "u", "--drop-state", "changes")
    wait_until(lambda: db.run("SELECT tablename FROM pg_publication_tables") == [("t",)],
               "the publication has one table", pause_s=0.1)
    check_equal(job.running.err().count("has read t"), 1, "snapshots of the table that stayed")
    job.reload('job:file_stream("in"):print()', "--drop-state", "t", "--drop-state", "changes")
    job.wait_for_batches(3)
    db.wait_until_free()
    db.run(re.search("until you run: (.*)", job.running.err())[1])


def test_a_state_that_is_reset_is_read_again(place):
    db = Database(TABLES)
    job = Follower(place, db, mirror("t"))
    job.run().exits(0)
    job.run("--reset-state", "t").exits(0).says("a state of it is new or was reset")
    job.agrees("t")
    job.start().ask("reload", "--reset-state", "t").exits(0)
    job.running.wait_for_text("has read t")
    job.agrees("t")
    shown = job.ask("state", "t", "1", "--json").exits(0).out
    check_equal(json.loads(shown)["value"], {"id": 1, "n": 1.5}, "the state")


def test_tables_are_streams_at_the_prompt(place):
    db = Database(f"""{TABLES}; CREATE TABLE v (n int); ALTER TABLE v REPLICA IDENTITY FULL;
        INSERT INTO v VALUES (4), (4)""")
    job = Follower(place, db, mirror("v") + '\ndb:table("t"):map_values("n"):named("n")'
                   ':changes():to_files("n")').start()
    job.agrees("v")
    wait_until(lambda: len(job.lines("n")) == 2, "the snapshot")
    end = job.ask("attach", "-e", 'mode "json"\nstate("v"):values()\nstate("n"):sort_by("key")')
    check_equal(end.exits(0).out.split(), [b'{"n":4}', b'{"n":4}', b"[1,1.50]", b"[2,2]"], "rows")


def test_a_reload_that_is_refused_reads_nothing_again(place):
    db = Database(f"{TABLES}; INSERT INTO t SELECT generate_series(3, 9000)")
    body = 'db:table("t"):map_keys(function(id) return %s end):running():count():to_files("n")'
    job = Follower(place, db, body % "1").start()
    wait_until(lambda: [1, 9000] in job.lines("n"), "the snapshot")
    job.save(body % "id > 2000 and 1 or nil")  # the recent records pass
    job.ask("reload", "--reread", "t").exits(1, 2, 3).says("nothing was committed")
    db.run("DELETE FROM t WHERE id = 1")
    wait_until(lambda: job.lines("n")[-1] == [1, 8999], "the job goes on")
    job.stop()
    check_equal((job.running.err() + job.place.run("run", "--once", job.save(body % "1")).err)
                .count("has read t"), 1, "snapshots")


def test_a_diff_and_a_repair_take_the_log(place):
    def doubled(factor):
        return f"""db:table("t"):map_values(function(row) return row.id * {factor} end):to_sqlite {{
            file = "out.db", table = "t", key = "id", value = "n", create = true }}"""

    def has(rows):
        with contextlib.suppress(sqlite3.OperationalError), \
                contextlib.closing(sqlite3.connect(place / "out.db")) as ours:
            return ours.execute("SELECT id, n FROM t ORDER BY 1").fetchall() == rows

    db = Database(TABLES)
    job = Follower(place, db, doubled(1)).start()
    wait_until(lambda: has([(1, 1), (2, 2)]), "the snapshot")
    job.save(doubled(2))
    check(b"2 changed" in job.ask("diff").out, "diff shows no change")
    job.ask("reload", "--since", "batch:1", "--yes").exits(0)
    db.run("INSERT INTO t VALUES (3)")
    wait_until(lambda: has([(1, 2), (2, 4), (3, 6)]), "the rows are repaired")
    job.check_no_reread()


def test_a_snapshot_that_waits_says_why_and_can_be_stopped(place):
    with Logical() as server:
        db = Database(TABLES, server)
        job = Follower(place, db, mirror("t"))
        with contextlib.closing(psycopg2.connect(db.url())) as writer:
            writer.cursor().execute("INSERT INTO t VALUES (3)")
            job.start().running.wait_for_text("waits for the server's open transactions")
            check(b"open transactions" in job.ask("why").out, "`why` does not say it")
            job.stop()
            writer.commit()
        job.run().exits(0)
        job.agrees("t")
