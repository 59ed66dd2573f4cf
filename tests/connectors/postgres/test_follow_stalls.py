"""What happens elsewhere in a database does not stop the changes of a table."""
import contextlib
import signal
import threading

import psycopg2
import pytest

from followed import Database, Follower, Logical, mirror
from harness import check, check_equal, wait_until

TABLES = """CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE other (id serial PRIMARY KEY);
    INSERT INTO t SELECT n, n FROM generate_series(1, 9) n"""


@contextlib.contextmanager
def open_transaction(db):
    with contextlib.closing(psycopg2.connect(db.url())) as connection:
        connection.cursor().execute("SELECT pg_current_xact_id()")
        yield


@contextlib.contextmanager
def writing(db, statement):
    stop = threading.Event()

    def write():
        while not stop.is_set():
            db.run(statement)
    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


@pytest.fixture
def own_server():
    """An open transaction would hold up the snapshots of other tests."""
    with Logical() as server:
        yield server


@pytest.mark.parametrize("is_killed", (False, True))
def test_all_tables_go_on_while_a_snapshot_waits_for_a_transaction(place, own_server, is_killed):
    db = Database(TABLES, own_server)
    job = Follower(place, db, mirror("t", "other")).start()
    job.agrees("t")
    with open_transaction(db):
        db.run("ALTER TABLE t ADD vip boolean NOT NULL DEFAULT false")
        job.running.wait_for_text("waits for the server's open transactions")
        if is_killed:
            job.running.kill()
            job.start()
        db.run("INSERT INTO other DEFAULT VALUES; UPDATE t SET n = 0 WHERE id = 1")
        job.agrees("other")
        job.agrees("t", "SELECT id, n, CASE id WHEN 1 THEN vip END vip FROM t")
        busy = contextlib.ExitStack()
        busy.enter_context(writing(db, "UPDATE t SET n = n + 1 WHERE id = 1 + txid_current() % 8"))
    with busy:
        wait_until(lambda: any(c["key"] == 9 and "old" in c for c in job.lines("t")), "a snapshot")
    job.agrees("t")
    went_back = [c for c in job.lines("t") if "old" in c and 0 < c["new"]["n"] < c["old"]["n"]]
    check_equal(went_back, [], "rows that the snapshot has put back")


def total(expression):
    return f"""db:table("t"):map_keys(function() return "all" end):running()
        :sum(function(row) return {expression} end)
        :map_values(function(n) return {{ n = n }} end):changes():to_files("sums")"""


@pytest.mark.parametrize("table, count", (
    ("CREATE TABLE t (id int PRIMARY KEY, n int)", 100000),
    ("CREATE TABLE t (id int, n int); ALTER TABLE t REPLICA IDENTITY FULL", 9)),
    ids=("many rows", "no key"))
def test_a_new_column_is_ignored_until_the_script_reads_it_in_a_table_with(place, table, count):
    db = Database(f"{table}; INSERT INTO t SELECT n, 1 FROM generate_series(1, {count}) n")
    db.run("ANALYZE t")
    job = Follower(place, db, total("row.n"))
    job.run().exits(0)
    for column in ("bonus int DEFAULT 5", "luck float8 DEFAULT random()"):
        db.run(f"UPDATE t SET n = n + 1 WHERE id = 1; ALTER TABLE t ADD {column};"
               "UPDATE t SET n = n + 1, bonus = 7 WHERE id = 2")
        job.run().exits(0).says_not("read again")
        job.agrees("sums", "SELECT sum(n) n FROM t")
    check(b"waiting" not in job.start().reload(total("row.n + 0")).out, "a needless wait")
    job.save(total("row.n + (row.bonus or 0)"))
    check(b"! t: its rows lack a column" in job.ask("reload", "--check").out, "no warning")
    before = len(job.lines("sums"))
    job.ask("reload").exits(0)
    job.agrees("sums", "SELECT sum(n + bonus) n FROM t")
    check_equal(len(job.lines("sums")), before + 1, "the sums, of which none may lack the bonus")


@pytest.mark.parametrize("edition", ("tidemill", "tidemill.v2"))
@pytest.mark.parametrize("table", ("PRIMARY KEY)", "); ALTER TABLE t REPLICA IDENTITY FULL"),
                         ids=("key", "no key"))
def test_a_reload_right_after_a_new_column_sees_it_in_all_rows(place, table, edition):
    db = Database(f"CREATE TABLE t (id int {table}; INSERT INTO t VALUES (1), (2)")
    job = Follower(place, db, total("row.id"))
    job.edition = edition
    job.save(total("row.id"))
    job.start().agrees("sums", "SELECT 3 n")
    db.run("ALTER TABLE t ADD bonus int DEFAULT 5")
    job.reload(total("row.bonus or -1"))
    job.agrees("sums", "SELECT 10 n")
    check_equal([c["new"]["n"] for c in job.lines("sums")], [3, 10], "the sums")


def test_a_reload_warns_of_more_names_in_columns(place):
    def columns(names):
        return f'db:table("t", {{ columns = {{ {names} }} }}):changes():to_files("t")'
    db = Database("CREATE TABLE t (id int PRIMARY KEY, a int, b int); INSERT INTO t VALUES (1, 2, 3)")
    job = Follower(place, db, columns('"a"')).start()
    job.agrees("t", "SELECT id, a FROM t")
    check(b"! t: the option columns" in job.reload(columns('"a", "b"')).out, "no warning")
    job.agrees("t")
    check(b"! t" not in job.reload(columns('"b"')).out, "a needless warning")


def test_a_start_with_a_script_that_reads_an_ignored_column_warns(place):
    db = Database("""CREATE TABLE t (id int); ALTER TABLE t REPLICA IDENTITY FULL;
        INSERT INTO t VALUES (1)""")
    job = Follower(place, db, total("row.id"))
    job.run().exits(0)
    db.run("ALTER TABLE t ADD bonus int DEFAULT 5")
    job.run().exits(0).says_not("warning: .*lack")
    job.save(total("row.bonus or -1"))
    job.run().exits(0).says("warning: .*reads a column that the stored rows of t lack")
    job.agrees("sums", "SELECT 5 n")


LACK = "warning: .*reads a column that the stored rows of t lack"


@pytest.mark.parametrize("change, options, warns", (
    ("ALTER TABLE t ADD bonus int DEFAULT 5", None, True),
    ("ALTER TABLE t RENAME spare TO bonus", None, True),
    ("ALTER TABLE t ADD bonus int; UPDATE t SET bonus = 5", None, False),
    ("ALTER TABLE t ADD bonus int DEFAULT 5", ("--reset-state", "t"), False)),
    ids=("a default", "a rename", "no default", "a reset"))
def test_a_start_warns_if_the_stored_rows_lack_a_column_after(place, change, options, warns):
    db = Database("CREATE TABLE t (id int PRIMARY KEY, spare int); INSERT INTO t VALUES (1, 5)")
    job = Follower(place, db, total("row.id"))
    job.run().exits(0)
    db.run(change)
    job.save(total("row.bonus or -1"))
    said = job.run(*options or ()).exits(0)
    (said.says if warns else said.says_not)(LACK)
    job.agrees("sums", "SELECT 5 n")


def test_a_start_warns_of_more_names_in_columns_and_not_of_fewer(place):
    def script(names, expression):
        return total(expression).replace('"t"', f'"t", {{ columns = {{ {names} }} }}')
    db = Database("""CREATE TABLE t (id int PRIMARY KEY, a int, b int);
        INSERT INTO t VALUES (1, 2, 3)""")
    job = Follower(place, db, script('"a"', "row.a"))
    job.run().exits(0).says_not(LACK)
    job.save(script('"a", "b"', "row.a + (row.b or 0)"))
    job.run().exits(0).says(LACK)
    job.save(script('"b"', "row.b"))
    job.run().exits(0).says_not(LACK)
    job.agrees("sums", "SELECT 3 n")


def test_a_reload_during_a_failure_warns_if_the_stored_rows_lack_a_column(place):
    db = Database("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1)")
    job = Follower(place, db, total("row.n"))
    job.start().agrees("sums", "SELECT 1 n")
    db.run("ALTER TABLE t DROP n, ADD bonus int DEFAULT 5")
    job.running.wait_for_text("is gone")
    job.reload(total("row.bonus or -1"))
    job.running.wait_for_text("reads a column that the stored rows of t lack")
    job.agrees("sums", "SELECT 5 n")


def test_a_waiting_reload_holds_up_neither_batches_nor_a_stop(place, own_server):
    db = Database(TABLES, own_server)
    job = Follower(place, db, total("row.n"))
    job.start().agrees("sums", "SELECT 45 n")
    with open_transaction(db):
        db.run("ALTER TABLE t ADD bonus int DEFAULT 5")
        job.save(total("row.bonus or -1"))
        reload = place.start("reload", "job")
        wait_until(lambda: "waiting until t" in reload.out().decode(), "it waits")
        db.run("INSERT INTO t VALUES (10, 10)")
        job.agrees("sums", "SELECT 55 n")
        job.running.signal(signal.SIGINT).wait().exits(0)
        reload.wait()


def test_a_script_that_passes_whole_rows_on_gets_a_new_column(place):
    db = Database("""CREATE TABLE t (id int); ALTER TABLE t REPLICA IDENTITY FULL;
        INSERT INTO t VALUES (1)""")
    job = Follower(place, db, mirror("t"))
    job.run().exits(0)
    db.run("ALTER TABLE t ADD bonus int DEFAULT 5")
    job.run().exits(0)
    job.agrees("t")


@pytest.mark.parametrize("encoding, good, bad", (
    ("SQL_ASCII", r"\303\251", "e9"), ("WIN1252", r"\351", "81"),
    ("EUC_JP", r"\217\253\261", r"f5\xa1"),
    ("EUC_JIS_2004", r"\251\337", r"8f\xc2\xa1")))  # its last two bytes are also UTF-8
def test_a_byte_without_a_character_is_escaped_in(place, encoding, good, bad):
    db = Database()
    db.run(f"CREATE DATABASE {db.name}x TEMPLATE template0 ENCODING '{encoding}' LOCALE 'C'")
    db.name += "x"
    db.run('CREATE TABLE t (id text PRIMARY KEY, doc json, list text[], "n" int)')
    job, wanted = Follower(place, db, mirror("t")), {}
    for turn in ("snapshot", "change"):
        text = f"{turn}{good}\\x{bad}"
        db.run(f"""INSERT INTO t VALUES (E'{text}', E'["{text}"]', ARRAY[E'{text}'], 1)""")
        job.run().exits(0).says("as escapes")
        shown = f"{turn}é\\x{bad}"
        wanted[shown] = {"id": shown, "doc": [shown], "list": [shown], "n": 1}
        check_equal({c["key"]: c["new"] for c in job.lines("t")}, wanted, "the rows")
    db.run("DELETE FROM t")
    job.run().exits(0)
    job.agrees("t")


def test_a_bulk_load_elsewhere_may_take_longer_than_the_timeout(place, own_server):
    db = Database(f"{TABLES}; CREATE TABLE bulk (id int)", own_server)
    db.run(f"ALTER DATABASE {db.name} SET wal_sender_timeout = '10min'")
    job = Follower(place, db, mirror("t"))
    job.run().exits(0)
    db.run("INSERT INTO bulk SELECT generate_series(1, 4000000)")
    db.run("INSERT INTO t VALUES (10, 10)")
    job.login = f'url = "{db.url()}", timeout = "1s"'
    job.save(mirror("t"))
    job.start().agrees("t")
    check(job.figures().get("failed_attempts", 0) < 3, "{}", job.running.err())


@pytest.mark.parametrize("encoding, starts", (
    ("EUC_JP", "a1 a4 ad b0 8e 8fb0 8ff3"), ("EUC_KR", "a2 b0 c9"), ("EUC_CN", "a1 d7"),
    ("EUC_TW", "c4 8ea2a1 8ea3a1"), ("EUC_JIS_2004", "a4 ab")))
def test_each_character_is_converted_as_by_the_server_in(place, encoding, starts):
    db = Database()
    db.run(f"CREATE DATABASE {db.name}x TEMPLATE template0 ENCODING '{encoding}' LOCALE 'C'")
    db.name += "x"
    db.run(f"""CREATE TABLE t (id text PRIMARY KEY, text text); CREATE TABLE utf8 (id text, b bytea);
        INSERT INTO t SELECT id, 'a' || convert_from(decode(id, 'hex'), '{encoding}') || 'z'
        FROM (SELECT s || to_hex(n) id FROM string_to_table('{starts}', ' ') s,
              generate_series(161, 254) n WHERE s <> '8e' OR n < 224) q;
        DO $$ DECLARE r t; BEGIN FOR r IN TABLE t LOOP
            BEGIN INSERT INTO utf8 VALUES (r.id, convert_to(r.text, 'UTF8'));
            EXCEPTION WHEN untranslatable_character THEN INSERT INTO utf8 VALUES (r.id); END;
        END LOOP; END $$""")
    job = Follower(place, db, mirror("t"))
    job.run().exits(0)
    wanted = {code: bytes.fromhex(utf8).decode() if utf8 else
              "a" + "".join(f"\\x{byte:02x}" for byte in bytes.fromhex(code)) + "z"
              for code, utf8 in db.run("SELECT id, encode(b, 'hex') FROM utf8")}
    check_equal({c["key"]: c["new"]["text"] for c in job.lines("t")}, wanted, "the texts")
