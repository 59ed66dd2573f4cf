"""Windows of calendars: with starts_at, with a zone for each key, and in files. The oracle reads
the clocks of Python's zoneinfo every five minutes."""
import bisect
import collections
import csv
import datetime
import functools
import itertools
import json
import pathlib
import random
import sqlite3
import urllib.parse
import zoneinfo

import pytest

import jobs
import oracle
import stepping
from harness import SLOW, Place, check, check_equal
from test_corrections import feed
from test_windows import PARSE

MINUTE, HOUR, DAY = 60_000, 3_600_000, 86_400_000
EPOCH = datetime.datetime(1970, 1, 1)
# Clocks that change at midnight, by half an hour, or never; and both sides of the date line.
ZONES = ["Europe/Berlin", "America/New_York", "America/Havana", "America/Santiago", "Asia/Kathmandu",
         "Australia/Lord_Howe", "Pacific/Auckland", "Pacific/Pago_Pago", "Pacific/Kiritimati",
         "Pacific/Honolulu"]
SEASONS = [1709856000000, 1727222400000]  # 2024-03-08 and 2024-09-25: all change within 42 days
PARTS = {"8h": 8 * HOUR, "90m": 90 * MINUTE, "1h": HOUR}
# The size, starts_at, and the days and minutes that this means.
SHAPES = [("1d", None, 0, 0), ("1d", "06:00", 0, 360), ("1d", "02:30", 0, 150),
          ("1w", "Sunday 02:15", 6, 135), ("1month", None, 0, 0), ("month", "27th 02:30", 26, 150),
          ("8h", "06:00", 0, 360), ("90m", "00:45", 0, 45), ("1h", None, 0, 0)]

Shape = tuple[str, str | None, int, int]
Record = tuple[bytes, int, int]


def local(zone: str, ms: int) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(ms / 1000, zoneinfo.ZoneInfo(zone))


@functools.cache
def clocks(zone: str, season: int) -> tuple[range, list[datetime.datetime]]:
    """Times, and the most that the clocks have shown by each."""
    times = range(season - 45 * DAY, season + 90 * DAY, 5 * MINUTE)
    return times, list(itertools.accumulate((local(zone, t).replace(tzinfo=None) for t in times), max))


@functools.cache
def borders(zone: str, season: int, shape: Shape) -> list[int]:
    size, _, days, minutes = shape
    times, shown = clocks(zone, season)

    def first_shown(day: datetime.datetime, after_ms: int = 0) -> int:
        wanted = day + datetime.timedelta(minutes=minutes, milliseconds=after_ms)
        return times[bisect.bisect_left(shown, wanted)]
    found: set[int] = set()
    for day in (EPOCH + datetime.timedelta(days=season // DAY + n) for n in range(-42, 86)):
        start = first_shown(day)
        if size in PARTS:
            length = first_shown(day, DAY) - start
            found.update(range(start, start + length, PARTS[size]) if length % PARTS[size] == 0
                         else (first_shown(day, ms) for ms in range(0, DAY, PARTS[size])))
        elif size == "1d" or (day.weekday() if size == "1w" else day.day - 1) == days:
            found.add(start)
    return sorted(found)


def window_of(zone: str, season: int, shape: Shape, ms: int) -> tuple[int, int]:
    known = borders(zone, season, shape)
    at = bisect.bisect_right(known, ms)
    return known[at - 1], known[at]


def write_job(place: Place, body: str, zones: dict[str, str], delay_ms: int = 0) -> None:
    """The body may use `keyed` and `zone_of`."""
    place.write("zones.csv", "key,zone\n" + "".join(f"{k},{z}\n" for k, z in zones.items()))
    jobs.script(place, PARSE.replace("@DELAY@", str(delay_ms))
                + "local zones = mill.table('zones.csv', {key = 'key'})\n"
                  "local function zone_of(k) return zones[k].zone end\n" + body)


def call(shape: Shape, zone: str, more: str = "") -> str:
    start = f"starts_at = '{shape[1]}', " if shape[1] else ""
    return f"keyed:tumbling('{shape[0]}', {{zone = {zone}, {start}{more}}})"


def table_of(folder: pathlib.Path) -> dict[tuple[bytes, int, int], object]:
    return {(k, w[b"start_ms"], w[b"end_ms"]): v for k, v, w in oracle.part_rows(folder)}


def check_table(came: dict, wanted: dict, what: str) -> None:
    check_equal(sorted((at, v) for at, v in came.items() if wanted.get(at) != v)[:3],
                sorted((at, v) for at, v in wanted.items() if came.get(at) != v)[:3], what)


def random_batch(chance: random.Random, zones: dict[str, str], season: int, shape: Shape,
                 now: int) -> list[Record]:
    """Records of the 20 days before `now`: many at a border, or on a day when the clocks change."""
    batch = []
    for _ in range(400):
        key = chance.choice(list(zones))
        ms = now - chance.randrange(20 * DAY if chance.random() < 0.7 else 13 * DAY)
        if chance.random() < 0.5:
            ms = window_of(zones[key], season, shape, ms)[0] - chance.randint(0, 1)
        batch.append((key.encode(), ms, chance.randint(1, 99)))
    for key, zone in zones.items():
        for ms in range(now - 11 * DAY, now - 2 * HOUR, HOUR):
            if local(zone, ms - 3 * HOUR).utcoffset() != local(zone, ms + 3 * HOUR).utcoffset():
                batch += [(key.encode(), ms + chance.randrange(HOUR), 1) for _ in range(3)]
    chance.shuffle(batch)
    return [record for record in batch if record[1] > season - 10 * DAY]


@pytest.mark.parametrize("case", [
    (shape, seed) for seed in range(6 if SLOW else 1) for shape in range(len(SHAPES))])
def test_each_key_has_the_windows_of_its_zone(place: Place, case: tuple[int, int]) -> None:
    """Each batch is a run. Results come, and records are late, by the end in the key's zone."""
    shape, chance = SHAPES[case[0]], random.Random(str(case))
    season, delay = SEASONS[sum(case) % 2], chance.choice((0, 5 * HOUR))
    zones = {f"k{n}": zone for n, zone in enumerate(ZONES + ZONES[:2])}
    one = chance.choice(ZONES[:4])
    kept = {"final": 0, "lists": 0, "updates": 0, "corrected": 3 * DAY, "one": 0}
    write_job(place, f"""
local sums = {call(shape, "zone_of")}:sum()
sums:to_files('final')
sums:map_values(function(_, _, w) return w:format('%F %R %z') end):to_files('starts')
{call(shape, "zone_of")}:list():map_values(function(l)
   local sum = 0 for _, n in ipairs(l) do sum = sum + n end return sum end):to_files('lists')
{call(shape, "zone_of", "emit = 'update'")}:sum():named('updates'):to_files('updates')
local corrected = {call(shape, "zone_of", "correct_for = '3d'")}:sum():named('corrected')
corrected:to_files('corrected')
{call(shape, repr(one))}:sum():named('one'):to_files('one')
local function total(s, name)
   s:map_keys(function() return 'all' end):by_window():sum():named(name):to_files(name)
end
total(sums, 'all_final') total(corrected, 'all_corrected')""", zones, delay)
    wanted: dict[str, collections.Counter] = {name: collections.Counter() for name in kept}
    watermark = 0
    for step in range(1, 6):
        batch = random_batch(chance, zones, season, shape, season + min(step, 4) * 11 * DAY)
        for (key, ms, n), name in itertools.product(batch, kept):
            start, end = window_of(one if name == "one" else zones[key.decode()], season, shape, ms)
            if end + kept[name] > watermark:
                wanted[name][key, start, end] += n
        watermark = max(watermark, max(ms for _, ms, _ in batch) - delay)
        feed(place, batch)
        jobs.run_once(place, "job.lua", "--option", f"workers={chance.randint(1, 3)}",
                      *["--keep-open"] * (step < 5)).exits(0).says_not("earlier zone", "dead letter")
        for name in kept:
            due = {at: n for at, n in wanted[name].items()
                   if at[2] <= watermark or name == "updates" or step == 5}
            check_table(table_of(place / name), due, f"{name} of {shape} after batch {step}")
    for name in ("final", "corrected"):
        totals: collections.Counter = collections.Counter()
        for (_, start, end), n in wanted[name].items():
            totals[b"all", start, end] += n
        check_table(table_of(place / f"all_{name}"), totals, f"by_window after {name}")
    check_equal(len(oracle.part_rows(place / "final")), len(wanted["final"]), "the number of rows")
    check_table(table_of(place / "starts"),
                {at: local(zones[at[0].decode()], at[1]).strftime("%F %R %z").encode()
                 for at in wanted["final"]}, "the local starts")


@pytest.mark.parametrize("number", [1, 3, 6])
def test_windows_that_start_later_are_filled(place: Place, number: int) -> None:
    shape, season, zone = SHAPES[number], SEASONS[0], "Europe/Berlin"
    write_job(place, call(shape, repr(zone), "fill = 0, fill_for = '60d'") + ":sum():to_files('out')",
              {})
    for ms in (season, season + 40 * DAY):
        feed(place, [(b"a", ms, 1)])
        jobs.run_once(place, "job.lua", "--keep-open").exits(0)
    jobs.run_once(place).exits(0)
    check_table(table_of(place / "out"),
                {(b"a", a, b): int(a <= season or b > season + 40 * DAY)
                 for a, b in itertools.pairwise(borders(zone, season, shape))
                 if b > season and a <= season + 40 * DAY}, "the rows")


MAY_13 = 1715594400000  # 10:00 UTC
MONTHS = ("keyed:tumbling('month', {zone = zone_of}):sum()"
          ":map(function(k, n, w) return {k, w:format('%F %R'), n} end):to_files('out')")


def test_a_key_that_gets_another_zone_keeps_its_open_window(place: Place) -> None:
    """Paris has the bounds of Berlin, so that key's window goes on."""
    for a, b in (("Europe/Berlin", "Europe/Berlin"), ("America/New_York", "Europe/Paris")):
        write_job(place, MONTHS, {"a": a, "b": b})
        feed(place, [(b"a", MAY_13, len(a)), (b"b", MAY_13, 1)])
        jobs.run_once(place, "job.lua", "--keep-open").exits(0).says_not(jobs.WARNING)
    jobs.run_once(place).exits(0).says(
        'the key "a" has the zone America/New_York now, but has a window from 2024-04-30T22:00:00Z')
    check_equal(sorted(oracle.part_rows(place / "out")),
                [[b"a", b"2024-05-01 00:00", 13], [b"a", b"2024-05-01 00:00", 16],
                 [b"b", b"2024-05-01 00:00", 2]], "the rows")


@pytest.mark.quick
def test_updates_warn_of_another_zone_while_the_job_runs(place: Place) -> None:
    """The window of the earlier zone gives no further row."""
    write_job(place, "keyed:tumbling('month', {zone = zone_of, emit = 'update'}):sum():to_files('out')",
              {"a": "Europe/Berlin"})
    (place / "in").mkdir()
    job = stepping.start(place, "--option", "workers=1", "job.lua")
    for zone, warns in (("Europe/Berlin", False), ("Europe/Paris", False), ("Asia/Tokyo", True)):
        place.write("new.csv", f"key,zone\na,{zone}\n").rename(place / "zones.csv")
        job.advance(ms=120_000)
        feed(place, [(b"a", MAY_13, 1)])
        job.advance(2)
        check_equal("in an earlier zone" in job.err(), warns, f"the warning with {zone}")
    job.stop()
    check_equal(sorted(table_of(place / "out").values()), [1, 2], "the two windows")


def test_another_start_is_refused_and_another_function_reported(place: Place) -> None:
    body = "keyed:tumbling('1d', {zone = zone_of, starts_at = '06:00'}):sum():to_files('out')"
    write_job(place, body, {"a": "Asia/Tokyo"})
    feed(place, [(b"a", MAY_13, 1)])
    jobs.run_once(place, "job.lua", "--keep-open").exits(0)
    write_job(place, body.replace("06:00", "07:00"), {"a": "Asia/Tokyo"})
    refused = jobs.run_once(place, "job.lua", "--keep-open")
    check(refused.code != 0, "another start was taken")
    refused.says("from minute 360", "from minute 420")
    write_job(place, body.replace("zone_of", "function() return 'UTC' end"), {"a": "Asia/Tokyo"})
    jobs.run_once(place, "job.lua", "--keep-open").says(r"zone")


@pytest.mark.quick
def test_the_state_of_a_key_has_the_bounds_of_its_zone(place: Place) -> None:
    write_job(place, "keyed:tumbling('1d', {zone = zone_of}):sum():named('days'):to_files('out')",
              {"a": "Asia/Tokyo"})
    feed(place, [(b"a", MAY_13, 1)])
    jobs.run_once(place, "job.lua", "--keep-open").exits(0)
    day = {"start": MAY_13 - 19 * HOUR, "end": MAY_13 + 5 * HOUR}
    shown = json.loads(place.run("state", "--json", "job", "days", "a").exits(0).out)
    check_equal(shown["value"], [{**day, "value": 1}], "the state")
    place.run("state", "job", "days", "a", "--set", json.dumps([{"start": day["start"], "value": 5}])
              ).exits(2).says('needs its "start" and its "end"')
    place.run("state", "job", "days", "a", "--set", json.dumps([{**day, "value": 5}])).exits(0)
    feed(place, [(b"a", MAY_13, 1)])
    jobs.run_once(place).exits(0)
    check_equal(table_of(place / "out"), {(b"a", day["start"], day["end"]): 6}, "the rows")


def csv_rows(folder: pathlib.Path) -> list[list[str]]:
    return sorted(row for path in folder.rglob("*.csv")
                  for row in list(csv.reader(path.read_text().splitlines()))[1:])


def folders(folder: pathlib.Path) -> list[str]:
    return sorted(urllib.parse.unquote(path.name) for path in folder.glob("window_*"))


def test_files_get_the_local_day_if_the_script_asks_for_it(place: Place) -> None:
    body = """local days = keyed:tumbling('1d', {zone = 'Asia/Shanghai'}):sum()
days:to_files('rows', {format = 'csv', OPTION})
days:to_files('parts', {partition_by = 'window_start', OPTION})
days:to_files('ms', {format = 'csv', columns = {{'window_start', 'integer'}, 'value'}})"""
    for n, option in enumerate(("", "local_times = false", "local_times = true")):
        write_job(place, body.replace("OPTION", option), {})
        feed(place, [(b"a", MAY_13 + n * DAY, n)])
        warnings = jobs.run_once(place).exits(0).err.count("Write local_times = true")
        check_equal(warnings, 0 if option else 2, f"the warnings with '{option}'")
    check_equal(csv_rows(place / "rows"),
                [["a", "2024-05-12T16:00:00Z", "2024-05-13T16:00:00Z", "0"],
                 ["a", "2024-05-13T16:00:00Z", "2024-05-14T16:00:00Z", "1"],
                 ["a", "2024-05-15", "2024-05-16", "2"]], "the rows")
    check_equal(folders(place / "parts"),
                ["window_start=2024-05-12T16:00:00.000+00:00",
                 "window_start=2024-05-13T16:00:00.000+00:00", "window_start=2024-05-15"], "folders")


@pytest.mark.quick
def test_files_get_the_local_times_of_each_key(place: Place) -> None:
    """The days of the two keys have the same bounds. The hours are those that clocks show twice."""
    write_job(place, """local days = keyed:tumbling('1d', {zone = zone_of}):sum():named('days')
days:to_files('days', {format = 'csv'})
days:to_files('parts', {format = 'csv', partition_by = 'window_end'})
days:to_files('own', {partition_by = {{window_day = function(_, _, w) return w:format('%d') end}}})
keyed:tumbling('1h', {zone = 'Europe/Berlin', starts_at = '00:30'}):sum():named('hours')
   :to_files('hours', {format = 'csv', columns = {'window_start', 'value'}})""",
              {"a": "Pacific/Kiritimati", "b": "Pacific/Honolulu"})
    feed(place, [(b"a", 1729989000000, 1), (b"b", 1729992600000, 2)])
    jobs.run_once(place).exits(0).says_not(jobs.WARNING)
    check_equal(csv_rows(place / "days"), [["a", "2024-10-27", "2024-10-28", "1"],
                                           ["b", "2024-10-26", "2024-10-27", "2"]], "the days")
    check_equal(folders(place / "parts") + folders(place / "own"),
                ["window_end=2024-10-27", "window_end=2024-10-28", "window_day=26", "window_day=27"],
                "the folders")
    check_equal(csv_rows(place / "hours"), [["2024-10-27T02:30:00+01:00", "2"],
                                            ["2024-10-27T02:30:00+02:00", "1"]], "the hours")


@pytest.mark.gate("1h_06_00_2024-05-13T08_00_00+08_00")
@pytest.mark.parametrize("case", (
    ("1h", "06:00", "2024-05-13T08:00:00+08:00"), ("1d", "00:00", "2024-05-13")))
def test_a_start_that_moves_no_bound_gives_local_times_too(place: Place, case: tuple[str, str, str]) -> None:
    write_job(place, f"keyed:tumbling('{case[0]}', {{zone = 'Asia/Shanghai', starts_at = '{case[1]}'}}):sum()"
              ":to_files('out', {format = 'csv', columns = {'window_start'}})", {})
    feed(place, [(b"a", 1715558400000, 1)])
    jobs.run_once(place).exits(0).says_not("local_times")
    check_equal(csv_rows(place / "out"), [[case[2]]], "the rows")


@pytest.mark.quick
def test_a_dead_letter_without_local_times_gets_no_empty_bounds(place: Place) -> None:
    body = "keyed:tumbling('1d', {zone = 'Asia/Tokyo'}):sum():to_files('out', {format = 'csv', %s})"
    write_job(place, body % "types = {value = 'boolean'}", {})
    feed(place, [(b"a", MAY_13, 1)])
    jobs.run_once(place).exits(0)
    write_job(place, body % "local_times = true", {})
    place.run("retry", "job")
    check_equal(csv_rows(place / "out"), [], "the rows")
    check(b"local_times = false" in oracle.part_bytes(jobs.data_of(place) / "dead_letters"), "no way on")
    write_job(place, body % "local_times = false", {})
    place.run("retry", "job").exits(0)
    check_equal(csv_rows(place / "out"), [["a", "2024-05-12T15:00:00Z", "2024-05-13T15:00:00Z", "1"]],
                "the rows at last")


@pytest.mark.quick("_")
@pytest.mark.parametrize("option", ["", "units = {sold_at = 'ms'}"])
def test_a_column_of_times_is_written_as_times_or_named(place: Place, option: str) -> None:
    place.write("sales/a.csv", "sold_at,item\n2024-05-13T10:00:00Z,hat\n")
    jobs.script(place, f"""local sales = job:file_stream('sales',
   {{format = 'csv', types = {{sold_at = 'time'}}}})
sales:to_files('copy', {{format = 'csv', {option}}})
sales:to_sqlite {{file = 'a.db', table = 'sales', create = true, {option}}}""")
    result = jobs.run_once(place).exits(0)
    check_equal(result.err.count('write units = { sold_at = "ms" }'), 0 if option else 2, "warnings")
    stored, = sqlite3.connect(place / "a.db").execute("SELECT sold_at FROM sales").fetchone()
    check_equal((csv_rows(place / "copy")[0][0], stored),
                ("2024-05-13T10:00:00Z", "2024-05-13 10:00:00") if option else (str(MAY_13), MAY_13),
                "the column")
