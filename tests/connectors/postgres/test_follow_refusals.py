"""What cannot be followed is refused, with SQL that works. The application's writes never fail."""
import re

import pytest

import servers
from followed import Database, Follower, Logical, mirror
from harness import Skip, check_equal

SQL = r"[Rr]un[^:]*: ([A-Z].*?;)"
KEYED = "CREATE TABLE t (id int PRIMARY KEY)"

MENDED = {
    "no key": "CREATE TABLE t (id int)",
    "a deferrable key": "CREATE TABLE t (id int PRIMARY KEY DEFERRABLE)",
    "no identity": f"{KEYED}; ALTER TABLE t REPLICA IDENTITY NOTHING",
    "a partition without an identity": f"""{KEYED} PARTITION BY LIST (id);
        CREATE TABLE p PARTITION OF t DEFAULT; ALTER TABLE p REPLICA IDENTITY NOTHING""",
    "no log": "CREATE UNLOGGED TABLE t (id int PRIMARY KEY)",
    "a virtual column in its identity": """CREATE TABLE t (id int PRIMARY KEY,
        n int GENERATED ALWAYS AS (NULL) VIRTUAL); ALTER TABLE t REPLICA IDENTITY FULL""",
}


@pytest.mark.parametrize("name", MENDED)
def test_the_sql_of_the_message_mends_a_table_with(place, name):
    db = Database()
    if "VIRTUAL" in MENDED[name] and db.version() < 18:
        raise Skip("this server has no virtual columns")
    db.run(f"{MENDED[name]}; INSERT INTO t VALUES (2), (1)")
    job = Follower(place, db, mirror("t"))
    message = place.run("run", "job.lua").exits(1).err
    db.run("UPDATE t SET id = id + 10")
    check_equal(db.run("TABLE pg_publication"), [], "the publications")
    db.run(re.search(SQL, message)[1])
    job.run().exits(0)
    db.run("UPDATE t SET id = id + 10")
    job.run().exits(0)
    job.agrees("t")


def test_missing_rights_are_named_one_by_one(place):
    db = Database("""CREATE SCHEMA "My shop"; CREATE TABLE "My shop"."it's" (id int PRIMARY KEY);
        INSERT INTO "My shop"."it's" VALUES (1); CREATE USER "Reader" PASSWORD 'tide';
        ALTER TABLE "My shop"."it's" ENABLE ROW LEVEL SECURITY""")
    job = Follower(place, db, """db:table("My shop.it's"):changes():to_files("t")""",
                   login=f'url = "{db.url("Reader")}", password = mill.secret("WORD")')
    job.run(env={"WORD": "wrong"}).exits(1).says("password")
    for word in ("REPLICATION", "USAGE", "BYPASSRLS", "GRANT SELECT", "CREATE PUBLICATION"):
        db.run(re.search(SQL, job.run(env={"WORD": "tide"}).exits(1).says(word).err)[1])
    job.run(env={"WORD": "tide"}).exits(0)
    job.agrees("t", """TABLE "My shop"."it's" """)


@pytest.mark.gate
def test_what_no_sql_mends_is_explained(place):
    db = Database(f"""{KEYED} PARTITION BY LIST (id); CREATE TABLE p PARTITION OF t DEFAULT;
        CREATE VIEW v AS TABLE t; CREATE TABLE loose (id int) PARTITION BY LIST (id);
        CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child () INHERITS (parent)""")
    for body, message in ((mirror("T"), 'no table "T"'), (mirror("v"), "v is not a table"),
                          (mirror("loose"), "partitions and no primary key"),
                          (mirror("parent"), "child inherits"), (mirror("t", "p"), "p twice"),
                          ('db:table("t", { columns = { "x" } }):print()', 'no column "x"')):
        Follower(place, db, body).run("--fresh").exits(1).says(message)
    check_equal(db.run("TABLE pg_publication"), [], "the publications")


def test_a_server_without_logical_wal(place):
    with servers.Postgres() as server:
        job = Follower(place, Database(KEYED, server), mirror("t"))
        job.run().exits(1).says("ALTER SYSTEM SET wal_level = logical;")


def test_a_second_job_leaves_the_slot_and_the_publication_alone(place):
    db = Database(f"{KEYED}; INSERT INTO t VALUES (1); CREATE TABLE u (id int PRIMARY KEY)")
    job = Follower(place, db, mirror("t")).start()
    job.agrees("t")
    place.run("run", "--once", "--data", "second", job.save(mirror("u"), "second.lua")) \
        .exits(1).says("another connection uses the slot")
    db.run("INSERT INTO t VALUES (2)")
    job.agrees("t")
    job.check_no_reread()


def test_the_job_is_no_synchronous_standby_and_says_when_it_waits_for_one(place):
    with Logical("synchronous_commit=local") as server:
        db = Database(KEYED, server)
        job = Follower(place, db, mirror("t")).start()
        job.running.wait_for_text("has read t")

        def set_up(setting):
            db.run(f"ALTER SYSTEM SET {setting}")
            db.run("SELECT pg_reload_conf()")

        if db.version() >= 17:
            db.run("SELECT pg_create_physical_replication_slot('away')")
            set_up("synchronized_standby_slots = 'away'")
            job.running.wait_for_text("a standby that is not connected")
        set_up("synchronous_standby_names = 'ANY 1 (*)'")
        job.running.wait_for_text("treat this job as a synchronous standby")
