"""Values arrive in PostgreSQL and SQLite as they are: times, defaults, nulls, partial rows."""
import datetime
import itertools
import random

import pytest

from harness import check_equal
from targets import SQL, Job, Postgres, Sqlite
from test_sql import writing

WAYS = "at once", "beside a wrong row"
EPOCH = datetime.datetime(1970, 1, 1)


def beside(way, *rows):
    """The table needs an integer column id."""
    return (*rows, *([] if way == "at once" else [{"id": "wrong"}]))


def as_text(*columns):
    return ", ".join(f"CAST({column} AS text)" for column in columns)


# --- times ---

@pytest.mark.parametrize("kind", SQL)
def test_a_field_that_was_read_as_a_time_needs_no_unit_in_v2(place, kind):
    target, job = writing(place, kind, "born date, ms bigint")
    place.write("job.lua", f"""local mill = require "tidemill.v2"
local job = mill.job("j")
job:file_stream("in", {{format = "csv", types = {{born = "time", ms = "time"}}}}):{target.to("")}
return job""")
    place.write("in/1", "born,ms\n1970-01-03,1970-01-02\n")
    job.once().exits(0).says_not("warning")
    target.holds(("1970-01-03", 86400000), columns=as_text("born") + ", ms")


def test_a_text_key_that_has_milliseconds_keeps_them_in_v2(place):
    target, job = writing(place, Postgres, "at text PRIMARY KEY, v text")
    output = target.to('key = "at"')
    for name, module in ("a", "tidemill"), ("b", "tidemill.v2"):
        place.write("job.lua", f"""local mill = require "{module}"
local job = mill.job("j")
job:file_stream("in", {{format = "csv", types = {{at = "time"}}}}):{output}
return job""")
        place.write(f"in/{name}", f"at,v\n1970-01-02,{name}\n")
        job.once().exits(0)
    target.holds(("86400000", "b"), columns="at, v")


@pytest.mark.gate
def test_times_keep_their_microseconds_in_each_unit(place):
    target, job = writing(place, Postgres, "at timestamptz PRIMARY KEY, us bigint", 'key = "at"')
    times = random.Random(5).sample(range(10**15, 2 * 10**15), 400)
    times += [times[0] + 1, times[0] + 2, times[0] + 3, times[0] + 4]
    forms = (lambda us: us / 10**6, lambda us: us / 1000, lambda us: us, lambda us: us * 1000)
    job.write(*({"at": forms[i % 4](us), "us": us} for i, us in enumerate(times)))
    job.once().exits(0).says('"at" gets numbers whose unit is guessed.*units')
    target.holds(*((us, us) for us in sorted(times)), columns="extract(epoch FROM at) * 1e6, us")


@pytest.mark.gate("Postgres")
@pytest.mark.parametrize("kind", SQL)
def test_a_column_has_the_unit_that_the_script_gives_it(place, kind):
    units = 'units = {d = "days", early = "ms", at = "us", wakes = "us"}'
    target, job = writing(place, kind, "id int, d date, early date, at timestamp, wakes time", units)
    chance = random.Random(3)
    rows = [{"id": i, "d": chance.randrange(-30000, 60000), "early": 86400000 * i,
             "at": chance.randrange(-10**15, 10**15) * 10 + 1,
             "wakes": chance.randrange(8640000000) * 10 + 1} for i in range(60)]
    wrong = [{"id": 0, "wakes": 86400000001}, {"id": 0, "d": 1e15}]
    job.write(*rows[1:], {name: str(n) for name, n in rows[0].items()}, *wrong)
    job.once().exits(0).says_not("guessed")

    def after(**span):
        return EPOCH + datetime.timedelta(**span)
    target.holds(*((r["id"], str(after(days=r["d"]).date()), str(after(days=r["id"]).date()),
                    str(after(microseconds=r["at"])), str(after(microseconds=r["wakes"]).time()))
                   for r in rows), columns="id, " + as_text("d", "early", "at", "wakes"))
    check_equal(target.refused(), wrong, "the refused rows")


@pytest.mark.gate
def test_units_reach_intervals_lists_and_domains_of_domains(place):
    target, job = writing(place, Postgres, "", 'units = {i = "ms", days = "days", l = "days", '
                          'd = "days"}')
    target.sql("CREATE DOMAIN a AS date; CREATE DOMAIN b AS a; CREATE TABLE t (i interval, "
               "days interval, l b[], d b, plain interval, ats timestamptz[], j jsonb[], r bytea[])")
    job.write({"i": -90000000.5, "days": 3, "l": [1, None], "d": 2, "plain": 90, "ats": [1.7e12],
               "j": ["a", {"b": 1.50}], "r": ["\\"]}).once().exits(0)
    target.holds(("-25:00:00.0005", "3 days", "{1970-01-02,NULL}", "1970-01-03", "00:01:30",
                  "2023-11-14 22:13:20+00", '["a", {"b": 1.5}]', "\\x5c"),
                 columns=as_text("i", "days", "l", "d", "plain", "ats[1]", "to_jsonb(j)", "r[1]"))


@pytest.mark.gate
def test_a_number_that_is_no_date_or_time_of_day_asks_for_its_unit(place):
    target, job = writing(place, Postgres, "d date, c time")
    wrong = [{"d": 19000}, {"c": 7200000000}]
    job.write({"d": 20230102, "c": 20230102}, *wrong).once().exits(0).says("option units")
    target.holds(("2023-01-02", "05:37:10.102"), columns=as_text("d", "c"))
    check_equal(target.refused(), wrong, "the refused rows")


@pytest.mark.parametrize("kind", SQL)
def test_a_unit_needs_a_column_for_times(place, kind):
    target, job = writing(place, kind, "n int")
    for name, words in ("n", "holds no times"), ("m", 'no column "m"'):
        job.script("records:" + target.to(f'units = {{{name} = "s"}}')).once().exits(2).says(words)
    job.script("records:" + target.to('units = {m = "s"}, create = true'))
    job.write({"m": 61}).once().exits(0)
    target.holds(("1970-01-01 00:01:01",), columns="substr(CAST(m AS text), 1, 19)")


# --- defaults, and columns that the database fills ---

@pytest.mark.parametrize("way", WAYS)
def test_defaults_of_domains_and_behind_views_apply(place, way):
    target = Postgres(place)
    target.sql("CREATE DOMAIN a AS varchar(3) NOT NULL DEFAULT 'new'; CREATE DOMAIN b AS a;"
               "CREATE TABLE d (id int PRIMARY KEY, s b); CREATE TABLE dk (LIKE d INCLUDING ALL);"
               "CREATE TABLE base (id int PRIMARY KEY, s varchar(3) DEFAULT 'new');"
               "CREATE TABLE basek (LIKE base INCLUDING ALL); INSERT INTO basek VALUES (2, 'was');"
               "CREATE VIEW v AS TABLE base; CREATE VIEW vk AS TABLE basek")
    job = Job(place, "\n".join("records:" + target.to('key = "id"' * name.endswith("k"), name)
                               for name in ("d", "dk", "v", "vk")))
    long = [] if way == "at once" else [{"id": 4, "s": "long"}]
    job.write({"id": 1, "s": "old"}, {"id": 2}, {"id": 3, "s": None}, *long).once().exits(0)
    job.write({"id": 5, "s": "longer"}).once().exits(0)
    for name in "d", "dk", "v", "vk":
        check_equal(target.sql(f"TABLE {name} ORDER BY 1"), [(1, "old"), (2, "new"), (3, "new")],
                    name)


@pytest.mark.parametrize("way", WAYS)
def test_identity_columns_take_a_value_or_number_the_row(place, way):
    job = Job(place, "").write(*beside(way, {"id": 1, "n": 50}, {"id": 2}, {"id": 3, "n": 60}))
    cases = itertools.product(("ALWAYS", "BY DEFAULT"), ("", 'key = "id"', 'key = "n"'))
    for number, (kind, key) in enumerate(cases):
        target = Postgres(place)
        target.sql(f"CREATE TABLE t (id int UNIQUE, n int GENERATED {kind} AS IDENTITY UNIQUE)")
        job.script("records:" + target.to(key))
        job.once(data=f"data{number}").exits(0)
        target.holds((1, 50), *([] if key == 'key = "n"' else [(2, 1)]), (3, 60),
                     columns="id, CASE WHEN n < 50 THEN 1 ELSE n END")


@pytest.mark.parametrize("kind", SQL)
def test_a_replaced_row_keeps_the_number_that_the_database_gave_it(place, kind):
    n = "int GENERATED BY DEFAULT AS IDENTITY" if kind is Postgres else "INTEGER PRIMARY KEY"
    target, job = writing(place, kind, f"n {n}, id int UNIQUE, s text", 'key = "id"')
    job.write({"n": 7, "id": 1, "s": "a"}).once().exits(0)
    job.write({"id": 1, "s": "b"}).once().exits(0)
    target.holds((7, 1, "b"))


@pytest.mark.parametrize("kind", SQL)
def test_a_field_for_a_generated_column_is_left_out(place, kind):
    target, job = writing(place, kind, "id int, twice int GENERATED ALWAYS AS (id * 2) STORED "
                          "UNIQUE, s text", "create = true")
    job.write({"id": 1, "twice": 5}).once().exits(0).says('"twice" is computed by the database')
    target.holds((1, 2, None))
    job.script("records:" + target.to('key = "twice"'))
    job.write({"id": 1, "twice": 2, "s": "a"}, {"id": "x", "twice": 0}).once().exits(0)
    target.holds((1, 2, "a"))


def test_a_view_has_computed_columns_too(place):
    target, job = writing(place, Postgres, "")
    target.sql("CREATE TABLE base (id int, twice int GENERATED ALWAYS AS (id * 2) STORED);"
               "CREATE VIEW t AS SELECT *, -id AS minus FROM base")
    job.write({"id": 1, "twice": 0, "minus": 0}).once().exits(0).says("computed by the database")
    target.holds((1, 2, -1))


@pytest.mark.parametrize("way", WAYS)
def test_rules_apply_to_each_row(place, way):
    target, job = writing(place, Postgres, "id int")
    target.sql("CREATE TABLE again (id int); CREATE RULE r AS ON INSERT TO t WHERE EXISTS "
               "(SELECT FROM again WHERE id = new.id) DO INSTEAD NOTHING;"
               "CREATE RULE s AS ON INSERT TO t DO ALSO INSERT INTO again VALUES (new.id)")
    job.write(*beside(way, {"id": 1}, {"id": 2}, {"id": 1})).once().exits(0)
    target.holds((1,), (2,))
    check_equal(target.sql("SELECT count(*) FROM again"), [(3,)], "the rule's rows")
    job.script("records:" + target.to('key = "id"')).once().exits(1).says("not work with rules")


@pytest.mark.parametrize("way", WAYS)
def test_partitions_foreign_tables_and_views_with_triggers_take_rows(place, way):
    target = Postgres(place)
    columns = "(id int, s text DEFAULT 'new')"
    target.sql(f"""
        CREATE TABLE parts {columns} PARTITION BY HASH (id); CREATE UNIQUE INDEX ON parts (id);
        CREATE TABLE even PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE odd PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        CREATE TABLE near {columns}; CREATE VIEW seen AS SELECT id + 0 AS id, s FROM near;
        CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO near VALUES (new.id, coalesce(new.s, 'new')); RETURN new; END $$;
        CREATE TRIGGER g INSTEAD OF INSERT ON seen FOR EACH ROW EXECUTE FUNCTION f()""")
    target.sql(f"CREATE DATABASE {target.schema}")
    far = Postgres(place, database=target.schema)
    far.sql(f"""
        CREATE EXTENSION postgres_fdw; CREATE SERVER o FOREIGN DATA WRAPPER postgres_fdw
            OPTIONS (host '127.0.0.1', port '{far.port}', dbname '{far.database}');
        CREATE USER MAPPING FOR mill SERVER o OPTIONS (user 'mill');
        CREATE TABLE base (id int, s text);
        CREATE FOREIGN TABLE t {columns} SERVER o OPTIONS (table_name 'base')""")
    outputs = target.to('key = "id", missing = "keep"', "parts"), target.to("", "seen"), far.to("")
    job = Job(place, "\n".join("records:" + output for output in outputs))
    job.write(*beside(way, {"id": 1, "s": "old"}, {"id": 2})).once().exits(0)
    for where, name in (target, "parts"), (target, "near"), (far, "base"):
        check_equal(where.sql(f"TABLE {name} ORDER BY 1"), [(1, "old"), (2, "new")], name)


# --- nulls, and fields that a row lacks ---

@pytest.mark.parametrize("kind", SQL)
def test_a_null_is_the_default_unless_the_script_keeps_it(place, kind):
    target, job = writing(place, kind, "id int PRIMARY KEY, s text DEFAULT 'new'")
    job.write({"id": 1, "s": None}).once().exits(0).says('"s" gets its default.*nulls = "keep"')
    job.script("records:" + target.to('nulls = "default"'))
    job.write({"id": 2, "s": None}).once().exits(0).says_not("warning")
    job.script("records:" + target.to('nulls = "keep"'))
    job.write({"id": 3, "s": None}, {"id": 4}).once().exits(0).says_not("warning")
    target.holds((1, "new"), (2, "new"), (3, None), (4, "new"))
    job.script("records:" + target.to('nulls = "keep", key = "id"'))
    job.write({"id": 1, "s": None}, {"id": 3}).once().exits(0).says('missing = "keep"')
    target.holds((1, None), (2, "new"), (3, "new"), (4, "new"))


@pytest.mark.parametrize("kind", SQL)
def test_random_partial_rows_match_a_model(place, kind):
    target, job = writing(place, kind, "k int PRIMARY KEY, a int, b int DEFAULT 7, c int",
                          'key = "k", missing = "keep"', "keyed()")
    chance, table, refused = random.Random(2), {}, []
    for wrong in 0, 0, 0.01:
        pairs = []
        for _ in range(1500):
            key = chance.randrange(300)
            value = {name: chance.choice([None, 1, 2, 3]) for name in "abc" if chance.random() < .4}
            if chance.random() < wrong:  # a key of its own: a later value would hide this one
                key, value = 1000 + len(refused), {"a": "x"}
                refused.append([key, value])
            elif chance.random() < 0.1:
                value = None
                table.pop(key, None)
            else:
                table.setdefault(key, {"a": None, "b": 7, "c": None}).update(value)
            pairs.append((key, value))
        job.pairs(*pairs).once().exits(0)
        target.holds(*((key, *row.values()) for key, row in sorted(table.items())))
    check_equal(target.refused(), refused, "the refused rows")


@pytest.mark.gate("Postgres")
@pytest.mark.parametrize("kind", SQL)
def test_a_wrong_partial_row_costs_only_itself(place, kind):
    target, job = writing(place, kind, "k int PRIMARY KEY, a int, b int CHECK (b > 0), c int",
                          'key = "k", missing = "keep"', "keyed()")
    job.pairs((1, {"a": 1}), (1, {"b": -1}), (1, {"c": 3})).once().exits(0)
    target.holds((1, 1, None, 3))
    check_equal(target.refused(), [[1, {"b": -1}]], "the refused rows")
    job.pairs(("1", {"a": 4}), ("01", {"a": 5}), ("1", {"b": 6})).once().exits(0)
    target.holds((1, 5, 6, 3))


@pytest.mark.parametrize("kind", SQL)
def test_a_column_of_others_that_must_have_a_value_stops_only_new_rows(place, kind):
    target, job = writing(place, kind, "id int PRIMARY KEY, owner text NOT NULL, "
                          "n int DEFAULT 7", 'key = "id"')
    target.sql("INSERT INTO t VALUES (1, 'ann', 0), (2, 'bob', 0)")
    job.write({"id": 1, "n": 1}, {"id": 2}).once().exits(0)
    target.holds((1, "ann", 1), (2, "bob", 7))
    job.write({"id": 2, "n": 2}, {"id": 3, "n": 3}).once().exits(0)
    target.holds((1, "ann", 1), (2, "bob", 2))
    check_equal(target.refused(), [{"id": 3, "n": 3}], "the refused rows")


# --- SQLite ---

def test_an_integer_column_refuses_what_64_bits_do_not_hold(place):
    target, job = writing(place, Sqlite, "n INTEGER")
    wrong = [{"n": "18446744073709551617"}, {"n": -1e25}]
    job.write({"n": str(2**63 - 1)}, *wrong).once().exits(0).says("too large")
    target.holds((2**63 - 1,))
    check_equal(target.refused(), wrong, "the refused rows")


def test_a_strict_table_gets_columns_of_the_types_that_it_allows(place):
    target, job = writing(place, Sqlite, "", "create = true")
    target.sql("CREATE TABLE t (id INT, raw BLOB) STRICT")
    job.write({"id": 1, "n": 1.5, "ok": True}, {"id": 2, "raw": 3}).once().exits(0)
    target.holds((1, None, 1.5, 1))
    check_equal(target.refused(), [{"id": 2, "raw": 3}], "the refused rows")


@pytest.mark.parametrize("kind", ("numeric(5, 1)", "tenths", "timestamptz(0)"))
def test_keys_that_their_column_rounds_find_their_rows(place, kind):
    target = Postgres(place)
    target.sql(f"""CREATE DOMAIN tenths AS numeric(5, 1);
        CREATE TABLE t (k {kind} PRIMARY KEY, v text, w text)""")
    a, b, c = (1.01, 1.02, 2.01) if "time" not in kind else (
        f"2024-05-13 10:00:0{seconds}Z" for seconds in (1.01, 1.02, 2.01))
    job = Job(place, "keyed():" + target.to('key = "k"'))
    job.pairs((c, {"v": "gone"})).once().exits(0)
    job.pairs((c, None)).once().exits(0)
    target.holds()
    job.script("keyed():" + target.to('key = "k", missing = "keep"'))
    job.pairs((a, {"v": "a"}), (b, {"w": "old"}), (a, {"w": "new"})).once().exits(0)
    target.holds(("a", "new"), columns="v, w")


@pytest.mark.parametrize("options", ("", 'key = "n"', 'key = "n", missing = "keep"'))
def test_an_interval_is_read_with_the_fields_of_its_column(place, options):
    target = Postgres(place)
    target.sql("CREATE DOMAIN hours AS interval hour; CREATE TABLE t (n int PRIMARY KEY, "
               "m interval minute, s interval minute to second, h hours)")
    job = Job(place, "records:" + target.to(options))
    for numbers in (1, 2), (3,):  # a single row has a statement of its own
        job.write(*({"n": n, "m": "5", "s": "1:30", "h": "2" if n > 1 else None} for n in numbers))
        job.once().exits(0)
    target.holds(*((n, "00:05:00", "00:01:30", "02:00:00" if n > 1 else None) for n in (1, 2, 3)),
                 columns="n, m::text, s::text, h::text")
