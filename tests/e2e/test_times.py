"""Times whose meaning depends on their file, their zone or an option. Python's zoneinfo, and the
instants from which the input was written, are the oracle."""
import datetime
import functools
import gzip
import json
import os
import random
import sqlite3
from zoneinfo import ZoneInfo

import pytest

import jobs
import oracle
import stepping
from harness import check_equal

UTC = datetime.timezone.utc
BERLIN = ZoneInfo("Europe/Berlin")
FALL = 1729990800  # 2024-10-27: 03:00 in Berlin becomes 02:00


def write(place, stream, options=""):
    place.write("job.lua", f'local mill = require "tidemill"\n'
                           f'local job = mill.job("job", {{{options}}})\n{stream}\nreturn job\n')


def rows(result):
    return oracle.json_lines(result.exits(0).out)


@functools.cache
def local(second, form="%Y-%m-%d %H:%M:%S", zone=BERLIN):
    return datetime.datetime.fromtimestamp(second, zone).strftime(form)


# --- the hour that comes twice ---

ZONE = 'zone = "Europe/Berlin"'
FORMS = {  # a line; the source, which gives {n =, at =}
    "csv": (lambda n, s: f'{n},"a,b",{local(s - 2000)}Z,{local(s)}',
            'file_stream("in", {format = "csv", columns = {"n", "x", "y", "at"}, '
            f'types = {{n = "number", at = "time"}}, {ZONE}, LIMIT}})'),
    "json": (lambda n, s: f'{{"n": {n}, "begun": "{local(s - 2000)}", "at": "{local(s)}"}}',
             'file_stream("in", {format = "json", LIMIT}):map(function(e) '
             f'return {{n = e.n, at = mill.time(e.at, {{{ZONE}}})}} end)'),
    "no year": (lambda n, s: f"{local(s, '%b %e %H:%M:%S')} {n} box",
                'file_stream("in", {format = "pattern", pattern = "<at:time> <n:number> <_>", '
                f'year = 2024, {ZONE}, LIMIT}})'),
    "several lines": (lambda n, s: f"{local(s)} {n} failed\r\n\tat main\n",
                      'file_stream("in", {format = "pattern", record_begins = "<at:time> ", '
                      f'pattern = "<at:time> <n:number> <_>", {ZONE}, LIMIT}})'),
}


def read_back(place, form, seconds, limit="", name="a.log", runs=1):
    line, source = FORMS[form]
    lines = [line(n, s) + "\n" for n, s in enumerate(seconds)]
    write(place, f"job:{source.replace('LIMIT', limit)}"
                 ":map(function(e) return {e.n, e.at / 1000} end):to_stdout()", "workers = 3")
    place.write(f"in/{name}", "")
    came, said = [], ""
    for run in range(runs):
        part = "".join(lines[len(lines) * run // runs:len(lines) * (run + 1) // runs]).encode()
        place.append(f"in/{name}", gzip.compress(part) if name.endswith(".gz") else part)
        result = jobs.run_once(place)
        came, said = came + rows(result), said + result.err
    check_equal([s for _, s in sorted(came)], list(seconds), "the times")
    return said


@pytest.mark.gate("several_lines")
@pytest.mark.parametrize("form", FORMS)
def test_the_repeated_hour_follows_the_order_whatever_the_batches_and_restarts(place, form):
    chance = random.Random(1)
    seconds = [s + chance.randint(-20, 20) for s in range(FALL - 4000, FALL + 4000, 2)]
    check_equal(read_back(place, form, seconds, "max_records_per_batch = 700", runs=5), "", "said")


@pytest.mark.gate("a.log")
@pytest.mark.parametrize("name", ("a.log", "a.log.gz"))
def test_the_repeated_hour_is_known_in_blocks_far_from_its_beginning(place, name):
    seconds = [FALL - 3700 + n // 20 for n in range(148000)]  # three blocks
    check_equal(read_back(place, "json", seconds, name=name), "", "said")


ORDERS = {
    "newest first": range(FALL + 7200, FALL - 7200, -900),
    "hourly": range(FALL - 4 * 3600, FALL + 4 * 3600, 3600),
    "three an hour": [s for s in range(FALL - 5 * 3600, FALL + 4 * 3600, 3600) for _ in range(3)],
    "one series after another": [*range(FALL - 7200, FALL + 7200, 1800)] * 2,
}


@pytest.mark.gate("three_an_hour")
@pytest.mark.parametrize("order", ORDERS)
def test_the_repeated_hour_of_a_table(place, order):
    check_equal(read_back(place, "csv", ORDERS[order], "max_records_per_batch = 4"), "", "said")


@pytest.mark.gate
def test_the_repeated_hour_of_received_input_is_the_first_and_is_said(place):
    write(place, f"job:stdin():map(function(s) return mill.time(s, {{{ZONE}}}) end):to_stdout()")
    with open(place.write("lines", f"{local(FALL - 60)}\n{local(FALL)}\n")) as lines:
        result = jobs.run_once(place, stdin=lines).says("2 records have a time that was guessed")
    check_equal(rows(result), [1000 * (FALL - 60), 1000 * (FALL - 3600)], "the times")


# --- years ---

NEW_YEAR = 1609459200  # 2021


def read_without_year(place, seconds, written, options=""):
    text = "".join(f"{local(s, '%b %e %H:%M:%S', UTC)} 2024 up\n" for s in seconds)
    os.utime(place.write("in/messages", text), (written, written))
    write(place, 'job:file_stream("in", {format = "pattern", pattern = "<at:time> <pid> <rest>", '
                 f"max_records_per_batch = 2, {options}}})"
                 ":map(function(e) return e.at / 1000 end):to_stdout()")
    return jobs.run_once(place)


@pytest.mark.gate("_")
@pytest.mark.parametrize("options", ("", 'time_format = "%b %d %H:%M:%S"'))
def test_a_missing_year_is_that_before_the_file_was_written(place, options):
    seconds = [NEW_YEAR + day * 86400 for day in (-307, -40, -1, 0, 3)]  # from 29 February on
    result = read_without_year(place, seconds, seconds[-1] - 3600, options)
    check_equal(rows(result.says("choose with year = 2020").says_not("guessed")), seconds, "times")


@pytest.mark.gate("-20_-1_0_70")
@pytest.mark.parametrize("days", ((-20, -1, 0, 70), (300, 299, 100, 1)))
def test_the_option_year_is_that_in_which_a_file_begins(place, days):
    seconds = [NEW_YEAR + day * 86400 for day in days]
    result = read_without_year(place, seconds, 1700000000, f"year = {local(seconds[0], '%Y')}")
    check_equal((rows(result), result.err), (seconds, ""), "times")


@pytest.mark.quick
def test_a_year_that_is_far_from_the_first_of_the_file_is_said(place):
    seconds = [NEW_YEAR + day * 86400 for day in (100, 101, 130)]
    read_without_year(place, seconds, NEW_YEAR + 110 * 86400).says(
        r'1 record has a time that was guessed: in/messages:3: "May 11 00:00:00" has no year')


# --- guesses ---

GUESSES = {
    "twelve digits": (["202405131000"], 1, "milliseconds, which gives the year 1976; choose with"),
    "a short date": (["2024-05-13", "240514", "2024-05-15"], 1, "1970, far from the other records"),
    "a date among counts": (["1000", "2000", "3000", "19991231"], 1, "is read as a date"),
    "CST": (["Mon May 13 10:00:00 CST 2024"] * 3, 3, "also that of China"),
    "forms that agree": (["2024-05-13", "1715594400", "20240513", "1715594400000"], 0, ""),
    "counts": (["0", "1000", "5000"], 0, ""),
}


@pytest.mark.gate("a_date_among_counts")
@pytest.mark.parametrize("name", GUESSES)
def test_a_guess_that_may_be_wrong_is_said_and_counted(place, name):
    values, count, words = GUESSES[name]
    place.write("in/a.csv", "n,at\n" + "".join(f"1,{value}\n" for value in values))
    write(place, 'job:file_stream("in", {format = "csv", types = {at = "time"}})'
                 ':map(function(e) return e.at end):to_stdout()')
    running = stepping.start(place, "job.lua")
    running.advance()
    if count > 0:
        running.wait_for_text(f"{count} records? ha(s|ve) a time that was guessed.*{words}")
        stats = json.loads(place.run("stats", "--json", "job").exits(0).out)
        check_equal(stats["sources"][0]["guessed_times"], count, "the count")
    check_equal(len(running.out().splitlines()), len(values), "the rows")
    running.signal(15)
    running.wait().exits(0).says_not("guessed" if count == 0 else "failed")


AT_PROMPT = {
    "a time that was guessed": 'mill.file("a.csv"):map(function(e) return mill.time(e.day) end)',
    "record_begins must match": 'mill.file("a.csv", {format = "text", record_begins = "4<n>"})',
}


@pytest.mark.gate("record_begins_must_match")
@pytest.mark.parametrize("words", AT_PROMPT)
def test_the_prompt_tells_of_doubts_once(place, words):
    place.write("a.csv", "day,n\n45425,1\n")
    result = place.run("repl", "-e", AT_PROMPT[words]).exits(0)
    check_equal(result.err.count(words), 1, "warnings")


@pytest.mark.quick("3600")
@pytest.mark.parametrize("apart", [0, 3600])
def test_one_text_in_two_fields_is_said_if_their_hours_differ(place, apart):
    seconds = range(FALL - 10800, FALL + 10800, 900)
    place.write("in/a", "".join(json.dumps({"begun": local(s - apart), "at": local(s)}) + "\n"
                                for s in seconds))
    write(place, 'job:file_stream("in", {format = "json"})'
                 f":map(function(e) return mill.time(e.at, {{{ZONE}}}) / 1000 end):to_stdout()")
    result = jobs.run_once(place)
    if apart:
        result.exits(0).says("4 records have a time that was guessed.*comes twice")
    else:
        check_equal((rows(result), result.err), (list(seconds), ""), "rows and messages")


# --- windows ---

def window_starts(zone, size, day):
    """Of three days, by looking at the clocks each minute."""
    starts = []
    minutes = [(s, datetime.datetime.fromtimestamp(s, zone))
               for s in range(day - 3 * 86400, day + 3 * 86400, 60)]
    for date in sorted({t.date() for _, t in minutes})[1:-1]:
        own = [(s, (t.hour * 60 + t.minute) // size) for s, t in minutes if t.date() == date]
        if len(own) % size == 0:
            starts += [s for s, _ in own[::size]]
        else:
            starts += [min(s for s, k in own if k == part) for part in sorted({k for _, k in own})]
    return starts


DAYS = (("Europe/Berlin", FALL), ("Europe/Berlin", 1711846800), ("Asia/Kathmandu", FALL),
        ("Australia/Lord_Howe", 1712415600), ("America/Sao_Paulo", 1541300400), ("-03:30", FALL))


@pytest.mark.gate("Europe_Berlin_1729990800")
@pytest.mark.parametrize("where", DAYS)
def test_windows_in_a_zone_have_any_size_that_divides_a_day(place, where):
    name, day = where
    zone = datetime.timezone(-datetime.timedelta(minutes=210)) if ":" in name else ZoneInfo(name)
    sizes = (15, 40, 60, 120, 360, 1440)
    seconds = range(day - 86400, day + 86400, 300)
    place.write("in/a", "".join(f"{1000 * s}\n" for s in seconds))
    write(place, 'local pairs = job:text_file_stream("in", {max_records_per_batch = 100})'
                 ":event_time(tonumber):key_by(function() return 1 end)\n" + "\n".join(
                     f'pairs:tumbling("{size}m", {{zone = "{name}"}}):count():map(function(_, n, w)'
                     f" return {{{size}, w.start_ms / 1000, w.end_ms / 1000, n}} end):to_stdout()"
                     for size in sizes))
    wanted = []
    for size in sizes:
        starts = window_starts(zone, size, day)
        wanted += [[size, a, b, n] for a, b in zip(starts, starts[1:])
                   if (n := sum(a <= s < b for s in seconds))]
    check_equal(sorted(rows(jobs.run_once(place))), wanted, "the windows")


@pytest.mark.gate
def test_two_windows_with_one_local_time_as_their_key_are_said(place):
    database = sqlite3.connect(place / "t.db")
    database.execute("CREATE TABLE t (k, window_start timestamp, value, "
                     "PRIMARY KEY (k, window_start))")
    place.write("in/a", f"{1000 * FALL - 1}\n")
    write(place, 'job:text_file_stream("in"):event_time(tonumber):key_by(function() return 1 end)'
                 f':tumbling("1h", {{{ZONE}}}):count()'
                 ':to_sqlite {file = "t.db", table = "t", key = {"k", "window_start"}}')
    jobs.run_once(place).exits(0).says_not(jobs.WARNING)
    place.append("in/a", f"{1000 * FALL}\n")
    jobs.run_once(place).exits(0).says("two windows have the same local time")
