"""Goal: a move to v2 keeps each state and folder whose meaning stays, and names the others."""
import pytest

from harness import check_equal

CSV, JSON = 'format = "csv"', 'format = "json"'
COUNT = ":running():count():to_stdout()"
DAYS = ':event_time("t"):key_by("k"):tumbling("1d", {zone = "Asia/Tokyo"}):count()'


def write(place, module, source, steps):
    place.write("job.lua", f"""local mill = require "{module}"
local job = mill.job("j")
job:file_stream("in", {{{source}}}){steps}
return job
""")


def run(place, module, source, steps):
    write(place, module, source, steps)
    return place.run("run", "--once", "job.lua")


def move(place, text, source, steps, added=""):
    """Both editions get the same records."""
    place.write("in/1", text)
    run(place, "tidemill", source, steps).exits(0)
    place.write("in/2", text)
    return run(place, "tidemill.v2", source + added, steps).exits(0)


@pytest.mark.gate
def test_a_state_with_an_empty_key_is_rebuilt_with_those_after_it(place):
    steps = ':drop_duplicates{"a", "b"}:key_by(e -> 1)' + COUNT
    result = move(place, "a,b\n,1\n1,\n", CSV, steps).says('"" in a key', "a state before it")
    check_equal(set(result.out.split()) - {b"[1,2]"}, set(), "other counts")


@pytest.mark.parametrize("key", ["e.n / 1000000000", "tonumber(e.n)"])
def test_a_key_that_was_rounded_is_rebuilt(place, key):
    steps = f":key_by(e -> {key})" + COUNT
    result = move(place, '{"n":1790123456789012481}\n', JSON, steps).says("or tonumber")
    check_equal(result.out[-4:], b",2]\n", "the count")
    write(place, "tidemill", JSON, steps)
    assert b"arithmetic or tonumber" in place.run("lint", "--edition", "2", "job.lua").out


@pytest.mark.parametrize("text, steps, reason", [
    ('{"n":89490200001234567891}\n', ":key_by(e -> e.n % 10)", "arithmetic"),
    ('{"n":null}\n', ":key_by(e -> mill.json.encode(mill.with(e, {z = 1})))", "nulls")])
def test_a_key_that_changes_with_the_edition_is_rebuilt(place, text, steps, reason):
    result = move(place, text, JSON, steps + COUNT).says(reason)
    check_equal(result.out[-4:], b",2]\n", "the count")


@pytest.mark.parametrize("text, source, key, added", [
    ('{"n":15}\n', JSON, "e.n % 10", ""),
    ('{"n":15}\n', JSON, "mill.json.encode(e)", ""),
    ("a,b\n1,\n", CSV, "e.a", ""),
    ("a,b\n1,\n", CSV, 'e.b or ""', ""),
    ("a,b\n1,\n", CSV, "e.b", ", null = false"),
    ('{"n":15}\n', JSON, "tonumber(e.n) / 10", ""),
    ("<13>1 2024-05-13T00:00:00Z h a - - - x\n", 'format = "syslog"', "e.message",
     ", repeats = false"),
])
def test_a_state_whose_keys_stay_is_kept(place, text, source, key, added):
    result = move(place, text, source, f":key_by(e -> {key})" + COUNT, added)
    check_equal(result.says_not("warning", "built").out[-4:], b",2]\n", "the count")


def test_lint_names_an_update_that_gets_nulls(place):
    write(place, "tidemill", CSV,
          ':to_sqlite{file = "a.db", table = "t", key = "k", missing = "keep"}')
    assert b"writes NULL over" in place.run("lint", "--edition", "2", "job.lua").out


@pytest.mark.parametrize("form, choice", [
    (CSV, "false"), ('format = "parquet"', "true"), ('partition_by = "window_start"', "true")])
def test_a_folder_with_bounds_in_utc_needs_a_choice(place, form, choice):
    place.write("in/1", '{"k":"a","t":1715558400000}\n')
    steps = DAYS + ':to_files("out", {' + form + "%s})"
    run(place, "tidemill", JSON, steps % "").exits(0)
    place.write("in/2", '{"k":"a","t":1715758400000}\n')
    run(place, "tidemill.v2", JSON, steps % "").exits(3).says("local_times = false")
    run(place, "tidemill.v2", JSON, steps % f", local_times = {choice}").exits(0)
    run(place, "tidemill.v2", JSON, steps % "").exits(0 if choice == "true" else 3)
