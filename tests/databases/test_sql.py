"""What to_postgres and to_sqlite make of rows, and of a user's mistakes."""
import json
import random
import re

import pytest

from harness import SLOW, check_equal
from targets import SQL, Job, Postgres, Sqlite


def writing(place, kind, columns, options="", stream="records"):
    target = kind(place)
    if columns:
        target.sql(f"CREATE TABLE t ({columns})")
    return target, Job(place, f"{stream}:{target.to(options)}")


@pytest.mark.parametrize("kind", SQL)
def test_random_upserts_deletes_and_refusals_match_a_model(place, kind):
    target, job = writing(place, kind, "a int, b text, n int CHECK (n >= 0), PRIMARY KEY (a, b)",
                          'key = {"b", "a"}', "keyed()")
    chance, table, refused = random.Random(1), {}, []
    for wrong in 0, 1, 0, 300:
        values = chance.choices([None, 1, 2, "3", -1, "x"], [500] * 4 + [wrong] * 2, k=2000)
        pairs = [((chance.choice("xyz"), chance.randrange(500)), value) for value in values]
        job.pairs(*pairs).once().exits(0)
        for key, value in dict(pairs).items():
            if value in (-1, "x"):
                refused.append([list(key), value])
            else:
                table[key] = value and int(value)
        check_equal({(b, a): n for a, b, n in target.sql("SELECT * FROM t")},
                    {key: n for key, n in table.items() if n}, "the table")
    check_equal(sorted(target.refused(), key=str), sorted(refused, key=str), "the refused rows")


@pytest.mark.parametrize("kind", SQL)
def test_appended_rows_that_are_refused_leave_the_others_in(place, kind):
    target, job = writing(place, kind, "n int UNIQUE NOT NULL, s text")
    wrong = [{"n": 1}, {"s": "a"}, {"n": 1.5}, {"n": 3, "s": "a\0b"}, {"n": 4, "": 1}, {}]
    job.write({"n": 1}, *wrong, {"n": 2}).once().exits(0).says("6 rows, .* in tidemill_refused")
    target.holds((1, None), (2, None))
    check_equal(target.refused(), wrong, "the refused rows")


@pytest.mark.parametrize("kind", SQL)
def test_a_missing_table_or_column_prints_a_statement_that_works(place, kind):
    target, job = writing(place, kind, "", 'key = "id"')
    for record in {"id": 1, "ok": True}, {"id": 2.5, "name": "b"}:
        said = job.write(record).once().exits(1).says("create = true").err
        target.sql(re.search("run: (.*)", said)[1])
        job.once().exits(0)
    target.holds((1, True, None), (2.5, None, "b"))


@pytest.mark.parametrize("kind", SQL)
def test_names_and_values_stay_text(place, kind):
    target, name = kind(place), 'a"); DROP TABLE t; -- %t <w|$1>'
    texts = sorted(["", "\\N", "\\.", "a\tb\r\nc\\", "'); --", "é😀", "${secret:HOME}"])
    job = Job(place, "records:" + target.to(f"create = true, key = [[{name}]]", name + " "))
    job.write(*({name: text} for text in texts)).once().exits(0)
    quoted = name.replace('"', '""')
    check_equal(sorted(text for text, in target.sql(f'SELECT * FROM "{quoted} "')), texts, "texts")


@pytest.mark.parametrize("kind", SQL)
def test_a_missing_field_clears_only_a_column_that_the_output_writes(place, kind):
    target, job = writing(place, kind, "id int PRIMARY KEY, a text, b int DEFAULT 7, note text",
                          'key = "id", create = true')
    job.write({"id": 1, "A": "x", "b": 1}).once().exits(0)
    target.sql("UPDATE t SET note = 'by hand'")
    job.write({"id": 1, "more": "m"}).once().exits(0)
    target.holds((1, None, 7, "by hand", "m"))


@pytest.mark.gate("Postgres")
@pytest.mark.parametrize("kind", SQL)
def test_a_table_that_does_not_fit_is_noticed_at_the_start(place, kind):
    target, job = writing(place, kind, "id int, n int")
    for options, code, words in (
            ('key = "di"', 2, 'no column "di"'), ('key = "id"', 1, "needs a primary key"),
            ('columns = {n = "string"}', 2, 'n is "string" in the script, but (?i:int)'),
            ('columns = {m = "string"}', 1, 'ADD COLUMN "m"')):
        job.script(f"records:{target.to(options)}").once().exits(code).says(words)
    job.script(f"records:{target.to('')}").write({"id": 1, "n": "x"})
    job.once().exits(1).says("none of the first rows fits", "--skip-epoch")
    job.script("records:" + target.to('columns = {id = "integer"}')).once().exits(0)
    target.holds((1, None))


@pytest.mark.parametrize("kind", SQL)
def test_a_window_has_two_columns(place, kind):
    target, job = writing(place, kind, "", 'create = true, key = {"k", "window_start"}',
                          'keyed(records:event_time("t")):tumbling("1s"):count()')
    job.write(*({"k": "a", "v": 1, "t": t} for t in (0, 5, 1000))).once().exits(0)
    end = "extract(epoch FROM window_end) * 1000" if kind is Postgres else "window_end"
    target.holds((1000, "a", 2), (2000, "a", 1), columns=f"{end}, k, value")


@pytest.mark.parametrize("kind", SQL)
def test_a_window_in_a_zone_has_its_local_time_in_columns_without_a_zone(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (window_start date, window_end timestamp, value int)")
    target.sql("CREATE TABLE u (window_start timestamptz, value int)")
    days = ('keyed(records:event_time("t")):tumbling("1d", {zone = "Asia/Tokyo"}):count()'
            ':map_values(function(n) return n end):')
    options = 'value = "value", create = true'
    job = Job(place, f'{days}{target.to(options)}\n{days}{target.to(options, "u")}')
    job.write({"k": "a", "v": 1, "t": "2023-11-07T01:00+09:00"}).once().exits(0)
    target.holds(("2023-11-07", "2023-11-08 00:00:00"),
                 columns="CAST(window_start AS text), CAST(window_end AS text)")
    start = "extract(epoch FROM window_start) * 1000" if kind is Postgres else "window_start"
    check_equal(target.sql(f"SELECT {start} FROM u"), [(1699282800000,)], "the instant")


@pytest.mark.parametrize("kind", SQL)
def test_an_epoch_that_is_larger_than_a_sheet_keeps_its_order(place, kind):
    stream = 'records:map(function(r) return {k = r.n % 3, n = r.n, s = ("x"):rep(2^16)} end)'
    target, job = writing(place, kind, "", 'create = true, key = "k"', stream)
    job.add(6000 if SLOW else 600).once().exits(0)
    target.holds(*((k, job.count - 3 + k) for k in range(3)), columns="k, n")


@pytest.mark.parametrize("way", ("by COPY", "row by row"))
def test_values_take_the_types_of_their_columns(place, way):
    target, job = writing(place, Postgres, "id serial, big bigint, at timestamptz, j jsonb, "
                          "tags text[], grid int[], raw bytea, short varchar(2), c char(2), "
                          "x float8 DEFAULT 0")
    row = {"big": 2**63 - 1, "at": 1715594400123, "j": {"a": ["\n"]}, "tags": ['"\\,', None, "NULL"],
           "grid": [[1], [2]], "raw": "\0\\", "short": "ab", "c": "cd", "x": 0.1}
    wrong = [] if way == "by COPY" else [{"short": "abc"}, {"grid": {"a": 1}}, {"at": 1e300}]
    job.write(row, *wrong).once().exits(0)
    row.update(at="2024-05-13T10:00:00.123+00:00", raw="\\x005c")
    target.holds((row,), columns="to_jsonb(t) - 'id'")
    check_equal(json.dumps(target.refused()), json.dumps(wrong), "the refused rows")


def test_numbers_beyond_53_bits_fit_integers_and_times(place):
    target, job = writing(place, Postgres, "n bigint, at timestamptz")
    job.write({"n": 1e17, "at": 1715594400123456789}).once().exits(0)
    target.holds((10**17, 1715594400123456), columns="n, extract(epoch FROM at) * 1000000")


def test_keys_that_only_the_server_finds_equal_and_deferred_constraints(place):
    target = Postgres(place)
    target.sql("CREATE TABLE t (k int PRIMARY KEY, v int REFERENCES t INITIALLY DEFERRED)")
    job = Job(place, "keyed():" + target.to('key = "k"', f"{target.schema}.t"))
    job.pairs(("2", 2), ("1", 1), ("01", 2), ("3", 9)).once().exits(0)
    target.holds((1, 2), (2, 2))
    check_equal(target.refused(), [["3", 9]], "the refused rows")
    job.pairs(("4", 2), ("04", None)).once().exits(0)
    target.holds((1, 2), (2, 2))


def test_a_view_takes_rows_without_copy(place):
    target, job = writing(place, Postgres, "")
    target.sql("CREATE TABLE log (n int); CREATE VIEW t AS TABLE log")
    job.add().once().exits(0)
    job.check_log(target)


def test_a_record_keeps_all_digits_of_its_numbers(place):
    target, job = writing(place, Postgres, "s text, i int", "create = true")
    long = "12345678901234567.89"
    place.write("in/1", f'{{"n": {long} , "i": 1.0000000000000000, "s": {long} }}\n')
    job.once().exits(0)
    target.holds((long, 1, long, "numeric"), columns="s, i, n::text, pg_typeof(n)::text")


def test_a_table_that_cannot_be_created_ends_the_job(place):
    job = Job(place, "records:" + Postgres(place).to("create = true", "misspelt.t"))
    job.add().once().exits(1).says('schema "misspelt" does not exist', "--skip-epoch")


def test_a_character_that_the_database_lacks_refuses_only_its_row(place):
    Postgres(place).sql("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
    target, wrong = Postgres(place, database="latin"), {"s": "é\\€😀"}
    job = Job(place, "records:" + target.to("create = true"))
    place.write("in/1", f'{{"s": "é"}}\n{json.dumps(wrong, ensure_ascii=False)}\n')
    job.once().exits(0)
    target.holds(("é",))
    check_equal(target.refused(), [wrong], "the refused rows")


def test_a_field_that_the_key_displaces_is_reported(place):
    target, job = writing(place, Sqlite, "id text PRIMARY KEY", 'key = "id"', "keyed()")
    job.pairs((1, {"id": "1"})).once().exits(0).says_not("two values")
    job.pairs((2, {"id": 3})).once().exits(0).says('two values for the column "id"')
    target.holds(("1",), ("2",))


def test_a_trigger_may_ignore_a_conflict_but_a_table_cannot_roll_back(place):
    target, job = writing(place, Sqlite, "n int")
    target.sql("CREATE TABLE seen (n UNIQUE)")
    target.sql("CREATE TRIGGER g AFTER INSERT ON t BEGIN INSERT OR IGNORE INTO seen VALUES (1); END")
    job.add(2).once().exits(0)
    target.holds((0,), (1,))
    target.sql("DROP TABLE t")
    target.sql("CREATE TABLE t (n int UNIQUE ON CONFLICT ROLLBACK)")
    job.write({"n": 5}, {"n": 5}).once().exits(0)
    target.holds((5,))


def test_a_default_may_be_a_bare_word(place):
    target, job = writing(place, Sqlite, "n int, s text DEFAULT fresh, b DEFAULT true")
    job.write({"n": 1, "s": None, "b": None}).once().exits(0)
    target.holds((1, "fresh", 1))


@pytest.mark.parametrize("kind", SQL)
def test_each_percentile_is_a_column_with_room_for_fractions(place, kind):
    target = kind(place)
    job = Job(place, 'records:key_by("k"):running():percentiles("v", { 50, 99.9 }):'
              + target.to('create = true, key = "k"'))
    job.pairs(("a", 1), ("a", 2), ("a", 7)).once().exits(0)
    target.holds(("a", 2, 7), columns="k, p50, p99_9")
    job.pairs(*[("a", 0.25)] * 4).once().exits(0)
    target.holds(("a", 0.25, 7), columns="k, p50, p99_9")
