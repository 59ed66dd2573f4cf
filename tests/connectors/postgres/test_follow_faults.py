"""Kills of the job and of the server. Each batch must show the database between two commits."""
import contextlib
import os
import random
import shutil
import sqlite3
import subprocess
import time

import pytest

import stepping
from followed import Database, Follower, Logical, mirror
from harness import DEBUG, check, check_equal, wait_until

IS_SLOW = os.environ.get("TIDEMILL_TEST_SLOW") == "yes"

BANK = """
local function balance(name, column)
   return db:table("pgbench_" .. name):map_keys(function() return "all" end):running():sum(column)
end
balance("accounts", "abalance"):join(balance("tellers", "tbalance"))
   :join(balance("branches", "bbalance"))
   :map_values(function(v) return { v.left.left, v.left.right, v.right } end):to_files("sums")
db:table("pgbench_history"):map_keys("aid"):join(db:table("pgbench_accounts"))
   :map_to_pair(function(_, v) return v.left.tid, v.left.delta + v.right.abalance end)
   :running():sum()
   :to_sqlite { file = "bank.db", table = "joined", key = "tid", value = "n", create = true }"""
JOINED = """SELECT tid, sum(delta + abalance) FROM pgbench_history JOIN pgbench_accounts USING (aid)
    GROUP BY 1 ORDER BY 1"""


def test_pgbench_with_kills_restarts_and_a_truncation(place):
    """The slow tier takes two minutes for it. pgbench begins before the snapshot does."""
    kills, seconds = (20, 120) if IS_SLOW else (6, 5)
    with Logical() as server:
        db, pgbench = Database(server=server), str(server.programs / "pgbench")
        subprocess.run([pgbench, "-i", "-q", db.url()], check=True, capture_output=True)
        db.run("ALTER TABLE pgbench_history REPLICA IDENTITY FULL")

        def write():
            return place.start("-n", "-c", 2, "-R", 500, "-T", 3000, db.url(), program=pgbench)

        writer, job = write(), Follower(place, db, BANK, 'batch = "100ms"').start()
        wait_until(lambda: job.lines("sums"), "the snapshot of the balances is committed")
        for kill in range(kills):
            time.sleep(seconds / kills * (0.5 + random.random()))
            if kill in (kills // 3, 2 * kills // 3):
                server.shut_down() if kill == kills // 3 else server.kill()
                writer.kill()
                server.start()
                writer = write()
                job.running.wait_for_text("trying again(.|\n)*: connected")
            if kill == kills // 2:
                db.run("TRUNCATE pgbench_history")
            job.kill()
            job.check_no_reread()
            job.start()
        writer.kill()
        job.kill()
        wait_until(lambda: not db.run("SELECT FROM pg_stat_activity WHERE application_name = "
                                      "'pgbench'"), "pgbench has left")
        job.run().exits(0)
        with contextlib.closing(sqlite3.connect(place / "bank.db")) as ours:
            rows = ours.execute("SELECT tid, n FROM joined ORDER BY 1").fetchall()
        check_equal((len(rows), rows), (10, db.run(JOINED)), "the join")
        sums = [value for _, value in job.lines("sums")]
        check_equal([s for s in sums if len(set(s)) != 1], [], "batches with different sums")
        check_equal(sums[-1][0], db.one("SELECT sum(bbalance) FROM pgbench_branches"), "the sum")
        print(f"# pgbench on PostgreSQL {db.version()}: equal sums in {len(sums)} batches")


COUNTED = """db:table("t"):map_keys(function() return "all" end):running():count():to_files("n")"""
KEYLESS = "CREATE TABLE t (n int, pad text); ALTER TABLE t REPLICA IDENTITY FULL"
FILL = "INSERT INTO t SELECT n % 1000, repeat('x', 500) FROM generate_series(1, 10000) n"
SMALL = {"TIDEMILL_TEST_UNREAD_BYTES": "1500000", "TIDEMILL_TEST_LOG_FILE_BYTES": "1000000"}
FAILPOINTS = ("received_write:kill@6", "received_after_roll:kill@2", "commit_after_write:kill@1",
              "received_after_remove:kill@1")


@pytest.mark.parametrize("failpoint", FAILPOINTS)
def test_a_snapshot_and_large_transactions_count_once_after(place, failpoint):
    """Without a key, a change that came twice would count twice."""
    db = Database(f"{KEYLESS}; {FILL}")
    job = Follower(place, db, COUNTED, 'batch_bytes = "1MiB"')

    def die_and_finish():
        job.run(program=DEBUG, env={**SMALL, "TIDEMILL_FAILPOINT": failpoint},
                may_die=True).exits(-9)
        job.run(program=DEBUG, env=SMALL).exits(0)
        return [n for _, n in job.lines("n")]

    snapshot = die_and_finish()
    check(len(snapshot) > 3 and snapshot[-1] == max(snapshot) == 10000, "{}", snapshot)
    db.run(FILL)
    db.run(FILL)
    check_equal(die_and_finish()[len(snapshot):], [20000, 30000], "the counts")


def test_a_transaction_beyond_received_max_waits_for_a_larger_limit(place):
    db = Database(KEYLESS)
    job = Follower(place, db, COUNTED)
    job.run().exits(0)
    db.run(FILL)
    limits = {**SMALL, "TIDEMILL_TEST_RECEIVED_BYTES": "3000000"}
    job.start(program=DEBUG, env=limits)
    wait_until(lambda: b"received_max" in job.ask("why").out, "`why` names it", pause_s=0.2)
    job.stop()
    job.run(program=DEBUG, env=limits).exits(1).says("received_max")
    shutil.copytree(job.data, place / "copy")
    job.login = f'url = "{db.url()}_gone"'
    job.save('db:table("t"):updates():to_stdout()')
    lost = job.run("--data", "copy", "--reread", db.slot, "--drop-state", "running_count")
    check_equal(lost.exits(1).says("does not exist").out, b"", "rows before the new snapshot")
    job.login = None
    job.save(COUNTED)
    job.run().exits(0)
    check_equal(job.lines("n"), [["all", 10000]], "the counts")


def test_only_a_commit_confirms_but_the_server_can_shut_down_before_it(place):
    with Logical() as server:
        db = Database("CREATE TABLE t (id int PRIMARY KEY)", server)
        job = Follower(place, db, mirror("t"))
        job.run().exits(0)
        stepped = stepping.start(place, "job.lua")
        lsn = db.one("INSERT INTO t VALUES (1) RETURNING pg_current_wal_insert_lsn()")
        for _ in ("received", "answered again"):
            now = db.one("SELECT now()")
            wait_until(lambda: db.run("SELECT 1 FROM pg_stat_replication WHERE write_lsn > %s AND "
                                      "reply_time > %s", lsn, now), "an answer", pause_s=0.1)
        check(db.of_slot(f"confirmed_flush_lsn <= '{lsn}'"), "it was confirmed before a commit")
        server.shut_down()
        server.start()
        stepped.advance()
        wait_until(lambda: db.of_slot(f"confirmed_flush_lsn > '{lsn}'"), "it is confirmed",
                   pause_s=0.1)
        job.agrees("t")


def test_an_idle_table_retains_no_wal(place):
    db = Database("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE busy (n int)")
    job = Follower(place, db, mirror("t"))
    job.run().exits(0).says("ALTER SYSTEM SET max_slot_wal_keep_size")
    for is_once in (True, False):
        db.run("INSERT INTO busy SELECT generate_series(1, 20000)")
        lsn = db.one("SELECT pg_current_wal_lsn()")
        job.run().exits(0) if is_once else job.start()
        wait_until(lambda: db.of_slot(f"confirmed_flush_lsn >= '{lsn}'"), "it is confirmed",
                   pause_s=0.2)
    check(job.figures()["slot_retained_bytes"] > 0, "stats has no size")


@pytest.mark.parametrize("alteration", ("t ALTER n SET NOT NULL", "u ALTER x TYPE bigint"))
def test_a_snapshot_gives_way_to_alter_table(place, alteration):
    """Without batches, it stays in the first table. A rewrite hides the rows of the second."""
    db = Database(f"""{KEYLESS}; {FILL}; CREATE TABLE u (id int PRIMARY KEY, n int, x int);
        INSERT INTO u VALUES (1, 1, 1)""")
    job = Follower(place, db, COUNTED + 'db:table("u", {columns = {"n"}}):changes():to_files("u")')
    stepped = stepping.start(place, "job.lua", program=DEBUG, env=SMALL)
    wait_until(lambda: db.run("SELECT 1 FROM pg_stat_activity WHERE query LIKE 'COPY%' AND "
                              "datname = current_database()"), "the snapshot", pause_s=0.1)
    db.run(f"SET lock_timeout = '20s'; ALTER TABLE {alteration}")

    def has_row():
        stepped.advance()
        return job.lines("u")

    wait_until(has_row, "the row of u comes", pause_s=0.05)
    check_equal(job.lines("n")[-1], ["all", 10000], "the count")
