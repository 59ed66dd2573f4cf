"""Goal: in v2, a table gets the right rows without a warning, or refuses them."""
import contextlib
import sqlite3

import pytest

from harness import check_equal

CSV = '{format = "csv", types = {at = "time"}}'
JSON = '{format = "json"}'


def run(place, source, steps, options, module="tidemill.v2"):
    place.write("job.lua", f"""local mill = require "{module}"
local job = mill.job("j")
job:file_stream("in", {source}){steps}
   :to_sqlite{{file = "a.db", table = "t", create = true, {options}}}
return job
""")
    return place.run("run", "--once", "job.lua")


def query(place, statement):
    with contextlib.closing(sqlite3.connect(place / "a.db")) as db:
        return db.execute(statement).fetchall()


@pytest.mark.gate
def test_a_key_does_not_replace_another_field(place):
    place.write("in/1", '{"a":"x","b":"x"}\n{"a":"x","b":"y"}\n')
    run(place, JSON, ':key_by("a")', 'key = "b"').exits(0).says("different values")
    check_equal(query(place, "select count(*) from tidemill_refused"), [(1,)], "refused")


def test_a_key_replaces_the_field_that_it_is_made_of(place):
    place.write("in/1", '{"a":"X"}\n')
    steps = ":key_by(e -> e.a:lower()):running():last()"
    run(place, JSON, steps, 'key = "a"').exits(0).says_not("warning")
    check_equal(query(place, "select * from t"), [("x",)], "the rows")


@pytest.mark.gate
@pytest.mark.parametrize("first, wanted", [("tidemill.v2", "2024-05-13 00:00:00"),
                                           ("tidemill", 1715558400000)])
def test_a_time_is_a_time_unless_its_column_has_numbers(place, first, wanted):
    steps = ':key_by("k"):running():summarize{seen = mill.max("at"), n = mill.count()}'
    place.write("in/1", "k,at\na,2024-05-13\nb,2024-05-13\n")
    run(place, CSV, steps, 'key = "k"', first).exits(0)
    place.write("in/2", "k,at\na,2024-05-12\n")
    run(place, CSV, steps, 'key = "k"').exits(0).says_not("warning", "rebuil")
    check_equal(query(place, "select seen, n from t order by k"), [(wanted, 2), (wanted, 1)], "t")


@pytest.mark.parametrize("kind", ["text", "datetime"])
@pytest.mark.parametrize("first, wanted", [("tidemill.v2", "2024-05-13 00:00:00"),
                                           ("tidemill", "1715558400000")])
def test_a_key_column_keeps_the_form_of_its_times(place, kind, first, wanted):
    query(place, f"create table t (at {kind} primary key, v)")
    for name, module in ("a", first), ("b", "tidemill.v2"):
        place.write(f"in/{name}", f"at,v\n2024-05-13,{name}\n")
        run(place, CSV, "", 'key = "at"', module).exits(0)
    check_equal(query(place, "select cast(at as text), v from t"), [(wanted, "b")], "the rows")


def test_nulls_and_missing_fields_get_their_defaults_quietly(place):
    query(place, "create table t (k primary key, a not null default 7, b)")
    place.write("in/1", '{"k":1,"a":null,"b":1,"c":null}\n{"k":2,"a":1}\n')
    run(place, JSON, ":map(e -> mill.copy(e))", 'key = "k"').exits(0).says_not("warning")
    check_equal(query(place, "select * from t"), [(1, 7, 1), (2, 1, None)], "the rows")


def test_a_local_date_needs_one_zone(place):
    query(place, "create table t (key, window_start date, value)")
    place.write("in/1", "k,at\nAsia/Tokyo,2024-05-13\n")
    steps = ':event_time("at"):key_by("k"):tumbling("1d", {zone = k -> k}):count()'
    run(place, CSV, steps, "").exits(1, 2).says("local_times = false")
    run(place, CSV, steps, "local_times = false").exits(0).says_not("warning")


@pytest.mark.gate
@pytest.mark.parametrize("edit, wanted", [
    (':key_by("d"):values()', [(1, "a"), (2, "a")]),
    (':key_by("d"):map_values(e -> {d = e.d})', [("a", "a")]),
    (':key_by("id")', None)])
def test_rows_that_wait_keep_their_check_of_keys(place, edit, wanted):
    place.write("in/1", '{"id":1,"d":"a"}\n{"id":2,"d":"a"}\n')
    run(place, JSON, ':key_by("d")', 'key = "id"').exits(1).says("put values")
    result = run(place, JSON, edit, 'key = "id"')
    if wanted is None:
        result.exits(1).says("put values")
        return
    result.exits(0).says_not("warning")
    check_equal(query(place, "select id, d from t order by id"), wanted, "the rows")


SALES = "shop,item,at\nn,tea,2024-05-13T00:00:00Z\n" + "n,tea,2024-05-13T01:00:00Z\n" * 2
HOURS = ':event_time("at"):key_by("item"):tumbling("1h"):count()'


@pytest.mark.parametrize("step", [":map(|k, n| -> {item = k, n = n})",
                                  ":map_to_pair(function(k, n) return k, {n = n} end)"])
def test_a_table_keeps_the_last_window_after_a_map(place, step):
    place.write("in/1", SALES)
    run(place, CSV, HOURS + step, 'key = "item"').exits(2).says('keep = "last"')
    run(place, CSV, HOURS + step, 'key = "item", keep = "last"').exits(0).says_not("warning")
    check_equal(query(place, "select item, n from t"), [("tea", 2)], "the rows")


def test_the_parts_of_a_key_can_go_into_each_others_columns(place):
    place.write("in/1", SALES)
    steps, key = ':key_by{"shop", "item"}:running():count()', 'key = {"item", "shop"}'
    run(place, CSV, steps, key).exits(2).says("make records directly before the output")
    steps += ":map(|k, v| -> {item = k[1], shop = k[2], n = v})"
    run(place, CSV, steps, key).exits(0).says_not("warning")
    check_equal(query(place, "select item, shop, n from t"), [("n", "tea", 3)], "the rows")


def test_an_id_that_is_too_large_names_the_type_that_holds_it(place):
    place.write("in/1", '{"id":5}\n{"id":18000000000000000001}\n')
    run(place, JSON, "", 'columns = {id = "integer"}').exits(0).says('as "string" in `columns`')
