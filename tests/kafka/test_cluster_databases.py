"""A cluster writes each row to a database once, and those of a key in their order."""
import contextlib
import json
import random
import re
import shutil
import signal
import sqlite3
import time
import urllib.request

import pytest
import psycopg2

import servers
from delivering import WORDS, Delivering, Taker
from harness import SLOW, check_equal
from relay import Relay
from targets import Postgres, Redis, Sqlite

# A replaced row would hide a repeat, so a trigger keeps what each key has got.
TABLES = """CREATE TABLE log (place serial, k text, n int, more int);
CREATE TABLE totals (k text PRIMARY KEY, value int);
CREATE TABLE history (place serial, k text, value int);
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS
   'BEGIN INSERT INTO history (k, value) VALUES (NEW.k, NEW.value); RETURN NULL; END';
CREATE TRIGGER keep AFTER INSERT OR UPDATE ON totals FOR EACH ROW EXECUTE FUNCTION keep()"""
OUT_OF_ORDER = """SELECT * FROM (SELECT k, value, lag(value) OVER (PARTITION BY k ORDER BY place)
   FROM history) pairs WHERE value <= lag"""


def with_tables(place, server=None):
    db = Postgres(place, server)
    db.sql(TABLES)
    return db


def to_log(db, options=""):
    return f"log():{db.to(options, 'log')}\n"


def to_totals(db):
    return f"totals():{db.to_totals()}\n"


def log_of(db):
    return lambda: db.sql("SELECT k, n FROM log ORDER BY place")


def check_totals(job, db):
    job.check_totals(db.totals)
    check_equal(db.sql(OUT_OF_ORDER), [], "rows that came twice, or late")


def if_there(read):
    def try_it():
        with contextlib.suppress(psycopg2.errors.UndefinedTable, sqlite3.OperationalError):
            return read()
        return []
    return try_it


def mixed(chance):
    return [chance.choice(WORDS) + chance.choice(["", "", " -"]) for _ in range(400)]


@pytest.mark.slow
def test_cluster_to_postgres_is_exact_through_kills_and_a_lost_disk(place):
    db, chance = with_tables(place), random.Random(1)
    job = Delivering(place, to_log(db) + to_totals(db), env={"TIDEMILL_TEST_CHORES_MS": "300"})
    job.start("a")
    for failpoint in "publish_before:kill@3", "publish_after:kill@5":
        dying = job.start("b", TIDEMILL_FAILPOINT=failpoint)
        del job.running["b"]
        job.wait_until(lambda: job.send(mixed(chance)) and not dying.is_running(), "b is killed")
        shutil.rmtree(place / "b")
    job.send(mixed(chance)).check_log(log_of(db))
    check_totals(job, db)
    topic, = job.topics("output-postgres_totals")
    job.wait_until(lambda: len(job.kafka.read(topic)) == 16, "only the last messages are kept")
    job.stop("a")


@pytest.mark.parametrize("moment", ["with_its_locks", "before_its_transaction"])
def test_cluster_to_postgres_fences_an_owner_that_freezes(place, moment):
    db = with_tables(place)
    relay = Relay(db)
    job = Delivering(place, to_totals(db))
    if moment == "with_its_locks":
        job.start("a")
        commit = relay.catch(job.send)
        job.running["a"].signal(signal.SIGSTOP)
        # No time-out of the server ends a session that is within a statement.
        statement = b"COPY log FROM STDIN\0"
        commit.server.sendall(b"Q" + (len(statement) + 4).to_bytes(4, "big") + statement)
    else:
        job.start("a", TIDEMILL_FAILPOINT="publish_before:stop@2")
        job.send().wait_for_freeze("a")
    job.start("b", TIDEMILL_TEST_CHORES_MS="500")  # it deletes messages that a has not read
    check_totals(job.send(), db)
    if moment == "with_its_locks":
        commit.is_over.set()
    job.running["a"].signal(signal.SIGCONT)
    job.wait_for_shares()
    check_totals(job.send(), db)
    job.stop("a")


@pytest.mark.slow
def test_cluster_to_postgres_ends_no_session_that_works(place):
    db = with_tables(place)
    db.sql("""CREATE TABLE gate (); CREATE SEQUENCE attempts;
       CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS
          'BEGIN PERFORM nextval(''attempts'');
          WHILE NOT EXISTS (SELECT FROM gate) LOOP PERFORM pg_sleep(0.1); END LOOP;
          RETURN NEW; END';
       CREATE TRIGGER slow BEFORE INSERT ON log FOR EACH ROW EXECUTE FUNCTION slow()""")
    job = Delivering(place, to_log(db, 'timeout = "10m"'))
    job.send(["x"]).start("a")

    def sessions(condition):
        return db.sql("SELECT pid FROM pg_stat_activity JOIN pg_locks USING (pid) "
                      f"WHERE relation = to_regclass('tidemill_marks') AND {condition}")
    job.wait_until(lambda: sessions("wait_event = 'PgSleep' AND now() - xact_start > '3s'"),
                   "the row takes long")
    backup = place.start("backup", "copy", "--data", "a")
    job.wait_until(lambda: sessions("wait_event_type = 'Lock'"), "two deliver the row")
    db.sql("INSERT INTO gate DEFAULT VALUES")
    backup.wait().exits(0)
    job.check_log(log_of(db))
    check_equal(db.sql("SELECT last_value FROM attempts"), [(1,)], "attempts")


def test_cluster_to_postgres_survives_a_lost_answer(place):
    db = with_tables(place)
    relay = Relay(db)
    job = Delivering(place, to_log(db))
    job.start("a")
    commit = relay.catch(job.send)
    commit.deliver()
    commit.hang_up()
    commit.end()
    job.send().check_log(log_of(db))
    job.wait_until(lambda: job.figure("a", "sent") == 400, "each row is counted once")


def test_cluster_rows_wait_for_a_database_that_is_down_also_when_their_output_is_removed(place):
    with servers.Postgres() as server:
        db = with_tables(place, server)
        job = Delivering(place, to_log(db) + to_totals(db))
        running = job.start("a")
        job.send().check_log(log_of(db))
        job.wait_until(lambda: job.figure("a", "sent") == 400, "all is confirmed")
        server.kill()
        job.send().send()
        running.wait_for_text("its rows wait in the topic")
        job.wait_until(lambda: job.figure("a", "rows") == 800, "stats counts the backlog")
        job.wait_until(lambda: job.figure("a", "up") == 0, "both outputs are down")
        job.wait_until(lambda: b"400 rows wait" in job.command("a", "errors").out, "it is a trouble")
        job.write(more=to_totals(db))
        job.command("a", "reload").exits(0)
        job.stop("a").says("rows may be left in the topic")
        server.start()
        job.start("b")
        job.check_log(log_of(db))
        check_totals(job, db)


@pytest.mark.slow
def test_cluster_instances_create_one_table_and_refuse_only_wrong_rows(place):
    db = Postgres(place)
    job = Delivering(place, to_log(db, 'create = true, key = { "k", "n" }'))
    rows = if_there(lambda: db.sql("SELECT k, n FROM log ORDER BY n"))
    job.start("a")
    job.start("b")
    job.wait_for_shares()
    job.send().check_log(rows)
    job.send([f"{word} 7" for word in WORDS]).check_log(rows)
    job.send(["odd many"])
    del job.counts["odd"]
    job.send().check_log(rows)
    job.wait_until(lambda: db.refused() == [{"k": "odd", "n": 1, "more": "many"}], "it is kept")
    check_equal(db.sql("SELECT sum(more) FROM log"), [(1400,)], "the new column")
    check_equal(db.sql("SELECT count(*) FROM tidemill_marks"), [(16,)], "marks")


@pytest.mark.slow
def test_cluster_reload_tries_a_database_and_corrects_the_options_of_rows_that_wait(place):
    db = with_tables(place)
    db.sql("ALTER TABLE log DROP more")
    job = Delivering(place, to_log(db))
    job.send(["a 1"]).send().start("a").wait_for_text("the table lacks a column")
    job.write(more=to_log(db, 'key = "k"'))
    job.command("a", "reload").exits(1, 2, 3).says("needs a primary key")
    job.write(more=to_log(db, "create = true") + to_totals(db))
    job.command("a", "reload").exits(0)
    job.send(["a"]).send().check_log(log_of(db))
    check_totals(job, db)


@pytest.mark.slow
def test_cluster_heals_a_restored_database_or_says_that_it_cannot(place):
    db = with_tables(place)
    job = Delivering(place, to_log(db))
    restore = ("DELETE FROM log WHERE n > 1; DELETE FROM tidemill_marks;"
               "INSERT INTO tidemill_marks SELECT * FROM saved")
    running = job.start("a", TIDEMILL_TEST_CHORES_MS="3600000")
    job.send().check_log(log_of(db))
    db.sql("CREATE TABLE saved AS SELECT * FROM tidemill_marks")
    job.send().check_log(log_of(db))
    db.sql(restore)
    job.send().check_log(log_of(db))
    running.wait_for_text("has lost rows that it had confirmed")
    job.stop("a")

    running = job.start("a", TIDEMILL_TEST_CHORES_MS="200")
    job.send(["last"]).check_log(log_of(db))
    topic, = job.topics("output")
    job.wait_until(lambda: len(job.kafka.read(topic)) == 1, "the topic is trimmed")
    db.sql(restore + "; DELETE FROM log")
    running.wait_for_text("restored from a backup.*--publish-again postgres:log")
    job.stop("a")
    job.start("a", "--publish-again", "postgres:log")
    job.wait_until(lambda: log_of(db)() == [("last", 1)], "what the topic has is sent")


@pytest.mark.slow
def test_cluster_notices_that_the_topic_of_an_output_was_deleted(place):
    db = with_tables(place)
    job = Delivering(place, to_totals(db))
    job.start("a")
    check_totals(job.send(), db)
    job.stop("a")
    topic, = job.topics("output")
    job.kafka.delete_topic(topic)
    job.send().start("a").wait().exits(3).says("was deleted", "--publish-again postgres:totals")
    job.kafka.create_topic(topic, 16)
    job.kafka.send(topic, [{"value": "other", "partition": n % 16} for n in range(160)])
    job.start("a").wait_for_text("has rows that its topic never had")
    job.start("b", "--publish-again", "postgres:totals")
    check_totals(job, db)


@pytest.mark.slow
def test_cluster_takes_the_table_of_another_only_with_adopt(place):
    db = Postgres(place)
    job = Delivering(place, to_totals(db))
    job.start("a")
    job.send().check_totals(if_there(db.totals))
    job.stop("a")
    before = db.totals()
    job.write(cluster=f'id = "{job.name}-2"')
    job.send().start("b").wait_for_text("belongs to another cluster.*--adopt postgres:totals")
    job.stop("b")
    check_equal(db.totals(), before, "the table")
    job.start("b", "--adopt", "postgres:totals")
    job.check_totals(db.totals)
    job.write(is_cluster="nil")
    job.start("c").wait().exits(3).says("--adopt postgres:totals")


@pytest.mark.parametrize("kind", [Redis] + SLOW * [Sqlite])
def test_cluster_to_another_database_fences_an_owner_that_freezes(place, kind):
    db, chance = kind(place), random.Random(2)
    first = to_log(db, "create = true" if kind is Sqlite else "")
    job = Delivering(place, first)

    def rows():
        if kind is Sqlite:
            return db.sql("SELECT k, n FROM log ORDER BY rowid")
        return [(row["k"], row["n"]) for row in map(json.loads, db.client.lrange("log", 0, -1))]
    job.start("a", TIDEMILL_FAILPOINT="publish_before:stop@1")
    job.send().wait_for_freeze("a")
    job.start("b")
    job.send().check_log(if_there(rows))
    job.running["a"].signal(signal.SIGCONT)
    job.wait_for_shares()
    job.write(more=first + to_totals(db))
    job.command("b", "reload").exits(0)
    job.send().send(mixed(chance)).check_totals(if_there(db.totals))
    job.check_log(rows)


@pytest.mark.slow
def test_cluster_instance_that_has_missed_a_reload_leaves_the_new_rows_alone(place):
    db = with_tables(place)
    columns = 'columns = { k = "string", n = "integer", %s }'
    job = Delivering(place, to_log(db, columns % ""))
    job.start("a")
    job.send().check_log(log_of(db))
    job.running["a"].signal(signal.SIGSTOP)
    job.start("b", TIDEMILL_FAILPOINT="publish_before:eio@1+").wait_for_text("has 16 of 16")
    job.write(more=to_log(db, columns % 'more = "integer"'))
    job.command("b", "reload").exits(0)
    job.send([f"{word} 1" for word in WORDS]).running["b"].wait_for_text("its rows wait")
    job.stop("b")
    job.running["a"].signal(signal.SIGCONT)
    job.check_log(log_of(db))
    check_equal(db.sql("SELECT sum(more) FROM log"), [(200,)], "the new column")


@pytest.mark.slow
def test_cluster_shard_that_takes_no_row_shows_in_monitoring_and_stops_no_other(place):
    db = with_tables(place)
    db.sql("""CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no''; END';
       CREATE TRIGGER fail BEFORE INSERT ON totals FOR EACH ROW WHEN (NEW.k = 'bad')
       EXECUTE FUNCTION fail()""")
    job = Delivering(place, to_totals(db))
    running = job.send(["bad"]).start("a", "--http", 0)
    del job.totals["bad"]
    running.wait_for_text("no row is accepted")
    job.send(["w1", "w2"]).check_totals(db.totals)
    url = re.search(r"http://127.0.0.1:\d+/", running.err())[0] + "metrics"
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    job.wait_until(lambda: re.search(rb"output_backlog_rows\{.*\} 1\n", opener.open(url).read()),
                   "a metric counts the row")
    job.wait_until(lambda: b"1 row waits" in job.command("a", "why").out, "why says so")
    check_totals(job.send(), db)
    check_equal(db.refused(), [["bad", 1]], "refused rows")
    running.wait_for_text("works again")


@pytest.mark.slow
def test_cluster_outputs_are_exact_through_random_faults(place):
    with servers.Postgres() as server:
        db, chance = with_tables(place, server), random.Random(3)
        job = Delivering(place, to_log(db) + to_totals(db) + 'log():to_files("out")',
                         env={"TIDEMILL_TEST_CHORES_MS": "1000"})

        def feed(rounds):
            for _ in range(rounds):
                job.send(mixed(chance) * 10)
                time.sleep(chance.random() / 2)
        for data in "abc":
            job.start(data)
        for fault in ["kill", "freeze", "database", "disk"] * 2:
            job.wait_for_shares()
            feed(8)
            data = chance.choice("abc")
            if fault == "database":
                server.kill()
                feed(10)
                server.start()
            elif fault == "freeze":
                job.running[data].signal(signal.SIGSTOP)
                feed(40)
                job.running[data].signal(signal.SIGCONT)
            else:
                job.kill(data)
                if fault == "disk":
                    shutil.rmtree(place / data)
                job.start(data)
        check_totals(job, db)
        job.check_log(log_of(db))
        job.check_log(Taker(place / "out"))
