"""The past of a followed table has the forms of the edition that read it, and that of a release
has no types. So no state of events is built from it in another edition, if the forms matter."""
import re

import pytest

from followed import Follower
from harness import check_equal
from keyed_tables import V2, create_database

UUID = "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"
COUNT = ':updates():running():count():named("n"):updates():to_files("out")'


def moved(place, db, body):
    """A job that has run in the first edition, and whose script is of v2 now."""
    job = Follower(place, db, body)
    job.run().exits(0)
    job.edition = "tidemill.v2"
    job.save(body)
    return job


@pytest.mark.parametrize("columns, value, key, now", [
    ("k money PRIMARY KEY, m int", "2", "", 2),
    ("k char(4), m int, PRIMARY KEY (k)", "a", "", "a"),
    ("k email, m int, id serial PRIMARY KEY", "Ann", ':map_keys("k")', "ann"),
    ("k interval[], m int, id serial PRIMARY KEY", '{"1 mon"}', ':map_keys("k")', ["30 days"]),
], ids=range(4))
def test_a_move_is_refused_if_the_keys_of_events_get_another_form(place, columns, value, key, now):
    db = create_database(f"CREATE TABLE t ({columns}); INSERT INTO t VALUES ('{value}')")
    job = moved(place, db, 'db:table("t")' + key + COUNT)
    job.run().exits(3).says("has another form in this edition", "--reset-state n", "--keep-state n")
    db.run("UPDATE t SET m = 1")
    job.run("--reset-state", "n").exits(0)
    check_equal(job.lines("out")[-1], [now, 1], "the count")


@pytest.mark.parametrize("a, b, value, is_refused", [
    ("date", "timestamp", "2024-05-01", True), ("cidr", "inet", "10.0.0.1", True),
    ("real", "int8", "123456792", True), ("int4", "int8", "7", False), ("text", "text", "Ann", False),
    ("text", "uuid", UUID, True), ("uuid", "uuid", UUID, False), ("date", "date", "2024-05-01", False),
    ("timestamptz", "timestamp", "2024-05-01", True), ("numeric", "float8", "7", True),
])
def test_a_move_is_refused_if_types_meet_in_a_key_of_events(place, a, b, value, is_refused):
    db = create_database("".join(
        f"CREATE TABLE {t} (k {kind}, id serial PRIMARY KEY); INSERT INTO {t} VALUES ('{value}');"
        for t, kind in (("a", a), ("b", b))))
    job = moved(place, db, 'db:table("a"):map_keys("k"):union(db:table("b"):map_keys("k"))' + COUNT)
    db.run(f"INSERT INTO b VALUES ('{value}')")
    if is_refused:
        job.run().exits(3).says("if it meets another type")
    else:
        job.run().exits(0)
        check_equal(job.lines("out")[-1][1], 3, "the count")


@pytest.mark.parametrize("kind, value", [("uuid", UUID), ("date", "2024-05-01")])
def test_a_move_is_refused_if_events_meet_a_uuid(place, kind, value):
    db = create_database(f"CREATE TABLE t (k {kind} PRIMARY KEY); INSERT INTO t VALUES ('{value}')")
    place.write("in/1.jsonl", f'{{"k": "{value}"}}\n')
    job = moved(place, db, """job:file_stream("in", { format = "json" }):key_by("k")
        :left_outer_join(db:table("t")):running():count():named("n"):to_files("out")""")
    check_equal("uuid has another form" in job.run().exits(3 if kind == "uuid" else 0).err,
                kind == "uuid", "the reason")


def test_a_move_keeps_events_by_dates_that_meet_no_other_column(place):
    db = create_database("""CREATE TABLE t (id serial PRIMARY KEY, day date DEFAULT '2024-05-01',
        n real DEFAULT 1, price money); CREATE TABLE u (day money PRIMARY KEY);
        INSERT INTO t DEFAULT VALUES""")
    job = moved(place, db, 'db:table("t"):map_keys(|_, r| -> { r.day, r.n })' + COUNT
                + ' db:table("u"):to_files("u")')
    job.run().exits(0).says_not("another form", "built again")


PRICES = "CREATE TABLE t (id int PRIMARY KEY, price money); INSERT INTO t VALUES (1, 2)"
FIRST = 'db:table("t"):updates():running():first("price"):named("n"):to_files("out")'


def test_a_repair_goes_back_no_further_than_the_move(place):
    db = create_database(PRICES)
    job = moved(place, db, FIRST)
    job.run("--reset-state", "n").exits(0)
    db.run("UPDATE t SET price = 3")
    job.run().exits(0)
    for since in ("all", "batch:2"):
        job.ask("reload", "--since", since, "--yes").exits(3).says("Choose a --since after that")
    job.ask("reload", "--since", "batch:3", "--yes").exits(0)
    check_equal(job.lines("out")[-1], [1, 2], "the first price")


@pytest.mark.parametrize("has_moved", [False, True])
def test_a_new_state_is_filled_only_from_the_past_of_its_edition(place, has_moved):
    db, plain = create_database(PRICES), 'db:table("t"):values():updates():to_files("rows") '
    job = moved(place, db, plain) if has_moved else V2(place, db, plain)
    job.run().exits(0)
    job.save(plain + FIRST)
    check_equal("cannot rebuild" in job.run().exits(0).err, has_moved, "the warning")
    db.run("UPDATE t SET price = 3")
    job.run().exits(0)
    check_equal(job.lines("out")[-1], [1, 3 if has_moved else 2], "the first price")


@pytest.mark.parametrize("more", ["", ", price money"])
def test_a_join_as_of_a_table_has_its_rows_after_a_move(place, more):
    db = create_database(f"""CREATE TABLE t (k citext PRIMARY KEY, n int,
        at timestamptz DEFAULT '2020-01-01'{more}); INSERT INTO t VALUES ('Ann', 1)""")
    job = moved(place, db, """job:file_stream("in", { format = "json" }):event_time("t"):key_by("k")
        :join_latest(db:table("t"):event_time("at")):named("j"):map(|_, v| -> v.right.n)
        :to_files("out")""")
    words = []
    for name in ["j.versions", "j"] if more else []:
        advice = f"--reset-state {name} --reset-state t.versions"
        job.run(*words).exits(3).says(advice)
        words += advice.split()
    job.run(*words).exits(0)
    job.once([{"k": "ANN", "t": "2024-01-01T00:00:00Z"}])
    check_equal(job.lines("out"), [1], "the joined rows")


def test_only_the_same_parts_of_two_keys_meet(place):
    db = create_database("".join(
        f"""CREATE TABLE {t} (id uuid, tenant text, PRIMARY KEY (tenant, id));
            INSERT INTO {t} VALUES ('{UUID}', 'x');""" for t in "ab"))
    job = moved(place, db, 'db:table("a"):join(db:table("b"))' + COUNT)
    job.run().exits(0).says_not("another form")


def test_a_move_is_refused_if_two_parts_of_one_key_meet(place):
    db = create_database(f"""CREATE TABLE a (x uuid, y text, PRIMARY KEY (x, y));
        INSERT INTO a VALUES ('{UUID}', '{UUID}')""")
    job = moved(place, db, """local t = db:table("a")
        t:map_keys(|k| -> k[1]):union(t:map_keys(|k| -> k[2]))""" + COUNT)
    job.run().exits(3).says("uuid has another form")


def test_a_join_as_of_a_table_has_its_rows_if_the_other_input_has_moved(place):
    db = create_database(f"""
        CREATE TABLE t (k text PRIMARY KEY, n int, at timestamptz DEFAULT '2020-01-01');
        CREATE TABLE o (id serial PRIMARY KEY, u uuid, at timestamptz DEFAULT '2024-01-01');
        INSERT INTO t VALUES ('{UUID.lower()}', 1); INSERT INTO o (u) VALUES ('{UUID}')""")
    job = moved(place, db, """db:table("o"):event_time("at"):map_keys("u"):updates()
        :join_latest(db:table("t"):event_time("at")):named("j"):map(|_, v| -> v.right.n)
        :to_files("out")""")
    advice = "--reset-state j --reset-state t.versions"
    job.run().exits(3).says(advice)
    job.run(*advice.split()).exits(0)
    db.run(f"INSERT INTO o (u, at) VALUES ('{UUID}', '2025-01-01')")
    job.run().exits(0)
    check_equal(job.lines("out"), [1, 1], "the joined rows")


@pytest.mark.parametrize("key", [UUID, UUID.lower()])
def test_the_first_edition_warns_of_an_event_that_spells_a_uuid_otherwise(place, key):
    db = create_database(f"CREATE TABLE t (k uuid PRIMARY KEY); INSERT INTO t VALUES ('{UUID}')")
    place.write("in/1.jsonl", f'{{"k": "{key}"}}\n')
    job = Follower(place, db, """job:file_stream("in", { format = "json" }):key_by("k")
        :left_outer_join(db:table("t")):to_files("out")""")
    check_equal("spells a uuid" in job.run().exits(0).err, key == UUID, "the warning")


def test_each_join_of_a_chain_names_its_own_table(place):
    db = create_database("""
        CREATE TABLE c (k int PRIMARY KEY, r int, price money, at timestamptz DEFAULT '2020-01-01');
        CREATE TABLE r (k int PRIMARY KEY, n int, at timestamptz DEFAULT '2020-01-01');
        INSERT INTO c VALUES (1, 2, 3); INSERT INTO r VALUES (2, 7)""")
    job = moved(place, db, """job:file_stream("in", { format = "json" }):event_time("t"):key_by("k")
        :join_latest(db:table("c"):event_time("at")):named("j1"):values():key_by(|v| -> v.right.r)
        :join_latest(db:table("r"):event_time("at")):named("j2"):map(|_, v| -> v.right.n)
        :to_files("out")""")
    words = []
    for _ in range(5):
        advice = re.search(r"rebuilt\. (.*) empties", job.run(*words).err)
        if not advice:
            break
        words += advice[1].split()
    job.once([{"k": 1, "t": "2024-01-01T00:00:00Z"}])
    check_equal(job.lines("out"), [7], "the joined rows")
