"""Windows without gaps: the rows are those of an independent computation, through late records,
restarts, silence and changes of the script."""
import json
import random
import re
import time
import urllib.request

import pytest

import corrections_oracle
import fill_oracle
import jobs
import oracle
import stepping
import windows_oracle
from fill_oracle import table_of
from harness import SLOW, check, check_equal
from test_corrections import feed
from test_windows import PARSE

SHAPES = {"tumbling": ("tumbling('20ms'", 20, 20), "sliding": ("sliding('50ms', '15ms'", 50, 15)}
FILLS = [(fill, fill_for, gaps_only) for fill in ("previous", 0) for fill_for in (20, 70, 400)
         for gaps_only in (False, True)]


def write_job(place, body, timing="max_delay = '0ms'", options=""):
    jobs.script(place, PARSE.replace("max_delay = '@DELAY@ms'", timing) + body, options)


def write_sums(place, given, **more):
    write_job(place, f"keyed:tumbling('1s', {{{given}}}):sum():to_files('out')", **more)


def seconds(place, key=b"a"):
    """A key's rows, in order: (the window's start in seconds, value, whether it is filled)."""
    return [(window[b"start_ms"] // 1000, value, window.get(b"filled", False))
            for k, value, window in oracle.part_rows(place / "out") if k == key]


def run_with(place, records, *options):
    feed(place, records)
    return jobs.run_once(place, "job.lua", *options).exits(0)


def check_table(came, wanted, what):
    check_equal(sorted(came.items() - wanted.items())[:3], sorted(wanted.items() - came.items())[:3],
                what)


@pytest.mark.parametrize("case", [(kind, seed) for seed in range(20 if SLOW else 1) for kind in SHAPES])
def test_a_table_of_the_rows_is_that_of_all_records_however_late_they_come(place, case):
    """A filter finds each row that replaces another without saying so."""
    (call, size, slide), chance = SHAPES[case[0]], random.Random(str(case))
    body = ""
    for n, (fill, fill_for, gaps_only) in enumerate(FILLS):
        body += (f"local s = keyed:{call}, {{fill = {fill!r}, fill_for = '{fill_for}ms', "
                 f"fill_gaps_only = {str(gaps_only).lower()}, correct_for = '700ms'}})"
                 f":sum():named('s{n}') s:to_files('all{n}')\n"
                 f"s:filter(function(_, v) return v % 2 == 0 end):to_files('even{n}')\n")
    write_job(place, body)
    script = (place / "job.lua").read_text()
    place.write("job.lua", script.replace('"in"', '"in", {max_records_per_batch = 9}'))
    records, now = [], 1000
    for _ in range(3):
        batch = []
        for _ in range(70):
            now += chance.choice((0, 5, 10, 30)) + 1500 * (chance.random() < 0.02)
            batch.append((b"k%d" % min(chance.randint(0, 7), chance.randint(0, 7)),
                          now - chance.randint(0, 600) * (chance.random() < 0.5),
                          chance.randint(1, 9999)))
        records += batch
        run_with(place, batch, "--option", f"workers={chance.randint(1, 3)}",
                 *chance.choice(([], ["--keep-open"]))).says_not(jobs.WARNING)
    jobs.run_once(place).exits(0)
    sums = corrections_oracle.table_of_all(windows_oracle.Aligned(size, slide), records,
                                           windows_oracle.AGGREGATES["sum"])
    results = {(key, end): value for (key, _), (end, value) in sums.items()}
    for n, (fill, fill_for, gaps_only) in enumerate(FILLS):
        wanted = fill_oracle.filled(results, slide, fill, fill_for, max(e for _, e in results),
                                    gaps_only)
        rows = oracle.part_rows(place / f"all{n}")
        check_table(table_of(rows), wanted, f"the table of {FILLS[n]}")
        check(len(set(map(repr, rows))) == len(rows), "{}: a row came twice", FILLS[n])
        even = table_of(oracle.part_rows(place / f"even{n}"))
        check_table({at: row for at, row in even.items() if row[0] is not None},
                    {at: row for at, row in wanted.items() if row[0] % 2 == 0},
                    f"the filtered table of {FILLS[n]}")


def test_a_later_run_goes_on_from_the_last_window_with_a_record(place):
    """The window of an hour takes the watermark far beyond it."""
    write_job(place, "keyed:tumbling('1s', {fill = 0, fill_for = '4s'}):sum():to_files('out')\n"
                     "keyed:tumbling('1h'):count():to_files('hours')")
    run_with(place, [(b"a", 0, 5), (b"b", 2000, 1)])
    jobs.run_once(place).exits(0)
    run_with(place, [(b"b", 1, 1)]).says("late")
    check_equal(seconds(place), [(0, 5, False), (1, 0, True), (2, 0, True)], "after the first runs")
    run_with(place, [(b"b", 3600000, 1)])
    check_equal(seconds(place)[3:], [(3, 0, True), (4, 0, True)], "after the last")


@pytest.mark.gate
def test_a_record_that_is_ahead_fills_nothing_for_others(place):
    now = int(time.time()) - 30
    write_sums(place, "fill = 0")
    run_with(place, [(b"a", now * 1000, 5), (b"b", now * 1000 + 1000, 1),
                     (b"fast", (now + 7200) * 1000, 1)])
    run_with(place, [(b"a", now * 1000 + 2000, 6), (b"fast", now * 1000 + 2000, 2),
                     (b"b", now * 1000 + 3000, 1)])
    check_equal(seconds(place), [(now, 5, False), (now + 1, 0, True), (now + 2, 6, False),
                                 (now + 3, 0, True)], "the rows")
    check_equal(seconds(place, b"fast")[1:], [(now + 2, 2, False), (now + 3, 0, True)], "its own")


@pytest.mark.quick
def test_keys_begin_anew_when_the_watermark_is_taken_back(place):
    write_sums(place, "fill = 0, fill_for = '2s'")
    run_with(place, [(b"a", 0, 5), (b"a", 900000, 6), (b"b", 901000, 1)])
    before = len(seconds(place))
    run_with(place, [(b"a", 5000, 7), (b"b", 9000, 1)], "--reset-time", "tumbling_sum")
    check_equal(seconds(place)[before:], [(5, 7, False), (6, 0, True), (7, 0, True)], "the rows")


def test_a_script_adds_changes_and_removes_fill(place):
    """Each step has a record of `b`, up to which it fills."""
    steps = [
        ("", [(b"a", 0, 1), (b"a", 2000, 2), (b"b", 3000, 1)], [(0, 1, False), (2, 2, False)]),
        # The results before are unknown, so no row may take their place.
        ("fill = 0", [(b"a", 1000, 3), (b"b", 4000, 1)], [(1, 3, False), (4, 0, True)]),
        ("fill = 'previous'", [(b"b", 5000, 1)], [(5, 3, True)]),
        ("fill = 9, fill_gaps_only = true", [(b"b", 6000, 1)], []),
        ("fill = 9, fill_gaps_only = true", [(b"a", 7000, 4), (b"b", 8000, 1)],
         [(6, 9, True), (7, 4, False)]),
        ("fill = 8, fill_for = '2s'", [(b"b", 11000, 1)], [(8, 8, True), (9, 8, True)]),
        ("fill = 8", [(b"a", 12000, 5)], [(12, 5, False)]),
        ("", [(b"a", 14000, 6)], [(14, 6, False)]),
        ("fill = 'previous'", [(b"a", 16000, 7), (b"b", 17000, 1)], [(16, 7, False), (17, 7, True)]),
    ]
    wanted = []
    for given, records, rows in steps:
        write_sums(place, f"correct_for = '1m', {given}")
        run_with(place, records).says_not("warning")
        wanted += rows
        check_equal(seconds(place), wanted, f"with {{{given}}}")


@pytest.mark.gate
def test_the_clock_fills_while_all_input_is_silent(place):
    def write(given):
        write_job(place, f"keyed:tumbling('50ms', {{{given}}}):sum():to_files('out')",
                  "idle = '50ms'", "batch = '20ms'")

    def fill_stats():
        stats = json.loads(place.run("stats", "--json", "job").exits(0).out)
        return [o["filled"] for o in stats["operators"] if "filled" in o]

    write("")
    (place / "in").mkdir()
    running = stepping.start(place, "--http", "0", "job.lua")
    running.advance()
    write("fill = 'previous', fill_for = '200ms'")
    place.run("reload", "job").exits(0)
    feed(place, [(b"a", 10, 7)])
    wanted = {(b"a", end): (7, end > 50) for end in range(50, 300, 50)}
    running.advance(ms=600)
    check_equal(table_of(oracle.part_rows(place / "out")), wanted, "the rows, four of them filled")
    check_equal(fill_stats(), [4], "the count of stats")
    check(b"at job.lua:7: 4 rows filled" in place.run("stats", "job").exits(0).out, "stats")
    address = re.search(r"http://127.0.0.1:\d+", running.err())[0]
    with urllib.request.build_opener(urllib.request.ProxyHandler({})) \
            .open(f"{address}/metrics") as answer:
        found = re.findall(rb"\ntidemill_operator_filled_rows_total\{.*\} (\d+)", answer.read())
    check_equal(found, [b"4"], "the metric")
    write("")
    place.run("reload", "job").exits(0)
    feed(place, [(b"a", 260, 8)])  # the watermark has gone no further than the rows
    running.advance(ms=300)
    check_equal(len(oracle.part_rows(place / "out")), 6, "rows after the next window has closed")
    running.signal(15).wait().exits(0).says_not("late")


def test_stats_count_the_gaps_that_the_default_limit_cuts(place):
    write_job(place, "keyed:tumbling('10ms', { fill = 0 }):count():to_files('out')",
              options="batch = '200ms'")
    (place / "in").mkdir()
    running = stepping.start(place, "job.lua")
    feed(place, [(b"a", 10, 1), (b"b", 10, 1), (b"a", 5000, 1), (b"a", 5020, 1)])
    running.advance(ms=600)
    stats = place.run("stats", "job").exits(0).out
    check(b"2 gaps reached the limit of fill_for" in stats, "{}", stats)
    running.signal(15).wait().exits(0).says("no longer filled")
