"""Counters and gauges: in whatever batches, in silence, between runs, and after the script has changed."""
import json
import random
import re
import urllib.request

import pytest

import jobs
import stepping
from harness import check, check_equal, wait_until
from meters_oracle import Meter, aligned

T0 = 1700000040000
MINUTES = "keyed:tumbling('1m'):increase('v', {max_gap = '2m'}):named('used')"


def write_job(place, body: str, timing: str = "idle = 'never'", source: str = "") -> None:
    jobs.script(place, f"""local keyed = job:file_stream('in', {{format = 'json', {source}}})
   :event_time('t', {{{timing}}}):key_by('k')
{body}:to_files('out')""")


def add(place, *records: tuple) -> None:
    """@param records: (key, seconds after T0, value)"""
    (place / "in").mkdir(exist_ok=True)
    place.append("in/a.json", "".join(json.dumps({"k": k, "t": T0 + round(t * 1000), "v": v}) + "\n"
                                      for k, t, v in records))


def rows(place) -> list[tuple]:
    """@return (key, value) or (key, minute, value), sorted by all but the value"""
    lines = jobs.lines_out(place) if (place / "out").exists() else []
    return sorted(((k, *[(w["start_ms"] - T0) // 60000 for w in window], v)
                   for k, v, *window in map(json.loads, lines)), key=lambda row: row[:-1])


def step(place, records: list[tuple], *options: str):
    add(place, *records)
    return jobs.run_once(place, "job.lua", "--keep-open", *options)


def test_results_have_the_same_bits_in_any_batches(place) -> None:
    """Many readings have one time. Only a debug build takes the limit for bundles."""
    chance, total, records = random.Random(1), 0.0, []
    for n in range(3000):
        total = total + chance.random() if chance.random() < 0.99 else chance.random()
        records.append((chance.choice("aaab"), n // 2 + chance.randrange(20), total))
    add(place, *records)
    results = []
    for size, workers, most in ((100000, 1, 1 << 20), (97, 3, 1 << 20), (1000, 2, 3000)):
        write_job(place, "keyed:tumbling('1m'):summarize { up = mill.increase('v'), "
                  "avg = mill.time_avg('v', {between = 'line'}) }", "max_delay = '20s'",
                  f"max_records_per_batch = {size}")
        jobs.run_once(place, "job.lua", "--fresh", "--option", f"workers={workers}",
                      env={"TIDEMILL_TEST_BUNDLE_BYTES": str(most)}).exits(0)
        results.append(rows(place))
        (place / "out").rename(place / f"out{size}")
    check_equal(results[1], results[0], "the rows of small batches")
    check_equal(results[2], results[0], "the rows of keys that are sorted on disk")
    for name, meter in ("up", Meter("increase")), ("avg", Meter("time_avg", is_line=True)):
        wanted = {(key, start // 60000): value for key in "ab" for (start, _), value in meter.results(
            [(round(t * 1000), v) for k, t, v in records if k == key], aligned(60000, 60000)).items()}
        check_equal([row[:2] for row in results[0]], sorted(wanted), "the windows")
        for *window, row in results[0]:
            check(abs(row[name] - wanted[tuple(window)]) < 1e-9, "{} of {} is {}", name, window, row)


def test_in_silence_the_clock_ends_the_wait_for_a_reading(place) -> None:
    write_job(place, MINUTES, "idle = '5s'")
    add(place, ("a", 0, 0), ("a", 30, 3))
    job = stepping.start(place, "job.lua")
    job.advance(ms=100000)
    check_equal(rows(place), [], "rows within max_gap")
    add(place, ("a", 90, 9))
    check_equal(job.advance(ms=100000)["late"], 0, "late records")
    check_equal(rows(place), [("a", 0, 6)], "rows after the next reading")
    job.advance(ms=40000)
    check_equal(rows(place), [("a", 0, 6), ("a", 1, 3)], "rows after max_gap")
    job.advance(ms=100000)
    job.stop().says('the key "a" has had no reading for longer than max_gap')
    check_equal(len(rows(place)), 2, "rows in the end")
    check(b'"key"' not in place.run("state", "job", "--export", "-").exits(0).out, "a key is left")


def test_gaps_and_resets_are_said_and_counted(place) -> None:
    write_job(place, MINUTES.replace("{max", "{rolls_over_at = 100, max"))
    add(place, ("a", 0, 90), ("a", 1, 5), ("a", 2, 1), ("a", 3, 0), ("b", 0, 1), ("c", 0, 1), ("z", 200, 1))
    running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
    wanted = {"gaps": 3, "resets": 2, "roll_overs": 1}
    wait_until(lambda: rows(place) == [("a", 0, 16)], "the row comes")
    wait_until(lambda: b"3 gaps longer than max_gap, 2 resets, 1 roll-over\n"
               in place.run("stats", "job").exits(0).out, "stats has the counts")
    port = re.findall(r"127\.0\.0\.1:(\d+)", running.err())[0]
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{port}/metrics") as answer:
        text = answer.read().decode()
    for name, count in wanted.items():
        check(re.search(rf"^tidemill_readings_{name}_total{{.*}} {count}$", text, re.M), "no {}", name)
    check_equal([running.err().count(said) for said in ("has a counter that fell", "longer than max_gap")],
                [1, 1], "warnings")


@pytest.mark.gate
def test_a_dead_letter_that_is_retried_gives_no_window_twice(place) -> None:
    row = "keyed:tumbling('1m'):summarize { up = mill.increase('v'), n = mill.count(function(e) %s end) }"
    write_job(place, row % "return assert(e.v > 0)")
    step(place, [("a", 0, 0), ("a", 30, 1), ("a", 60, 2), ("a", 61, 2)]).exits(0).says("1 record failed")
    write_job(place, row % "return true")
    job = stepping.start(place, "job.lua")
    job.advance()
    job.stop()
    end = place.run("retry", "job")
    check(b"1 came too late" in end.out, "retry says: {}", end.out + end.err.encode())
    check_equal(rows(place), [("a", 0, {"n": 1, "up": 2})], "the rows")


ALL = "local all = keyed:tumbling('1m'):increase('v', {max_gap = '2m'}):map_keys(function() return 1 end)\n"


@pytest.mark.parametrize("after", (
    "all:by_window():last()", "all:tumbling('2m'):first()", "all:by_window():list()",
    "all:join(all:by_window():sum())", "all:join(keyed:tumbling('1m'):rate('v', {max_gap = '2m'})"
    ":map_keys(function() return 1 end):by_window():count())",
    "all:by_window():sum():latest():join(keyed:map_keys(function() return 1 end):tumbling('1m')"
    ":count():latest())"))
def test_what_follows_a_window_does_not_depend_on_which_key_is_complete_first(place, after: str) -> None:
    write_job(place, ALL + after)
    results = []
    for slow, fast in "ab", "ba":
        records = [(slow, 0, 0), (fast, 0, 0), (fast, 60, 2), (fast, 66, 2), (slow, 72, 12), ("z", 200, 0)]
        for cuts in [6], [4, 5, 6]:
            for first, end in zip([0, *cuts], cuts):
                add(place, *records[first:end])
                jobs.run_once(place, "job.lua", *["--fresh"] * (first == 0),
                              *["--keep-open"] * (end < 6)).exits(0).says_not("late")
            results.append(sorted(jobs.lines_out(place)))
            for name in "in", "out":
                (place / name).rename(place / f"{name}{len(results)}")
        check(results[-2], "no rows")
        check_equal(results[-1], results[-2], "the rows of several runs")


# --- another script ---

@pytest.mark.quick
def test_another_max_gap_is_refused_and_a_rebuild_closes_the_gaps(place) -> None:
    write_job(place, MINUTES.replace("1m", "10m"))
    step(place, [("a", 360, 0), ("a", 370, 1), ("a", 600, 5), ("a", 610, 7)]).exits(0)
    write_job(place, MINUTES.replace("1m", "10m").replace("2m", "5m"))
    step(place, []).exits(3).says(r"max_gap 5m.* now, and were .*max_gap 2m")
    step(place, [("a", 900, 8), ("a", 960, 10), ("z", 961, 0)], "--rebuild").exits(0)
    check_equal(rows(place), [("a", 6, 10)], "the rows")
