"""A server that cannot continue the job's position is noticed, and --reread repairs the rows."""
import contextlib
import shutil
import sqlite3
import subprocess

import pytest

from followed import Database, Follower, Logical, mirror
from harness import DEBUG, check, check_equal, wait_until

TABLE = "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)"


def begin(place, server=None):
    db = Database(TABLE, server)
    job = Follower(place, db, mirror("t"))
    job.run().exits(0)
    db.wait_until_free()
    return db, job


def check_loss(job, why):
    db, before = job.database, job.lines("t")
    db.run("DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (99)")
    for _ in range(2):
        job.run().exits(3).says(why, f"--reread {db.slot}")
    check_equal(job.lines("t"), before, "the rows of a job that has lost changes")
    job.run("--reread", db.slot).exits(0)
    job.agrees("t")
    check_equal([c for c in job.lines("t") if c["key"] == 1][1:], [], "a row that has stayed")


def test_a_dropped_slot_stops_only_the_source_until_a_reload_rereads(place):
    db, job = begin(place)
    db.run("SELECT pg_drop_replication_slot(%s); DELETE FROM t WHERE id = 2", db.slot)
    job.start().running.wait_for_text("the slot was dropped")
    check(b"--reread" in job.ask("why").out, "`why` does not name the way on")
    job.ask("reload", "--reread", db.slot).exits(0)
    job.agrees("t")


def test_a_dropped_publication(place):
    db, job = begin(place)
    db.run(f"DROP PUBLICATION {db.slot}")
    check_loss(job, "the publication was dropped")


@pytest.mark.gate
def test_a_data_directory_from_a_backup(place):
    db, job = begin(place)
    shutil.copytree(place.folder, place / "old", ignore=shutil.ignore_patterns("old"))
    db.run("INSERT INTO t VALUES (4)")
    lsn = db.one("SELECT pg_current_wal_lsn()")
    job.run().exits(0)
    wait_until(lambda: db.of_slot(f"confirmed_flush_lsn >= '{lsn}'"), "it is confirmed")
    for name in (".tidemill", "t"):
        shutil.rmtree(place / name)
        (place / "old" / name).rename(place / name)
    check_loss(job, "the slot is ahead")


def test_a_slot_beyond_its_limit_and_then_another_server(place):
    with Logical("max_slot_wal_keep_size=1MB") as server:
        db, job = begin(place, server)
        job.run().exits(0).says_not("nothing limits")
        for n in (10, 11, 12):
            db.run(f"INSERT INTO t VALUES ({n}); SELECT pg_switch_wal()")
        db.run("CHECKPOINT")
        check_loss(job, "has invalidated the slot")
    job.database = Database(TABLE)
    job.database.slot = db.slot
    job.save(mirror("t"))
    check_loss(job, "another server")


def replace_data(server, is_standby):
    """Start from the copy. It has the slot, as a standby does whose slots are synchronized."""
    server.shut_down()
    shutil.rmtree(server.folder / "data")
    subprocess.run(["cp", "-a", "copy", "data"], cwd=server.folder, check=True)
    if is_standby:
        (server.folder / "data/recovery.signal").touch(0o666)
        shutil.chown(server.folder / "data/recovery.signal", server.folder.stat().st_uid)
    server.start()


@pytest.mark.parametrize("timeline", ("the same timeline", "a new timeline"))
def test_a_server_that_is_put_back_to_a_copy_on(place, timeline):
    with Logical("restore_command=false") as server:
        db, job = begin(place, server)
        server.shut_down()
        subprocess.run(["cp", "-a", "data", "copy"], cwd=server.folder, check=True)
        is_new = timeline == "a new timeline"
        replace_data(server, is_new)
        db.run("INSERT INTO t VALUES (4)")
        check_equal("failed over" in job.run().exits(0).err, is_new, "a failover that lost nothing")
        job.agrees("t")
        if is_new:  # or the next promotion would take the same number
            subprocess.run(["cp", "-a", "data/pg_wal/00000002.history", "copy/pg_wal"],
                           cwd=server.folder, check=True)
        replace_data(server, is_new)
        db.run("CREATE TABLE past_the_job AS SELECT generate_series(1, 50000)")
        check_loss(job, "lacks WAL" if is_new else "other transactions")


OPEN = """db:table("t"):filter(function(_, t) return t.open end):map_values("owner")
   :to_sqlite { file = "a.db", table = "open", key = "id", value = "owner", create = true }
db:table("t"):map_keys("owner"):running():count()
   :to_sqlite { file = "a.db", table = "owners", key = "owner", value = "n", create = true }"""
RIGHT = {"open": "SELECT id, owner FROM t WHERE open",
         "owners": "SELECT owner, count(*) FROM t GROUP BY 1"}


class FollowerV2(Follower):
    edition = "tidemill.v2"


def restore_tickets(place, kind=FollowerV2):
    """The targets have rows from after the backup, and the server has taken those back since."""
    db = Database("CREATE TABLE t (id int PRIMARY KEY, owner text, open bool);"
                  "INSERT INTO t VALUES (1, 'ann', true), (2, 'ann', true), (3, 'ann', true)")
    job = kind(place, db, OPEN)
    job.run().exits(0)
    place.run("backup", "-q", "job", "saved").exits(0)
    db.run("UPDATE t SET owner = 'bob' WHERE id = 1; INSERT INTO t VALUES (4, 'cy', true)")
    lsn = db.one("SELECT pg_current_wal_lsn()")
    job.run().exits(0)
    wait_until(lambda: db.of_slot(f"confirmed_flush_lsn >= '{lsn}' AND NOT active"), "it is confirmed")
    db.run("UPDATE t SET owner = 'ann', open = id < 2; DELETE FROM t WHERE id > 2;"
           "INSERT INTO t VALUES (5, 'di', true)")
    place.run("restore", "saved", "job", "--publish-again").exits(0).says_not("cannot be read again")
    return db, job


def check_tickets(place, db):
    with contextlib.closing(sqlite3.connect(place / "a.db")) as target:
        for table, query in RIGHT.items():
            check_equal(sorted(target.execute(f"SELECT * FROM {table}")), sorted(db.run(query)), table)


@pytest.mark.gate
def test_a_restored_job_goes_on_and_makes_its_tables_right(place):
    db, job = restore_tickets(place)
    job.run().exits(0).says("reads the tables again").says_not("tidemill sync")
    check_tickets(place, db)
    db.wait_until_free()
    db.run("SELECT pg_drop_replication_slot(%s)", db.slot)
    job.run().exits(3).says("the slot was dropped")  # the restore counts once


@pytest.mark.parametrize("failpoint", ["commit_after_write:kill@1", "commit_after_write:kill@2",
                                       "sync_after_commit:kill@1", "sync_after_delete:kill@1"])
def test_a_restored_job_goes_on_after_a_kill(place, failpoint):
    db, job = restore_tickets(place)
    job.run(program=DEBUG, env={"TIDEMILL_FAILPOINT": failpoint}, may_die=True).exits(-9)
    job.run().exits(0)
    check_tickets(place, db)


def test_a_restored_job_of_the_first_edition_goes_on_and_names_the_command(place):
    db, job = restore_tickets(place, Follower)
    job.run().exits(0).says("tidemill sync job sqlite:open")
    place.run("sync", "job", "--delete").exits(0)
    check_tickets(place, db)


def test_a_restored_job_does_not_take_another_server_for_its_own(place):
    db, job = restore_tickets(place)
    with Logical() as server:
        job.database = Database("CREATE TABLE t (id int PRIMARY KEY, owner text, open bool)", server)
        job.database.slot = db.slot
        job.save(OPEN)
        job.run().exits(3).says("another server")


def test_a_fresh_start_deletes_the_rows_that_the_server_no_longer_has(place):
    db, job = restore_tickets(place)
    job.run("--fresh", "--discard").exits(0)
    check_tickets(place, db)


def test_a_restore_takes_back_the_windows_of_rows_that_are_gone(place):
    db = Database("CREATE TABLE t (id int PRIMARY KEY, shop text, at timestamptz);"
                  "INSERT INTO t VALUES (1, 'a', '2024-05-01 10:00Z')")
    job = FollowerV2(place, db, """db:table("t"):event_time("at"):map_keys("shop")
       :tumbling("1h", { emit = "update" }):count():to_sqlite { file = "a.db", table = "hours",
          key = { "shop", "window_start" }, value = "n", create = true }""")
    job.run("--keep-open").exits(0)
    place.run("backup", "-q", "job", "saved").exits(0)
    db.run("INSERT INTO t VALUES (2, 'b', '2024-05-01 10:30Z')")
    job.run("--keep-open").exits(0)
    db.wait_until_free()
    db.run("DELETE FROM t WHERE id = 2")
    place.run("restore", "saved", "job", "--publish-again").exits(0)
    job.run("--keep-open").exits(0)
    with contextlib.closing(sqlite3.connect(place / "a.db")) as target:
        check_equal(list(target.execute("SELECT shop, n FROM hours")), [("a", 1)], "the rows")
