"""Targets with a key have the current rows after each batch, and those that append get nulls.

moving_rows.py has the input and the oracle. tests/databases has PostgreSQL and Redis.
"""
import contextlib
import csv
import json
import re
import sqlite3
import time
import urllib.request

import pytest

import stepping
from harness import WAIT_S, Wrong, check, check_equal, wait_until
from moving_rows import ROWS, by_city, lines, steps
from web_server import serve

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def write_job(place, body):
    (place / "in").mkdir(exist_ok=True)
    place.write("job.lua", f"""local mill = require "tidemill"
        local job = mill.job("job", {{ workers = 2 }})
        local records = job:file_stream("in", {{ format = "json" }})
        local function to(stream, name, options)
           options.file, options.table, options.create = name .. ".db", "t", true
           options.id = name
           stream:to_sqlite(options)
        end
        {ROWS}{body}
        return job""")


def start(place, body, *arguments):
    write_job(place, body)
    return stepping.start(place, "job.lua", *arguments)


def select(place, name, columns, table="t"):
    with contextlib.closing(sqlite3.connect(place / f"{name}.db", timeout=30)) as connection:
        return sorted(connection.execute(f"SELECT {columns} FROM {table}"))


def url_of(job):
    said = r"is at (http://127.0.0.1:\d+/)"
    job.wait_for_text(said)
    return re.search(said, job.err())[1]


def check_no_failure(job):
    check_equal(job.advance()["failed"], 0, "failed records")
    job.stop().says_not("dead letter|refused")


@pytest.mark.gate
def test_a_table_has_the_current_rows_whatever_fills_its_key(place):
    job = start(place, """
        to(rows:filter(function(_, r) return r.n < 100 end), "own", { key = "id" })
        to(rows:values(), "field", { key = "CITY" })
        to(rows, "both", { key = { "k", "city" }, missing = "keep" })
        to(rows:values():key_by("city"), "moved", { key = "k", value = "whole" })
        to(rows:map_to_pair(function(id, r) return { k = id, c = r.city }, r.n end), "object",
           { key = { "c", "k" } })
        to(rows:map(function(_, r) return r.city end), "whole", { key = "name", value = "name" })
        """)
    for records, rows in steps():
        job.feed("in/a", lines(records))
        cities = sorted(by_city(rows).items())
        pairs = sorted((r["id"], r["city"], r["n"]) for r in rows)
        for name, columns, wanted in (
                ("own", "id, city, n", [pair for pair in pairs if pair[2] < 100]),
                ("field", "city, n", cities), ("both", "k, city, n", pairs),
                ("moved", "k, whole ->> 'n'", cities), ("object", "k, c, value", pairs),
                ("whole", "name", [(city,) for city, _ in cities])):
            check_equal(select(place, name, columns), wanted, f"{name} after {records}")
    job.wait_for_text('several current rows have the key "Oslo"')
    check_no_failure(job)


@pytest.mark.quick
def test_a_key_in_a_field_moves_straight_after_running(place):
    job = start(place, 'to(records:key_by("id"):running():last(), "t", { key = { "id", "city" } })')
    job.feed("in/a", lines([{"id": 1, "city": "Rome"}]))
    job.feed("in/a", lines([{"id": 1, "city": "Oslo"}]))
    check_equal(select(place, "t", "id, city"), [(1, "Oslo")], "rows")


def test_one_key_as_a_number_and_as_a_text_is_claimed_twice(place):
    job = start(place, 'to(rows:values(), "t", { key = "code" })')
    job.feed("in/a", lines([{"id": 1, "code": 7}]))
    job.feed("in/a", lines([{"id": 2, "code": "7"}]))
    job.feed("in/a", lines([{"id": 2, "gone": True}]))
    check_equal(select(place, "t", "id"), [(1,)], "rows")
    check_equal(job.feed("in/a", lines([{"id": 1}]))["failed"], 1, "rows without the key")
    job.wait_for_text('no value for the key "code"')


def test_a_script_that_makes_other_keys_deletes_the_old_ones(place):
    job = start(place, 'to(rows, "t", { key = "k" })')
    job.feed("in/a", lines({"id": i, "n": i} for i in (1, 2, 3)))
    for steps_before, wanted in ((":map_keys(function(k) return k + 1 end)", [2, 3, 4]),
                                 ("", [1, 2, 3])):
        job.stop()
        write_job(place, f'to(rows{steps_before}, "t", {{ key = "k" }})')
        job = stepping.start(place, "job.lua", at=None)
        job.advance()
        check_equal(select(place, "t", "k, n"), list(zip(wanted, (1, 2, 3))), "rows")


@pytest.mark.quick
def test_a_session_that_shrinks_keeps_the_row_of_its_start(place):
    job = start(place, """
        local visits = records:event_time("t", { max_delay = "1ms" })
           :map_to_pair(function(r) return r.id, r.gone and mill.null or r end):latest()
        local counts = visits:values():key_by("city")
           :session("10ms", { correct_for = "1h" }):count()
        to(counts, "t", { key = { "city", "window_start" } })
        counts:to_metrics("visits")
        """, "--http", "0")
    job.feed("in/a", lines({"id": i, "t": 100 + 5 * i, "city": "Rome"} for i in range(3)))
    job.feed("in/a", lines([{"id": 9, "t": 500, "city": "Oslo"}]), batches=2)
    check_equal(select(place, "t", "window_start, window_end, value"), [(100, 120, 3)], "rows")
    job.feed("in/a", lines([{"id": 2, "t": 111, "gone": True}]))
    check_equal(select(place, "t", "window_start, window_end, value"), [(100, 115, 2)], "rows")
    url = url_of(job)
    wait_until(lambda: read_series(url, "visits") == {"Rome": 2}, "the series has 2 visits")


@pytest.mark.gate
def test_elasticsearch_has_the_current_rows_also_after_its_ids_change(place):
    documents = {}

    def bulk(request):
        actions = map(json.loads, request.body.splitlines())
        for action in actions:
            (verb, target), = action.items()
            documents.pop(target["_id"], None)
            documents.update({target["_id"]: next(actions)["n"]} if verb == "index" else {})
        request.answer(200, '{"errors":false}')
    with serve(bulk) as server:
        body = f'rows:values():to_http {{ url = "{server.url}", format = "elastic", key = %s }}'
        job, name = start(place, body % '"city"'), str
        for number, (records, rows) in enumerate(steps()):
            if number == 4:
                job.stop()
                write_job(place, body % "function(r) return r.city:upper() end")
                job, name = stepping.start(place, "job.lua", at=None), str.upper
            job.feed("in/a", lines(records))
            check_equal(documents, {name(city): n for city, n in by_city(rows).items()}, "index")
        check_no_failure(job)


def wait_for_charts(events, wanted):
    """The chart "newest" has only the rows of the last batch."""
    charts, end = {}, time.monotonic() + WAIT_S
    while time.monotonic() < end:
        if events.readline() != b"event: charts\n":
            continue
        for chart in json.loads(events.readline().removeprefix(b"data: ")):
            charts[chart["title"]] = {key: value for _, key, value in chart["rows"]}
        if (all(charts[title] == wanted for title in ("pairs", "records", "timed"))
                and charts["newest"].items() <= wanted.items()):
            return
    raise Wrong(f"the charts have {charts}, not {wanted}")


def read_series(url, name):
    with DIRECT.open(url + "metrics") as answer:
        found = re.findall(rf'^{name}{{\w+="(\w+)"}} (\d+)$', answer.read().decode(), re.M)
    return {city: int(n) for city, n in found}


@pytest.mark.gate
def test_charts_and_metrics_show_the_current_rows(place):
    job = start(place, """
        local numbers = rows:map_to_pair(function(_, r) return r.city, r.n end)
        numbers:to_dashboard("pairs", { kind = "bar" })
        rows:values():to_dashboard("records", { key = "city", value = "n" })
        rows:values():to_dashboard("timed", { key = "city", value = "n", time = "id" })
        numbers:to_dashboard("newest", { kind = "bar", keep = "newest" })
        numbers:to_metrics("pairs")
        rows:values():to_metrics("records", { labels = "city", value = "n" })
        """, "--http", "0")
    url = url_of(job)
    with DIRECT.open(url + "events", timeout=WAIT_S) as events:
        for records, rows in steps():
            job.feed("in/a", lines(records))
            wanted = by_city(rows)
            wait_for_charts(events, wanted)
            for name in "pairs", "records":
                wait_until(lambda: read_series(url, name) == wanted, f"{name} is {wanted}")
    check_no_failure(job)


@pytest.mark.gate
def test_outputs_that_append_get_a_null(place):
    with serve() as server:
        job = start(place, f"""
            rows:to_stdout()
            rows:print()
            rows:to_files("text", {{ format = "text" }})
            rows:to_files("csv", {{ format = "csv" }})
            rows:to_files("parquet", {{ format = "parquet" }})
            rows:to_files("typed",
               {{ format = "csv", columns = {{ "key", "city", {{ "n", "integer" }} }} }})
            rows:to_files("parts", {{ partition_by = "city" }})
            rows:to_http {{ url = "{server.url}", format = "loki",
               labels = function(_, r) return {{ city = r.city }} end }}
            rows:for_each_batch(function(batch)
               for id, r in batch:each() do print(id, r) end
            end)
            to(rows, "log", {{}})
            rows:values():to_files("records")
            """)
        job.feed("in/a", lines([{"id": 1, "city": "Rome", "n": 5}]))
        job.feed("in/a", lines([{"id": 1, "gone": True}]))
        job.wait_for_text("to_files: latest .* a record without a key cannot show")
        check_no_failure(job)
    stream, = json.loads(server.requests[-1].body)["streams"]
    check_equal((stream["stream"], stream["values"][0][1]), ({"city": "Rome"}, "[1,null]"), "Loki")
    for text in "[1,null]\n", "(1,null)\n", "1\tnil\n":
        check(text in job.out().decode() + job.err(), "{!r} is not in {}", text, job.out())

    def last(folder):
        return sorted((place / folder).glob("part-*"))[-1]
    check_equal(last("text").read_text(), "(1,null)\n", "text")
    check_equal(last("parts/city=Rome").read_text(), "[1,null]\n", "the partition")
    for folder in "csv", "typed":
        row, = csv.DictReader(last(folder).read_text().splitlines())
        check_equal({name: text for name, text in row.items() if text}, {"key": "1"}, folder)
    check_equal(len(list((place / "parquet").glob("part-*"))), 2, "files of Parquet")
    check_equal(select(place, "log", "key, city IS NULL"), [(1, 0), (1, 1)], "the table")


def test_diff_takes_two_deletions_of_a_key_for_equal(place):
    body = 'to(rows:map(function(_, r) return { city = r.city, n = r.n * %d } end), "t", ' \
           '{ key = "city" })'
    job = start(place, body % 1)
    job.feed("in/a", lines([{"id": 1, "city": "Rome", "n": 5}, {"id": 2, "city": "Oslo", "n": 1}]))
    job.feed("in/a", lines([{"id": 1, "gone": True}]))
    job.stop()
    write_job(place, body % 2)
    said = place.run("diff", "job").exits(1).out.decode()
    check("Oslo" in said and "Rome" not in said, "only Oslo differs:\n{}", said)
