"""Late records correct results: the rows are those of an independent computation, and a table of
them is the one that all records would have given on time."""
import collections
import contextlib
import datetime
import json
import random
import re
import sqlite3
import time
import urllib.request
import zoneinfo

import pytest

import corrections_oracle
import jobs
import oracle
import stepping
import windows_oracle
from corrections_oracle import table_of, table_of_all
from harness import DEBUG, check, check_equal
from test_windows import AGGREGATES, PARSE, canonical

DELAY = 20
WINDOWS = {
    "tumbling": ("tumbling('100ms', {@})", lambda: corrections_oracle.Aligned(DELAY, 100, 100)),
    "update": ("tumbling('100ms', {emit = 'update', @})",
               lambda: corrections_oracle.Aligned(DELAY, 100, 100, updates=True)),
    "sliding": ("sliding('100ms', '20ms', {@})",
                lambda: corrections_oracle.Aligned(DELAY, 100, 20)),
    "uneven": ("sliding('50ms', '35ms', {@})", lambda: corrections_oracle.Aligned(DELAY, 50, 35)),
    "session": ("session('12ms', {@})", lambda: corrections_oracle.Sessions(DELAY, 12)),
}
CALLS = {**AGGREGATES, "first": "first()", "last": "last()",
         "ties": "top(1, function() return 1 end, {ties = true})"}
VALUES = {**windows_oracle.AGGREGATES, "ties": windows_oracle.by_time,
          "first": lambda records: windows_oracle.by_time(records)[0],
          "last": lambda records: windows_oracle.by_time(records)[-1]}
# Two readers, so that rows go through a tee.
FILTERED = """local sums = windows:sum()
sums:to_files('sums')
sums:filter(function(_, v) return v % 3 ~= 0 end):map_values(function(v) return v + 1 end)
   :to_files('filtered')
"""


def write_job(place, kind, correct_for, body, options=""):
    given = "" if correct_for is None else f"correct_for = '{correct_for}ms'"
    window = WINDOWS[kind][0].replace("@", given)
    return jobs.script(place, f"{PARSE.replace('@DELAY@', str(DELAY))}"
                              f"local windows = keyed:{window}\n{body}", options)


def all_aggregates():
    return "".join(f"windows:{call}:named('{name}'):to_files('out/{name}')\n"
                   for name, call in CALLS.items()) + FILTERED


def make_records(chance, begin, span, disorder):
    """One key has so many values in a few windows that the sets of summarize have parts."""
    def late(at):
        return max(0, at - chance.randint(0, disorder) * (chance.random() < 0.4))
    records = [(b"k%d" % chance.randint(0, 5), late(begin + chance.randint(0, span)),
                chance.randint(0, 99)) for _ in range(chance.choice((1, 3, 60, 150)))]
    dense = late(begin) // 200 * 200
    return records + [(b"dense", dense + chance.randint(0, 3), chance.randint(0, 9999))
                      for _ in range(chance.choice((0, 0, 1, 150)))]


def feed(place, records):
    number = len(list(place.folder.glob("in/*")))
    text = b"".join(b"%s %d %d\n" % record for record in records)
    place.write("new", text)
    (place / "in").mkdir(exist_ok=True)
    (place / "new").rename(place / f"in/{number:04}")


def rows_of(results, value_of):
    return [[key, None if items is None else value_of(items), {b"start_ms": a, b"end_ms": b}]
            for key, a, b, items, _ in results]


def filtered_rows(results, corrects):
    kept = []
    for key, start, end, items, is_again in results:
        passes = items is not None and VALUES["sum"](items) % 3 != 0
        if passes or is_again and corrects:
            kept.append((key, start, end, items if passes else None, is_again))
    return rows_of(kept, lambda items: VALUES["sum"](items) + 1)


def check_same(came, wanted, what):
    came, wanted = canonical(came), canonical(wanted)
    check_equal(sorted((came - wanted).elements())[:3], sorted((wanted - came).elements())[:3], what)


def late_of(place, name):
    return sorted(windows_oracle.parse(letter[b"record"])
                  for letter in oracle.part_rows(jobs.data_of(place) / "late")
                  if f'"{name}"'.encode() in letter[b"operator"])


def run_random(place, kind, seed, settings):
    """Runs of one batch each. @param settings: the values of correct_for to choose from"""
    chance = random.Random(f"{kind} {seed}")
    model = WINDOWS[kind][1]()
    records, late, again, written = [], [], 0, collections.defaultdict(bytes)
    for number in range(10):
        correct_for, ends = chance.choice(settings), number == 9 or chance.random() < 0.3
        batch = make_records(chance, number * 150, 150, 600)
        write_job(place, kind, correct_for, all_aggregates())
        feed(place, batch)
        jobs.run_once(place, "job.lua", "--option", f"workers={chance.randint(1, 3)}",
                      *(() if ends else ("--keep-open",))).exits(0)
        results, too_late = model.batch(batch, correct_for, ends)
        records, late = records + batch, late + too_late
        again += sum(result[4] for result in results)
        wanted = {f"out/{name}": rows_of(results, VALUES[name]) for name in CALLS}
        wanted["filtered"] = filtered_rows(results, correct_for is not None)
        for folder, rows in wanted.items():
            before, written[folder] = written[folder], oracle.part_bytes(place / folder)
            check(written[folder].startswith(before), "run {} has changed {}", number, folder)
            check_same(oracle.json_rows(written[folder][len(before):]), rows,
                       f"{folder} of run {number}")
    for name in CALLS:
        check_equal(late_of(place, name), sorted(late), f"late records of {name}")
    check_equal(jobs.letters_of(place), [], "dead letters")
    jobs.run_once(place).exits(0).says("nothing new")
    return records, late, again


@pytest.mark.parametrize("case", [f"{kind} {seed}" for seed in range(3) for kind in reversed(WINDOWS)])
def test_corrections_are_what_the_oracle_says(place, case):
    kind, seed = case.split()
    records, late, again = run_random(place, kind, seed, [250])
    check(again > 0 and late, "{} corrections, {} late records", again, len(late))
    if kind in ("tumbling", "update", "session"):  # else a record may be late for some windows
        left = collections.Counter(late)
        taken = [r for r in reversed(records) if left.subtract([r]) or left[r] < 0][::-1]
        check_equal(table_of(oracle.part_rows(place / "out/list")),
                    table_of_all(WINDOWS[kind][1]().plain(), taken, VALUES["list"]), "the table")


@pytest.mark.parametrize("case", [f"{kind} {seed}" for seed in range(3) for kind in WINDOWS])
def test_a_changed_correct_for_never_gives_a_part_of_a_window(place, case):
    run_random(place, *case.split(), [None, 60, 250, 900])


@pytest.mark.parametrize("kind", list(WINDOWS))
def test_a_table_is_right_however_the_input_is_cut(place, kind):
    chance = random.Random(kind)
    records = [(b"k%d" % chance.randint(0, 5), max(0, n * 3 - chance.randint(0, 900)),
                chance.randint(0, 99)) for n in range(2500)]
    feed(place, records)
    write_job(place, kind, 900, all_aggregates())
    jobs.run_once(place, "job.lua", "--option", "batch_bytes=4KiB", "--option", "workers=3") \
        .exits(0).says_not("late")
    windows = table_of_all(WINDOWS[kind][1]().plain(), records, list)
    for name in CALLS:
        rows = oracle.part_rows(place / "out" / name)
        wanted = {at: (end, VALUES[name](items)) for at, (end, items) in windows.items()}
        check(table_of(rows) == wanted, "the table of {} differs", name)
        check(len(rows) > len(wanted), "{} has no correction", name)


def test_days_of_a_place_are_corrected(place):
    zone = zoneinfo.ZoneInfo("Europe/Copenhagen")

    def at(day, hour=0):
        return int(datetime.datetime(2024, 3, day, hour, tzinfo=zone).timestamp()) * 1000
    jobs.script(place, PARSE.replace("@DELAY@", "0") + "keyed:tumbling('1d', {correct_for = '2h',"
                " zone = 'Europe/Copenhagen'}):sum():to_files('out')")
    for records in ([(at(29, 9), 1), (at(30, 1), 2)], [(at(29, 23), 4), (at(30, 2) - 1, 8)],
                    [(at(29), 16), (at(30, 2), 32)], [(at(29, 5), 64)]):
        feed(place, [(b"k", *record) for record in records])
        jobs.run_once(place, "job.lua", "--keep-open").exits(0).says("1 windows? (is|are) open")
    day = {b"start_ms": at(29), b"end_ms": at(30)}
    check_equal(oracle.part_rows(place / "out"), [[b"k", n, day] for n in (1, 5, 21)], "rows")
    check_equal(len(oracle.part_rows(jobs.data_of(place) / "late")), 1, "late records")


@pytest.mark.parametrize("kind", ["session", "tumbling"])
def test_a_database_has_the_corrected_rows(place, kind):
    write_job(place, kind, 10**6, """windows:count():filter(function(_, n) return n < 4 end)
        :map_values(function(n, _, w) return {n = n, ms = w.end_ms - w.start_ms} end)
        :to_sqlite {file = 'db', table = 't', key = {'user', 'window_start'}, create = true}""")
    chance, records = random.Random(kind), []
    for _ in range(4):
        batch = [(b"k%d" % chance.randint(0, 3), chance.randint(0, 1500), 1) for _ in range(50)]
        records += batch
        feed(place, batch)
        jobs.run_once(place).exits(0).says_not("warning")
    with contextlib.closing(sqlite3.connect(place / "db")) as db:
        came = db.execute("SELECT user, window_start, window_end, n, ms FROM t").fetchall()
    wanted = table_of_all(WINDOWS[kind][1]().plain(), records, len)
    check_equal(sorted(came), sorted((key.decode(), start, end, n, end - start)
                                     for (key, start), (end, n) in wanted.items() if n < 4), "t")


def test_the_clock_closes_a_window_but_does_not_use_up_correct_for(place):
    def write(correct_for):
        body = PARSE.replace("max_delay = '@DELAY@ms'", "idle = '50ms'")
        jobs.script(place, f"{body}keyed:tumbling('100ms', {{{correct_for}}}):sum()"
                           ":to_files('out')", "batch = '20ms'")

    def gives(records, *values):
        feed(place, records)
        running.advance(ms=300)
        check_equal([row[1] for row in oracle.part_rows(place / "out")], list(values), "the rows")

    write("")
    (place / "in").mkdir()
    running = stepping.start(place, "--http", "0", "job.lua")
    gives([(b"k", 10, 1)], 1)
    write("correct_for = '1ms'")
    place.run("reload", "job").exits(0)
    gives([(b"k", 20, 2), (b"k", 110, 4), (b"k", 150, 0)], 1, 4)  # the first window is gone
    running.wait_for_text("1 record was late.* a larger correct_for")
    gives([(b"k", 120, 8)], 1, 4, 12)
    text = place.run("stats", "job").exits(0).out
    check(re.search(rb"tumbling_sum at job.lua:\d+: 1 result corrected", text), "stats: {}", text)
    stats = json.loads(place.run("stats", "--json", "job").out)
    check_equal([o["corrections"] for o in stats["operators"] if "corrections" in o], [1], "JSON")
    address = re.search(r"http://127.0.0.1:\d+", running.err())[0]
    with urllib.request.build_opener(urllib.request.ProxyHandler({})) \
            .open(f"{address}/metrics") as answer:
        found = re.findall(rb"\ntidemill_operator_corrections_total\{.*\} (\d+)", answer.read())
    check_equal(found, [b"1"], "the metric")
    running.signal(15).wait().exits(0)


@pytest.mark.parametrize("kind", ["session", "sliding"])
def test_kept_windows_get_a_new_format(place, kind):
    """The third script cannot read the first format."""
    reduce = "windows:reduce(function(a, b) return %s end, {%s})%s:to_files('out')"
    records = [(b"k%d" % (n % 7), n * 20, 1) for n in range(100)]
    write_job(place, kind, 10**6, reduce % ("a + b", "", ""))
    feed(place, records)
    jobs.run_once(place).exits(0)
    before = oracle.part_rows(place / "out")
    write_job(place, kind, 10**6,
              reduce % ("a + b", "version = 2, migrate = function(v) return v * 10 end", ""))
    running = place.start("run", "--option", "batch=5ms", "job.lua", program=DEBUG,
                          env={"TIDEMILL_TEST_SWEEP": "3"})
    running.wait_for_text("all values of the state have version 2")
    running.signal(15).wait().exits(0)
    check_equal(oracle.part_rows(place / "out"), before, "rows after the migration")
    write_job(place, kind, 10**6, reduce % ("a + b", "version = 2", ""))
    feed(place, records)
    jobs.run_once(place).exits(0)
    check_equal(table_of(oracle.part_rows(place / "out")),
                table_of_all(WINDOWS[kind][1]().plain(), records, lambda items: 11 * len(items)),
                "the table")


@pytest.mark.gate("sliding")
@pytest.mark.parametrize("kind", ["tumbling", "update", "sliding", "session"])
def test_the_window_of_a_record_that_is_ahead_comes_once(place, kind):
    """The end of the input closes it, but the watermark stays."""
    now = int(time.time()) * 1000
    write_job(place, kind, 10**6, all_aggregates())
    records = [(b"k", now + n, 1) for n in range(9)] + [(b"fast", now + 7200000, 1)]
    for batch in records, records[-1:]:
        feed(place, batch)
        jobs.run_once(place).exits(0)
        jobs.run_once(place).exits(0).says("nothing new")
    check_equal(table_of(oracle.part_rows(place / "out/count")),
                table_of_all(WINDOWS[kind][1]().plain(), records + records[-1:], len), "the table")


@pytest.mark.parametrize("kind", ["tumbling", "sliding", "session"])
def test_windows_are_corrected_again_after_reset_time(place, kind):
    write_job(place, kind, 500, "timed:named('time') windows:count():to_files('out')")
    records = [(b"k", 1000, 1), (b"k", 1005, 1), (b"k", 1002, 1)]
    for batch, words in (([(b"wrong", 10**7, 1)], ()), (records[:2], ("--reset-time", "time")),
                         (records[2:], ())):
        feed(place, batch)
        jobs.run_once(place, "job.lua", *words).exits(0).says_not("late")
    rows = [row for row in oracle.part_rows(place / "out") if row[0] == b"k"]
    check_equal(table_of(rows), table_of_all(WINDOWS[kind][1]().plain(), records, len), "the table")


def test_a_window_after_an_outer_join_comes_once(place):
    jobs.script(place, PARSE.replace("@DELAY@", "0") + "keyed:left_outer_join(keyed, {within ="
                " '50ms'}):tumbling('100ms', {correct_for = '1h'}):count():to_files('out')")
    feed(place, [(b"k", 110, 1)])
    jobs.run_once(place).exits(0)
    jobs.run_once(place).exits(0).says("nothing new")
    feed(place, [(b"k", 900, 1)])
    jobs.run_once(place).exits(0)
    check_equal([row[2][b"start_ms"] for row in oracle.part_rows(place / "out")], [100, 900], "rows")
