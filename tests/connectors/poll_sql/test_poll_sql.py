"""The rows must be those that the database's own client reads at the end, each once."""
import itertools
import random
import sqlite3

import pytest
import psycopg2
import servers
from connected import Connected
from harness import check_equal
from moving_source import GO_ON, INTO, WAYS, WITHOUT, Counting

NUMBERS = itertools.count()


class Sqlite:
    address = 'file = "shop.db"'

    def __init__(self, place):
        self.run = sqlite3.connect(place / "shop.db", isolation_level=None, timeout=120).execute


class Postgres:
    def __init__(self, place, server=None):
        server, name = server or servers.shared(servers.Postgres), f"d{next(NUMBERS)}"
        self.url = f"postgres://mill@{servers.HOST}:{server.port}/postgres"
        self.run(f"CREATE DATABASE {name}")
        self.url = self.url.removesuffix("postgres") + name
        self.address = f'url = "{self.url}"'

    def run(self, sql):
        """Each statement has a connection of its own."""
        connection = psycopg2.connect(self.url)
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(sql)
        return cursor


def reader(place, database, options):
    return Connected(place, f"""job:poll_sql {{ {database.address}, query = "SELECT * FROM t;",
        every = "20ms", {options} }}:to_files("out")""")


def ids(job):
    return [row["id"] for row in job.rows()]


def test_commits_out_of_order_with_kills_and_a_restart_of_the_server(place):
    chance = random.Random(1)
    with servers.Postgres() as server:
        database = Postgres(place, server)
        database.run(f"CREATE TABLE t (id bigint GENERATED ALWAYS AS IDENTITY (START {2**62}), "
                     "at timestamptz DEFAULT now())")
        job = Connected(place, """for folder, cursor in pairs { out = "id", by_time = "at" } do
            job:poll_sql { %s, query = "SELECT * FROM t", cursor = cursor, key = "id",
               overlap = "1h", every = "20ms" }:to_files(folder) end""" % database.address).start()
        for number in range(4):
            writers = [database.run("BEGIN; INSERT INTO t SELECT FROM generate_series(1, 5)")
                       for _ in range(4)]
            for i, writer in enumerate([writers.pop(), *chance.sample(writers, 2)]):
                job.wait_for_rows(15 * number + 5 * i)
                writer.execute("COMMIT")
            for writer in writers:
                writer.connection.close()
            if number == 1:
                server.kill()
                server.start()
            else:
                job.kill_and_start(number)
        job.running.kill()
        script = (place / "job.lua").read_text()
        place.write("job.lua", script.replace('"1h"', '"1ms", page_rows = 7'))  # all settle
        job.once().exits(0)
        wanted = [n for n, in database.run("SELECT id FROM t ORDER BY id")]
    for folder in ("out", "by_time"):
        check_equal(sorted(row["id"] for row in job.rows(folder)), wanted, folder)


def two_rows(place, server=None):
    """The job's user may only read, and so sees little of other sessions."""
    database, user = Postgres(place, server), f"u{next(NUMBERS)}"
    database.run(f"""CREATE TABLE t (id serial, at timestamptz DEFAULT now());
        INSERT INTO t SELECT FROM generate_series(1, 2);
        CREATE ROLE {user}; GRANT SELECT ON t TO {user}""")
    database.address = f'url = "{database.url}?options=-crole%3D{user}"'
    return database


INSERT = "INSERT INTO t DEFAULT VALUES"
LATE = {
    "written": ("id", INSERT, "COMMIT"),
    "only its id": ("id", "SELECT nextval('t_id_seq')", "INSERT INTO t VALUES (lastval()); COMMIT"),
    "only its time": ("at", "", f"{INSERT}; COMMIT"),
}


@pytest.mark.parametrize("kind", LATE)
def test_a_commit_after_the_overlap_is_awaited(place, kind):
    database, (cursor, begin, end) = two_rows(place), LATE[kind]
    writer = database.run(f"BEGIN; {begin}")
    database.run(INSERT)
    job = reader(place, database, f'cursor = "{cursor}", key = "id", overlap = "1ms"').start()
    job.wait_for_rows(3)
    job.kill_and_start(1)
    job.running.wait_for_text(f"process {writer.connection.get_backend_pid()} is still open")
    writer.execute(end)
    job.wait_for_rows(4)
    job.stop().says_not("are not read")
    check_equal(sorted(ids(job)), [1, 2, 3, 4], "ids")


@pytest.mark.parametrize("cursor", ("id", "at"))
def test_a_server_that_always_has_open_transactions(place, cursor):
    database, chance = two_rows(place), random.Random(2)
    writers = [database.run(f"BEGIN; {INSERT}") for _ in range(4)]
    job = reader(place, database, f'cursor = "{cursor}", key = "id", overlap = "1ms", page_rows = 3')

    def write_until_rows_come():
        writer = chance.choice(writers)
        writer.execute("COMMIT")
        writer.execute(f"BEGIN; {INSERT}")
        return len(job.lines()) >= 30

    job.start().wait_until(write_until_rows_come, "rows come")
    for writer in writers:
        writer.execute("COMMIT")
    job.stop().says_not("are not read")
    job.once().exits(0)
    check_equal(sorted(ids(job)), [n for n, in database.run("SELECT id FROM t ORDER BY 1")], "ids")


def test_a_prepared_transaction_and_one_of_the_primary_are_awaited(place):
    with servers.Postgres(("fsync=off", "max_prepared_transactions=1")) as server:
        database = two_rows(place, server)
        database.run(f"BEGIN; {INSERT}; PREPARE TRANSACTION 'a'")
        database.run(INSERT)
        job = reader(place, database, 'cursor = "id", overlap = "1ms"').start()
        job.running.wait_for_text("a prepared transaction is still open")
        database.run("CHECKPOINT")
        server.kill()
        (server.folder / "data/standby.signal").touch()
        (server.folder / "data/standby.signal").chmod(0o666)
        server.ready = b"ready to accept read"
        server.start()
        job.kill_and_start(0)
        job.running.wait_for_text("of the primary is still open")
        database.run("SELECT pg_promote()")
        database.run("COMMIT PREPARED 'a'")
        job.wait_for_rows(4)
    check_equal(ids(job), [1, 2, 4, 3], "ids")


def test_a_reader_holds_up_no_ids_and_a_writer_only_for_max_wait(place):
    database = two_rows(place)
    other = database.run("BEGIN; SELECT * FROM t")
    job = reader(place, database, 'cursor = "id", overlap = "1ms", max_wait = "5ms", page_rows = 1')
    job.once().exits(0).says_not("warning")
    other.execute(INSERT)
    database.run(f"{INSERT}; {INSERT}")
    job.once().exits(0).says("still open after max_wait")
    other.execute("COMMIT")
    job.once().exits(0).says("are not read: 1")
    check_equal(ids(job), [1, 2, 4, 5], "ids")


def test_rows_that_appear_before_the_position_or_without_a_cursor_are_named(place):
    database = Sqlite(place)
    database.run("CREATE TABLE t (id integer UNIQUE)")
    database.run("INSERT INTO t VALUES " + ", ".join(f"({n})" for n in [*range(25000), 10**9]))
    job = reader(place, database, 'cursor = "id"')
    job.once().exits(0).says_not("warning")
    database.run("INSERT INTO t VALUES (25000), (25001)")
    job.once().exits(0).says(r"before the position \[1000000000\], and are not read: 2")
    database.run(f"INSERT INTO t VALUES ({10**9 + 1})")
    job.start().wait_for_rows(25002)
    database.run("INSERT INTO t VALUES (NULL)")
    job.running.wait_for_text("is NULL are not read")
    job.stop().says_not("have appeared")


def test_a_new_column_with_the_word_from_keeps_the_position(place):
    database = two_rows(place)
    for columns in ("id", "id, extract(epoch FROM at)"):
        job = Connected(place, f"""job:poll_sql {{ {database.address}, cursor = "id",
            query = "SELECT {columns} FROM t" }}:to_files("out")""")
        job.once().exits(0)
    check_equal(ids(job), [1, 2], "ids")


@pytest.mark.parametrize("types", ("", 'types = { a = "decimal" }'))
def test_a_numeric_is_a_decimal(place, types):
    database = Postgres(place)
    database.run("""CREATE DOMAIN price AS numeric(30, 2);
        CREATE TABLE t (id serial, j json DEFAULT '{"a":[1]}', a price, b numeric[], f float8);
        INSERT INTO t (a, b, f) VALUES (0.1, '{-0.20,NaN,NULL}', 0.1),
            (123456789012345678.91, '{0.01}', 0.5)""")
    job = Connected(place, f"""local rows = job:poll_sql {{ {database.address}, cursor = "a",
        query = "SELECT * FROM t", {types} }} rows:to_files("whole")
        rows:key_by(function() return 1 end):running():sum("a"):to_files("sum")
        rows:map(function(e) return {{ e.a + e.a, e.b[1] * 3, e.f * 3, e.b[2] }} end):to_files("out")""")
    for _ in range(2):
        job.once().exits(0).says_not("warning")
    check_equal(job.lines(), ['[0.20,-0.60,0.30000000000000004,"NaN"]',
                              "[246913578024691357.82,0.03,1.5]"], "results")
    check_equal(job.lines("sum")[-1], "[1,123456789012345679.01]", "the sum")
    check_equal(job.lines("whole"), [r for r, in database.run("SELECT to_json(t)::text FROM t")], "rows")


CURSORS = {
    "timestamptz": (Postgres, "'2024-05-13 10:00:00.00000{}+02'"),
    "timestamp": (Postgres, "'2024-05-13 10:00:00.00000{}'"),
    "numeric": (Postgres, "1.0000000000000000000{}"),
    "varchar": (Postgres, "'it''s \\ {}'"),
    "integer": (Sqlite, "900719925474099300{}"),
    "real": (Sqlite, "0.1 * {}"),
    "text": (Sqlite, "'00{}'"),
}


@pytest.mark.gate("timestamptz")
@pytest.mark.parametrize("kind", CURSORS)
def test_ties_cross_the_borders_of_pages(place, kind):
    database, value = CURSORS[kind][0](place), CURSORS[kind][1].format
    database.run(f'CREATE TABLE t (id integer, "A ""t" {kind})')
    database.run("INSERT INTO t VALUES " + ", ".join(f"({n}, {value(n % 5)})" for n in range(25)))
    job = reader(place, database, """cursor = 'A "t', key = "id", page_rows = 3, overlap = "50ms" """)
    job.once().exits(0)
    database.run(f'UPDATE t SET "A ""t" = {value(9)} WHERE id = 24')
    job.once().exits(0).says_not("warning")
    check_equal(ids(job), sorted(range(25), key=lambda n: n % 5) + [24], "ids")


def test_more_recent_rows_than_a_position_can_remember(place):
    database = Sqlite(place)
    database.run("CREATE TABLE t (id INTEGER PRIMARY KEY)")
    database.run("INSERT INTO t VALUES " + ", ".join(f"({n})" for n in range(0, 8000, 2)))
    job = reader(place, database, 'cursor = "id", page_rows = 3000, overlap = "1h"').start()
    job.wait_for_rows(3000)
    database.run("INSERT INTO t SELECT id + 1 FROM t")
    job.stop().says_not("warning")
    reader(place, database, 'cursor = "id", page_rows = 3000, overlap = "1ms"').once().exits(0)
    check_equal(sorted(ids(job)), list(range(8000)), "ids")


def test_rows_that_a_cursor_cannot_reach_are_named(place):
    database = Sqlite(place)
    database.run("CREATE TABLE t (id)")
    job = reader(place, database, 'cursor = "id", page_rows = 2')
    job.once().exits(0).says_not("warning")
    database.run("INSERT INTO t VALUES (NULL), (7)")
    job.once().exits(0).says("rows whose id is NULL are not read")
    database.run("UPDATE t SET id = rowid")
    job.once().exits(0).says(r"the last row is now \[2\], and only rows after \[7\]")
    database.run("INSERT INTO t VALUES (8), (9), (9)")
    job.once().exits(1).says(r"two rows have \(id\) = \[9\]")
    database.run("DELETE FROM t WHERE id = 9")
    reader(place, database, 'cursor = "id", id = "again"').once().exits(0)
    check_equal(ids(job), [7, 1, 2, 8], "ids")


KIT = {
    "in order": (Sqlite, "page_rows = 2", "(1), (2), (3)", "(4)"),
    "settling": (Sqlite, 'page_rows = 2, overlap = "1ms"', "(1), (2), (3)", "(4)"),
    "out of order": (Postgres, 'overlap = "1h"', "(1), (3), (4)", "(2)"),
}


@pytest.mark.parametrize("name", KIT)
def test_it_passes_the_kit(place, name):
    kind, options, first, later = KIT[name]
    database = kind(place)
    database.run("CREATE TABLE t (id integer)")
    Connected(place, """job:poll_sql { %s, query = "SELECT * FROM t", cursor = "id", %s }:to_stdout()
        job:test("kit", function(t) t:connector {
           reads = { { id = 1 }, { id = 2 }, { id = 3 }, { id = 4 } },
           server = function(net)
              local function run(sql) return net.query { %s, write = true, sql = sql } end
              run "DELETE FROM t"
              run "INSERT INTO t VALUES %s"
              local later = { "INSERT INTO t VALUES %s" }
              return { more = function() return later[1] and run(table.remove(later)) ~= nil end }
           end } end)""" % (database.address, options, database.address, first, later)
              ).passes_the_kit()


@pytest.mark.parametrize("kind", (Sqlite, Postgres))
def test_a_second_change_within_a_second_comes_but_no_restless_column(place, kind):
    database = kind(place)
    database.run("CREATE TABLE t (id integer, status text, at timestamp)")
    database.run("INSERT INTO t VALUES (1, 'new', '2024-05-01 10:00:00')")
    job = Connected(place, f"""job:poll_sql {{ {database.address}, cursor = "at", key = "id",
        query = "SELECT *, random() AS r FROM t", overlap = "1h" }}:to_files("out")""")
    job.once().exits(0).says("differ in each answer in: r")
    job.once().exits(0)
    database.run("UPDATE t SET status = 'paid'")
    job.once().exits(0).says_not("warning")
    job.once().exits(0)
    check_equal([row["status"] for row in job.rows()], ["new", "paid"], "versions")


def test_blobs_are_places(place):
    database, chance = Sqlite(place), random.Random(3)
    database.run("CREATE TABLE t (id PRIMARY KEY, n, at)")
    for n in range(30):
        database.run("INSERT INTO t VALUES (?, ?, ?)", (chance.randbytes(2) + bytes([n]), n, n // 8))
    job = reader(place, database, 'cursor = "at", key = "id", overlap = "1ms", max_rows = 3')
    job.once().exits(0).says("the column id", "select hex")
    for _ in range(2):
        job.once().exits(0).says_not("warning")
    check_equal(sorted(row["n"] for row in job.rows()), list(range(30)), "rows")
    check_equal(list(job.rows()[0]), ["id", "n", "at"], "columns")


@pytest.mark.parametrize("kind", (Sqlite, Postgres))
@pytest.mark.parametrize("item", ("test", "real"))
def test_a_position_belongs_to_the_rows_and_not_to_their_address(place, kind, item):
    for number, (name, count) in enumerate((("test", 4), (item, 6))):
        (place / str(number)).mkdir()
        database = kind(place / str(number))
        database.address = database.address.replace("shop.db", f"{number}/shop.db")
        database.run("CREATE TABLE t (id integer, item text)")
        database.run("INSERT INTO t VALUES " + ", ".join(f"({n}, '{name}')" for n in range(count)))
        job = reader(place, database, 'cursor = "id"')
        job.once().exits(0)
    check_equal(ids(job), [*range(4), *range(4 if item == "test" else 0, 6)], "ids")


@pytest.mark.parametrize("way", WAYS)
def test_other_rows_in_the_same_table_are_refused_although_one_is_equal(place, way):
    database = Sqlite(place)
    database.run("CREATE TABLE t (id integer, item text)")
    database.run("INSERT INTO t VALUES " + ", ".join(f"({n}, 'test')" for n in range(9)))
    source = f'poll_sql {{ {database.address}, query = "SELECT * FROM t", cursor = "id" }}'
    job = Counting(place, source)
    job.counts(9)
    database.run("UPDATE t SET item = 'real' WHERE id <> 8")
    database.run("INSERT INTO t VALUES (9, 'real')")
    job.takes(way, source, {GO_ON: 10, INTO: 19, WITHOUT: 10}[way], False)


def test_a_running_job_stops_at_other_rows_although_the_last_is_equal(place):
    database = Sqlite(place)
    database.run("CREATE TABLE t (id integer, item text)")
    database.run("INSERT INTO t VALUES " + ", ".join(f"({n}, 'test')" for n in range(9)))
    job = reader(place, database, 'cursor = "id"').start()
    job.wait_for_rows(9)
    database.run("UPDATE t SET item = 'real' WHERE id <> 8")
    job.running.wait_for_text("seems to be of other data")


def test_it_warns_if_only_the_first_rows_have_other_times_of_creation(place):
    database = Sqlite(place)
    database.run("CREATE TABLE t (id integer, created text)")
    database.run("INSERT INTO t VALUES " + ", ".join(f"({n}, '2024-05-01')" for n in range(9)))
    job = reader(place, database, 'cursor = "id"')
    job.once().exits(0)
    database.run("UPDATE t SET created = '2023-01-01' WHERE id < 5")
    job.once().exits(0).says("other times of creation")
    job.once().exits(0).says_not("warning")
