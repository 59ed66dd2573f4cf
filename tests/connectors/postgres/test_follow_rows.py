"""The job's rows equal the table's, whatever happens to the table."""
import random

import pytest

from followed import LARGE, Database, Follower, mirror
from harness import check, check_equal, wait_until

VALUES = {
    "boolean": ["t", "f"],
    "bigint": ["-9223372036854775808", "9007199254740993"],
    "float8": ["0.1", "1e-300", "NaN", "-Infinity", "0.30000000000000004"],
    "numeric": ["19.90", "-0.000001", "12345678901234567890.123456789", "NaN"],
    "price": ["1.50"],
    "text": ["", "\\N", "NULL", 'a\t"b"\n\\ \r\t\r\x01 é \U0001f30a {,}'],
    "bytea": ["\\x00ff"],
    "date": ["2024-02-03", "infinity"],
    "timestamp": ["2024-02-03 04:05:06.789012", "0044-03-15 12:00 BC"],
    "timestamptz": ["2024-02-03 04:05:06+05:30", "-infinity", "0044-03-15 12:00Z BC"],
    "interval": ["1 day 2 hours"],
    "uuid": ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
    "mood": ["so so"],
    "json": ['{ "a b" :\n[1.50, "\\" }"], "c": {} }', '"text"', "7"],
    "jsonb": ['{"n": 12345678901234567890}', "[]"],
    "int[]": ["{}", "{{1,2},{NULL,4}}", "[0:1]={5,6}"],
}


@pytest.mark.gate
def test_values_are_those_of_to_json_in_the_snapshot_and_in_changes(place):
    columns = ", ".join(f'"{t}" {t}, "list ""{t}" {t}[]' for t in VALUES)
    db = Database("CREATE DOMAIN price AS numeric(9, 2); CREATE TYPE mood AS ENUM ('so so');"
                  f"CREATE TABLE t (id serial PRIMARY KEY, {columns})")
    for setting in ("DateStyle = German", "TimeZone = 'Asia/Tokyo'", "extra_float_digits = -3",
                    "bytea_output = escape", "IntervalStyle = iso_8601"):
        db.run(f"ALTER DATABASE {db.name} SET {setting}")
    job = Follower(place, db, mirror("t"))
    for _ in ("snapshot", "changes"):
        for t, values in VALUES.items():
            db.run(f'INSERT INTO t ("{t}", "list ""{t}") SELECT v::{t}, ARRAY[v::{t}, v::{t}] '
                   "FROM unnest(%s) v", [*values, None])
        job.run().exits(0)
        job.agrees("t")


def test_numeric_is_a_decimal_and_keys_join(place):
    db = Database("""CREATE TABLE a (id numeric PRIMARY KEY, rate numeric);
        CREATE TABLE b (x bigint, y text, a numeric, price numeric, PRIMARY KEY (y, x));
        INSERT INTO a VALUES (1.5, 3); INSERT INTO b VALUES (9007199254740993, 'q"', 1.50, 0.10)""")
    job = Follower(place, db, """db:table("b"):keys():updates():to_stdout()
        db:table("b"):map_keys("a"):join(db:table("a"))
           :running():sum(function(v) return v.left.price * v.right.rate end):to_stdout()""")
    check_equal(sorted(job.run().exits(0).out.split()),
                [b'["q\\"",9007199254740993]', b"[1.5,0.30]"], "the rows")


TABLES = {
    "a primary key": "CREATE TABLE t (id int PRIMARY KEY, n int, doc text)",
    "a full identity": """CREATE TABLE t (id int PRIMARY KEY, n int, doc text);
        ALTER TABLE t REPLICA IDENTITY FULL""",
    "an index": """CREATE TABLE t (id int NOT NULL, n int, doc text);
        CREATE UNIQUE INDEX i ON t (id) INCLUDE (n);
        ALTER TABLE t REPLICA IDENTITY USING INDEX i""",
    "no key": "CREATE TABLE t (id int, n int, doc text); ALTER TABLE t REPLICA IDENTITY FULL",
    "partitions": """CREATE TABLE t (id int PRIMARY KEY, n int, doc text) PARTITION BY RANGE (id);
        CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (6);
        CREATE TABLE high (doc text, n int, id int NOT NULL);
        ALTER TABLE t ATTACH PARTITION high DEFAULT""",
}


def random_statement(chance):
    a, b = chance.randrange(12), chance.randrange(12)
    return chance.choices([
        f"INSERT INTO t VALUES ({a}, 0, {LARGE}) ON CONFLICT DO NOTHING",
        f"INSERT INTO t VALUES ({a}, 0, 'short'), ({a}, 0, 'short') ON CONFLICT DO NOTHING",
        f"UPDATE t SET n = n + 1 WHERE id <= {a}",
        f"UPDATE t SET doc = {chance.choice([LARGE, 'NULL'])} WHERE id = {a}",
        f"UPDATE t SET id = {b} WHERE id = {a} AND NOT EXISTS (SELECT FROM t WHERE id = {b})",
        f"DELETE FROM t WHERE id = {a} AND ctid = (SELECT min(ctid) FROM t WHERE id = {a})",
        "TRUNCATE t",
    ], [8, 4, 4, 3, 8, 4, 0.5])[0]


@pytest.mark.parametrize("name", TABLES)
def test_random_changes_of_a_table_with(place, name):
    chance, db = random.Random(name), Database(TABLES[name])
    job = Follower(place, db, mirror("t"))
    for turn in range(20):
        for _ in range(3):
            db.run(";".join(random_statement(chance) for _ in range(5)))
        if turn == 0:
            job.start("--jit", chance.choice(["on", "off"]))
        job.agrees("t")
    if name != "partitions":
        job.check_no_reread()
    job.stop()
    job.check()
    before = job.lines("t")
    job.run("--reread", "t").exits(0).says("has read t")
    check_equal((job.lines("t"), job.letters()), (before, []), "what a reread has changed")


PARTS = """CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL) PARTITION BY RANGE (id);
    CREATE TABLE a PARTITION OF t FOR VALUES FROM (0) TO (3);
    CREATE TABLE b PARTITION OF t FOR VALUES FROM (3) TO (6);
    CREATE TABLE c PARTITION OF t FOR VALUES FROM (6) TO (10)"""
ALTERATIONS = {  # each with whether it needs a snapshot
    "columns": ("CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL)", [
        ("ALTER TABLE t ADD note text; UPDATE t SET note = 'x' WHERE id = 1", False),
        ("VACUUM FULL t", False),
        ("ALTER TABLE t ADD state text DEFAULT 'new'", True),
        ("ALTER TABLE t ADD luck float8 DEFAULT random()", True),
        ("ALTER TABLE t ALTER n TYPE int USING n * 100", True),
        ("ALTER TABLE t RENAME note TO remark", True),
        ("ALTER TABLE t DROP state", True),
        ("ALTER TABLE t RENAME n TO m; UPDATE t SET m = m + 1; ALTER TABLE t RENAME m TO n", True),
        ("ALTER PUBLICATION {} SET (publish = 'insert'); DELETE FROM t WHERE id = 0;"
         "ALTER PUBLICATION {} SET (publish = 'insert, update, delete, truncate')", True),
        ("ALTER TABLE t REPLICA IDENTITY FULL, DROP CONSTRAINT t_pkey; UPDATE t SET id = id + 1;"
         "ALTER TABLE t ADD PRIMARY KEY (id)", True),
        ("DELETE FROM t WHERE id = 2; ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)",
         True),
        ("CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u SELECT * FROM t WHERE id > 4;"
         "DROP TABLE t; ALTER TABLE u RENAME TO t", True),
    ]),
    "partitions": (PARTS, [
        ("CREATE TABLE d PARTITION OF t FOR VALUES FROM (10) TO (20)", False),
        ("INSERT INTO t VALUES (11, 11)", False),
        ("TRUNCATE a", True),
        ("ALTER TABLE t DETACH PARTITION b", True),
        ("ALTER TABLE t ATTACH PARTITION b FOR VALUES FROM (3) TO (6)", True),
        ("ALTER TABLE t DETACH PARTITION b; DELETE FROM b WHERE id = 4;"
         "ALTER TABLE t ATTACH PARTITION b FOR VALUES FROM (3) TO (6)", True),
        ("CREATE TABLE e (LIKE t); INSERT INTO e VALUES (21, 21);"
         "ALTER TABLE t ATTACH PARTITION e FOR VALUES FROM (20) TO (30)", True),
        ("CREATE TABLE f PARTITION OF t DEFAULT; INSERT INTO t VALUES (77, 7); DROP TABLE f", True),
        ("ALTER TABLE t ADD state text DEFAULT 'new'", True),
    ]),
}


@pytest.mark.gate("columns")
@pytest.mark.parametrize("name", ALTERATIONS)
def test_a_table_is_read_again_only_when_it_must_be_after_changes_of(place, name):
    table, steps = ALTERATIONS[name]
    db = Database(f"{table}; INSERT INTO t SELECT n, n FROM generate_series(0, 9) n;"
                  "CREATE TABLE other (id serial PRIMARY KEY)")
    job = Follower(place, db, mirror("t", "other"))
    job.run().exits(0)
    for statement, needs_snapshot in steps:
        db.run(statement.replace("{}", db.slot))
        db.run("UPDATE t SET n = n + 1 WHERE id = 9; INSERT INTO other DEFAULT VALUES")
        result = job.run().exits(0)
        check_equal("has read other" in result.err, "PUBLICATION" in statement, "the other table")
        check_equal("t is read again" in result.err, needs_snapshot, statement)
        job.agrees("t")
        job.agrees("other")


def test_a_running_job_notices_a_new_default(place):
    db = Database("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    job = Follower(place, db, mirror("t")).start()
    job.agrees("t")
    db.run("ALTER TABLE t ADD n int DEFAULT 5; INSERT INTO t VALUES (2)")
    job.agrees("t")
    check_equal(job.figures()["snapshots"], 2, "the snapshots")


def test_a_row_that_cannot_be_a_record_is_withdrawn_until_its_column_is_left_out(place):
    db = Database("""CREATE TABLE t (id int PRIMARY KEY, n int, doc json);
        INSERT INTO t SELECT n, n FROM generate_series(1, 9) n""")
    job = Follower(place, db, mirror("t"), "max_error_ratio = 1")
    job.run().exits(0)
    db.run("""UPDATE t SET doc = to_json(repeat('x', 17000000)) WHERE id = 1;
        UPDATE t SET doc = (repeat('[', 57) || repeat(']', 57))::json WHERE id = 2""")
    job.run().exits(0).says("larger than 15 MiB.*option columns")
    job.agrees("t", "SELECT * FROM t WHERE id > 2")
    check_equal(len(job.letters()), 2, "dead letters")
    job.save('db:table("t", { columns = { "n" } }):changes():to_files("t")')
    job.run().exits(0)
    job.agrees("t", "SELECT id, n FROM t")


def test_a_generated_column_is_there_or_named(place):
    db = Database("""CREATE TABLE t (id int PRIMARY KEY, n int,
        twice int GENERATED ALWAYS AS (2 * n) STORED); INSERT INTO t VALUES (1, 1), (2, 2)""")
    job, is_sent = Follower(place, db, mirror("t")), db.version() >= 18
    check_equal('generated column "twice"' in job.run().exits(0).err, not is_sent, "a warning")
    db.run("UPDATE t SET n = 7 WHERE id = 1")
    job.run().exits(0)
    job.agrees("t", "TABLE t" if is_sent else "SELECT id, n FROM t")


def test_windows_follow_the_time_in_a_column(place):
    db = Database(f"""CREATE TABLE t (id int PRIMARY KEY, placed timestamptz, doc text);
        INSERT INTO t SELECT n, '2024-05-01Z'::timestamptz - n * interval '25 min', {LARGE}
        FROM generate_series(1, 20) n""")
    job = Follower(place, db, """db:table("t"):event_time("placed")
        :map_keys(function() return "all" end):tumbling("1h", { emit = "update" })
        :sum(function(row) return #row.doc end)
        :map_values(function(n) return { n = n } end):changes()
        :map(function(c)
            local function row(v) return v and { n = v.n, hour = c.window.start_ms } end
            return { old = row(c.old), new = row(c.new) }
        end):to_files("hours")""", 'batch = "50ms", max_error_ratio = 1').start()
    for statement in ("SELECT", "UPDATE t SET placed = placed - interval '1 year' WHERE id < 5",
                      "UPDATE t SET placed = NULL WHERE id = 9", "DELETE FROM t WHERE id > 15",
                      "UPDATE t SET placed = '2020-01-01Z' WHERE id = 9", "TRUNCATE t"):
        db.run(statement)
        job.agrees("hours", """SELECT extract(epoch FROM date_trunc('hour', placed))::bigint * 1000
            AS hour, sum(length(doc)) n FROM t WHERE placed IS NOT NULL GROUP BY 1""")
    job.stop()
    check(len(job.letters()) == 1 and "placed" in job.letters()[0], "{}", job.letters())


def years_by(expression):
    return f"""db:table("t"):event_time(function(_, row) return {expression} end)
        :tumbling("1d", {{ emit = "update" }}):count():changes()
        :map(function(c)
            local row = {{ id = c.key, year = mill.format_time(c.window.start_ms, "%Y") }}
            return {{ old = c.old and row, new = c.new and row }}
        end):to_files("years")"""


@pytest.mark.gate
def test_a_row_has_the_time_of_its_version_and_of_the_present_script(place):
    db = Database(f"""CREATE TABLE t (id int PRIMARY KEY, a date, doc jsonb, n numeric);
        INSERT INTO t
        VALUES (1, '2020-01-01', jsonb_build_object('at', '2022-01-01', 'pad', {LARGE}), 0.5)""")
    job = Follower(place, db, "", 'max_error_ratio = 1, allow = { "os" }')

    def run(expression, year, **more):
        job.save(years_by(expression))
        result = job.run("--keep-open", **more).exits(0)
        job.agrees("years", f"SELECT 1 id, '{year}' AS year WHERE {year is not None}")
        return result

    failing = 'os.getenv("FAILS") or row.a'
    run(failing, 2020)
    for year in (2021, 2024):
        db.run(f"UPDATE t SET a = '{year}-01-01'")
        run(failing, None, env={"FAILS": "no time"})
    job.ask("retry").exits(0)
    run(failing, 2024)
    run("row.doc and row.doc.at or row.a", 2022)
    db.run("UPDATE t SET n = 2")
    run("row.doc and row.doc.at or row.a", None).says('large column "doc".*REPLICA IDENTITY FULL')


def sum_of(column):
    return f"""db:table("t"):map_keys(function() return "all" end):running():sum("{column}")
        :map_values(function(n) return {{ n = n }} end):changes():to_files("sums")"""


@pytest.mark.parametrize("name", ("a primary key", "no key"))
def test_a_column_that_the_script_reads_is_renamed_and_dropped_with(place, name):
    db = Database(f"{TABLES[name]}; INSERT INTO t SELECT n, 1 FROM generate_series(1, 300) n")
    job = Follower(place, db, sum_of("n")).start()
    job.agrees("sums", "SELECT 300 n")
    db.run("ALTER TABLE t RENAME n TO amount; UPDATE t SET amount = 2 WHERE id < 200")
    job.running.wait_for_text('"n" of public.t was renamed to "amount"(.|\n)*has read t')
    db.run("DELETE FROM t WHERE id = 1")
    job.agrees("sums", "SELECT sum(amount) n FROM t")
    job.reload(sum_of("amount"))
    db.run("DELETE FROM t WHERE id = 2")
    job.agrees("sums", "SELECT sum(amount) n FROM t")
    job.stop()

    db.run("UPDATE t SET amount = 3; ALTER TABLE t RENAME amount TO total")
    job.save(sum_of("total"))
    job.start("--reset-state", "t").agrees("sums", "SELECT sum(total) n FROM t")

    db.run("ALTER TABLE t DROP total; UPDATE t SET doc = ''")
    job.running.wait_for_text('"total" of public.t is gone')
    job.reload(sum_of("id"))
    db.run("DELETE FROM t WHERE id = 3")
    job.agrees("sums", "SELECT sum(id) n FROM t")
    check_equal(job.letters(), [], "dead letters")


def test_too_many_failed_rows_lead_to_retry_and_reread(place):
    db = Database("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 200)")
    body = 'db:table("t"):updates():map_values(function(row) return row.%s + 1 end):to_files("t")'
    job = Follower(place, db, body % "absent")
    job.run().exits(1).says("max_error_ratio.*retry.*--reread").says_not("cannot read its input")
    job.save(body % "id")
    job.run().exits(0)
    place.run("retry", "job").exits(0)
    check_equal(len(job.lines("t")), 200, "rows")


MANY = """CREATE TABLE t (id int PRIMARY KEY, n int);
    INSERT INTO t SELECT i, 1 FROM generate_series(1, 100000) i"""


def test_events_and_alerts_wait_for_the_snapshot(place):
    job = Follower(place, Database(MANY), """local t = db:table("t")
        job:file_stream("in", { format = "json" }):key_by("id"):join(t):keys():to_files("joined")
        t:map_keys(|| -> "all"):running():count():alert { when = |n| -> n < 100000 }
           :to_files("alerts")""", 'batch = "10ms", batch_bytes = "256KiB"')
    job.write([{"id": i} for i in range(1000, 100_001, 1000)])
    job.start()
    wait_until(lambda: job.status()["records"] >= 100_100, "all is read")
    job.stop()
    check_equal(len(job.lines("joined")), 100, "joined events")
    check_equal(job.lines("alerts"), [], "alerts")


def test_events_do_not_wait_for_a_table_whose_snapshot_is_empty(place):
    job = Follower(place, Database("CREATE TABLE t (id int PRIMARY KEY)"), """
        job:file_stream("in", { format = "json" }):key_by("id"):join(db:table("t")):to_files("joined")""")
    place.write("job.lua", (place / "job.lua").read_text().replace('"tidemill"', '"tidemill.v2"'))
    job.write([{"id": i} for i in range(100)])
    job.start()
    wait_until(lambda: job.status()["records"] >= 100, "the events are read")
    job.stop()


def test_the_table_of_a_join_is_copied_before_that_of_its_events(place):
    db = Database(MANY + """; CREATE TABLE e (id int PRIMARY KEY);
        INSERT INTO e SELECT generate_series(1000, 100000, 1000)""")
    job = Follower(place, db, """db:table("e"):updates():values():key_by("id")
        :join(db:table("t")):keys():to_files("joined")""", 'batch = "10ms", batch_bytes = "256KiB"')
    job.start()
    wait_until(lambda: job.status()["records"] >= 100_100, "all is read")
    job.stop()
    check_equal(len(job.lines("joined")), 100, "joined events")
