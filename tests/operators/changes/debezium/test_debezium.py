"""debezium{} on the output of Debezium's own embedded engine (Engine.java), which follows a real
PostgreSQL. The oracle is the server's to_json of the same rows."""
import pathlib
import subprocess

import pytest

import oracle
from followed import LARGE, Database, canonical, parse
from harness import REPOSITORY, Skip, Wrong, check, check_equal, wait_until

HERE = pathlib.Path(__file__).resolve().parent

COLUMNS = {
    "day date": ["2024-05-01", "1969-12-31", "0044-03-15 BC", "12024-02-29", "infinity",
                 "-infinity"],
    "at timestamp": ["2024-05-01 10:00:00.123", "1969-12-31 23:59:59.5", "infinity", "-infinity"],
    "at3 timestamp(3)": ["2024-05-01 10:00", "1900-01-01 00:00:00.001", "infinity", "-infinity"],
    "zoned timestamptz": ["2024-05-01 01:00:00.000001+02", "0044-03-15 10:00Z BC", "infinity"],
    "clock time": ["10:00:01.25", "00:00"],
    "zoned_clock timetz": ["10:00:01.25+00"],
    "span interval": ["3 days 04:05:06.5", "1 day", "0", "-2 days -00:00:00.5"],
    "price numeric(38, 2)": ["7.9", "0", "-0.01", "-1.28", "-655.36", "9" * 36 + ".99"],
    "any_scale numeric": ["1.5", "0", "1e20", "-1e-20"],
    "paid boolean": ["t", "f"],
    "bits bit(10)": ["1000000011", "0000000001"],
    "bytes bytea": ["\\x00ff", ""],
    "doc jsonb": ['{"a": [1.50, "x y", {"b": "\\"\\n"}]}', '"text"', "7"],
    "place point": ["(1,2.5)"],
    "days date[]": ["{2024-05-01,1969-12-31}", "{}"],
    "prices numeric(6, 2)[]": ["{1.5,NULL}"],
}
MICROSECONDS = {"at_us timestamp": ["2024-05-01 10:00:00.000001"],
                "clock_us time": ["23:59:59.999999"]}
MONTHS = {"long_span interval": ["1 year 2 mons 3 days 04:05:06.5", "-1 mon +1 day -00:00:01"]}
PROPAGATED = "column.propagate.source.type=.*"

MODES = {
    "default": ([], MICROSECONDS),
    "connect": (["time.precision.mode=connect", "decimal.handling.mode=string", PROPAGATED], {}),
    "isostring": (["time.precision.mode=isostring", "interval.handling.mode=string"],
                  MICROSECONDS | MONTHS),
    "microseconds": (["time.precision.mode=microseconds"], MICROSECONDS),
    "nanoseconds": (["time.precision.mode=nanoseconds"], MICROSECONDS),
    "structured": (["time.precision.mode=structured"],
                   MICROSECONDS | MONTHS | {"far_clock timetz": ["10:00-05:30"]}),
}


class Connector:
    """Writes the events of a database to one file."""

    def __init__(self, place, database, properties):
        jars = subprocess.run([REPOSITORY / "tools/jars", HERE / "pom.xml"], capture_output=True,
                              text=True)
        if jars.returncode != 0:
            raise Wrong(jars.stderr.splitlines()[-1])
        self.database, self.ends = database, 0
        database.run("CREATE TABLE ends (id int PRIMARY KEY); INSERT INTO ends VALUES (0)")
        self.java = place.start(
            "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-cp",
            jars.stdout.strip(), HERE / "Engine.java", "name=test", "topic.prefix=pg",
            "connector.class=io.debezium.connector.postgresql.PostgresConnector",
            "offset.storage=org.apache.kafka.connect.storage.MemoryOffsetBackingStore",
            "database.hostname=127.0.0.1", f"database.port={database.server.port}",
            "database.user=mill", f"database.dbname={database.name}", "plugin.name=pgoutput",
            f"slot.name={database.slot}", *properties, program="java", stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, text=True)

    def read_until(self, text):
        lines = []
        while not lines or text not in lines[-1]:
            lines.append(self.java.process.stdout.readline())
            if "Module jdk.compiler not in boot Layer" in self.java.err():
                raise Skip("this Java has no compiler")
            check(lines[-1], "Debezium has ended:\n{}", self.java.err()[-3000:])
        return "".join(lines)

    def snapshot(self):
        events = self.read_until('"snapshot":"last"')
        wait_until(lambda: self.database.of_slot("active"), "Debezium follows the log")
        return events

    def changes(self, statements):
        self.ends += 1
        self.database.run(statements)
        self.database.run("INSERT INTO ends VALUES (%s)", self.ends)
        return self.read_until('"table":"ends"')


class Reader:
    """Runs a job once for each part of the events."""

    def __init__(self, place, options):
        self.place, self.count = place, 0
        place.write("job.lua", f"""local mill = require "tidemill.v2"
            local job = mill.job("job")
            job:file_stream("in", {{ format = "json" }}):debezium {{ {options} }}
               :changes():to_files("out")
            return job""")

    def rows_after(self, events):
        self.count += 1
        self.place.write(f"in/{self.count}.json", events)
        self.said = self.place.run("run", "--once", "job.lua").exits(0).err
        rows = []
        for change in map(parse, oracle.part_bytes(self.place / "out").splitlines()):
            if "old" in change:
                rows.remove(canonical([change["old"]])[0])
            rows += canonical([change["new"]]) if "new" in change else []
        return sorted(rows)


@pytest.mark.parametrize("mode", MODES)
def test_values_are_the_servers_in_each_mode(place, mode):
    properties, more = MODES[mode]
    columns = COLUMNS | more
    database = Database(f"CREATE TABLE t (id numeric PRIMARY KEY, {', '.join(columns)})")

    def insert(first):
        for i in range(6):
            row = [values[i] if i < len(values) else None for values in columns.values()]
            database.run(f"INSERT INTO t VALUES ({first + i}.5{', %s' * len(row)})", *row)

    insert(0)
    connector = Connector(place, database, properties)
    reader = Reader(place, 'key = "id", table = "public.t"')
    check_equal(reader.rows_after(connector.snapshot()), database.rows("TABLE t"), "the snapshot")
    insert(10)
    events = connector.changes("""DELETE FROM t WHERE id = 1.5; UPDATE t SET id = -7 WHERE id = 2.5;
        ALTER TABLE t ALTER price TYPE numeric(40, 3), ADD later date;
        UPDATE t SET later = '2025-01-01', price = price / 10""")
    check_equal(reader.rows_after(events), database.rows("TABLE t"), "after the changes")
    check("warning" not in reader.said, "{}", reader.said)


@pytest.mark.parametrize("has_schema, own", [("true", None), ("false", None), ("true", "n/a"),
                                             ("true", "hex:c3a922")])
def test_large_values_stay_and_tables_keep_their_rows(place, has_schema, own):
    numbers = "(SELECT array_agg((random() * 1e9)::int) FROM generate_series(1, 3000))"
    large = {"text": LARGE, "int[]": numbers, "bigint[]": numbers, "text[]": f"ARRAY[{LARGE}]",
             "uuid[]": "(SELECT array_agg(md5(n::text)::uuid) FROM generate_series(1, 900) n)"}
    if has_schema == "true":
        large |= {"bytea": f"{LARGE}::bytea", "jsonb": f"to_jsonb(ARRAY[{LARGE}])",
                  "bytea[]": f"ARRAY[{LARGE}::bytea]",
                  "date[]": "(SELECT array_agg(current_date + n) FROM generate_series(1, 3000) n)"}
    columns = ", ".join(f"c{i} {kind}" for i, kind in enumerate(large))
    database = Database("".join(f"""CREATE SCHEMA {shop};
        CREATE TABLE {shop}.t (id int PRIMARY KEY, seen int, {columns});
        INSERT INTO {shop}.t SELECT n, 0, {', '.join(large.values())} FROM generate_series(1, 2) n;
        """ for shop in ("north", "south")))
    connector = Connector(place, database, [f"converter.schemas.enable={has_schema}"]
                          + ([f"unavailable.value.placeholder={own}"] if own else []))
    reader = Reader(place, 'key = "id", table = "t"' + (f', placeholder = "{own}"' if own else ""))
    both = "TABLE north.t UNION ALL TABLE south.t"
    check_equal(reader.rows_after(connector.snapshot()), database.rows(both), "the snapshot")
    events = connector.changes("""UPDATE north.t SET seen = 1; UPDATE south.t SET seen = 2;
        DELETE FROM north.t WHERE id = 2; UPDATE south.t SET seen = 3 WHERE id = 1""")
    check(own or "__debezium_unavailable_value" in events, "no event has a placeholder")
    check_equal(reader.rows_after(events), database.rows(both), "after the changes")


UNSENT = {
    "numeric(9, 2)[]": "(SELECT array_agg(random() * 1e6) FROM generate_series(1, 3000))",
    "varbit": """(SELECT '1' || string_agg((random() * 1e9)::int::bit(32)::text, '')
        FROM generate_series(1, 1000))::varbit""",
}


@pytest.mark.parametrize("kind, change, identity", [
    ("numeric(9, 2)[]", "seen = 1", "DEFAULT"), ("numeric(9, 2)[]", "id = 3", "DEFAULT"),
    ("numeric(9, 2)[]", "id = 3", "FULL"), ("varbit", "seen = 1", "DEFAULT"),
    ("varbit", "seen = 1", "FULL")])
def test_a_value_that_comes_as_null_is_reported(place, kind, change, identity):
    database = Database(f"""CREATE TABLE t (id int PRIMARY KEY, seen int, a {kind});
        ALTER TABLE t REPLICA IDENTITY {identity};
        INSERT INTO t SELECT n, 0, {UNSENT[kind]} FROM generate_series(1, 2) n""")
    connector = Connector(place, database, [])
    reader = Reader(place, 'key = "id", table = "t"')
    reader.rows_after(connector.snapshot())
    rows = reader.rows_after(connector.changes(f"UPDATE t SET {change} WHERE id = 1"))
    is_right = rows == database.rows("TABLE t")
    check_equal(is_right, identity == "FULL", "whether Debezium has sent the value")
    check_equal("sends null" in reader.said, not is_right, reader.said)
    if is_right:
        reader.rows_after(connector.changes("UPDATE t SET a = NULL"))
        check("warning" not in reader.said, "{}", reader.said)


@pytest.mark.parametrize("kind", ["text", "jsonb"])
def test_a_placeholder_that_the_script_does_not_name_is_reported(place, kind):
    database = Database(f"""CREATE TABLE t (id int PRIMARY KEY, seen int, a {kind}, b text);
        INSERT INTO t SELECT n, 0, ('"' || {LARGE} || '"')::{kind}, {LARGE}
            FROM generate_series(1, 2) n""")
    connector = Connector(place, database, ["unavailable.value.placeholder=as before"])
    reader = Reader(place, 'key = "id", table = "t"')
    reader.rows_after(connector.snapshot())
    rows = reader.rows_after(connector.changes("UPDATE t SET seen = 1"))
    check_equal(rows == database.rows("TABLE t"), kind == "jsonb", "whether the rows are right")
    check('"as before"' in reader.said, "{}", reader.said)
