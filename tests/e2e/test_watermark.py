"""Watermarks that cannot run away: silence, records that are ahead, and --reset-time."""
import collections
import json
import re
import time
import urllib.request

import pytest

import jobs
import oracle
import stepping
from harness import check, check_equal

HOUR = 3600000
OLD = 1700000040000  # a whole minute
COUNT = ":key_by(function(e) return e.k end):tumbling('%s'):count():to_files('out')"


def write_job(place, steps, timed="", source="", options='batch = "20ms"'):
    jobs.script(place, f"local timed = job:file_stream('in', {{format = 'json', {source}}})"
                       f":event_time('t', {{unit = 'ms', {timed}}})\n"
                       f"timed:to_files('seen')\ntimed{steps}", options)


def lines(times, key="a"):
    return "".join(json.dumps({"t": t, "k": key}) + "\n" for t in times)


def now_ms():
    return int(time.time() * 1000)


def counts(place):
    """By the start of the window; each may have come once."""
    found = collections.Counter()
    for _, count, window in oracle.part_rows(place / "out"):
        check(window[b"start_ms"] not in found, "a window came twice: {}", window)
        found[window[b"start_ms"]] = count
    return found


def per_minute(times):
    return collections.Counter(t - t % 60000 for t in times)


def feed(job, text, name="in/a.json"):
    """One batch reads it."""
    wanted = len(oracle.part_rows(job.place / "seen")) + text.count("\n")
    job.feed(name, text)
    check_equal(len(oracle.part_rows(job.place / "seen")), wanted, "the lines that are read")


def start(place, *options):
    place.write("in/a.json", "")
    return stepping.start(place, *options, "job.lua")


def event_time(place):
    return json.loads(place.run("why", "--json", "job").exits(0).out)["event_times"][0]


def stall(job, ms, since=OLD):
    """No record comes, until the clock has taken the event time so far past `since`."""
    job.advance(ms=ms + 100)  # the job's `idle`, and more
    by_clock = event_time(job.place)["by_clock"]
    check(by_clock > since + ms, "the clock has gone on by {} ms only", by_clock - since)


# --- silence ---

@pytest.mark.parametrize("window", ("tumbling('100ms')", "sliding('100ms', '50ms')", "session('100ms')"))
def test_a_stall_loses_only_records_of_windows_that_gave_a_result(place, window):
    write_job(place, f":key_by(function(e) return e.k end):{window}:count():to_files('out')",
              "idle = '50ms'")
    running = start(place)
    feed(running, lines([OLD]))
    stall(running, 600)
    closes_at = OLD + (101 if "session" in window else 100)
    check_equal(event_time(place)["watermark"], closes_at, "the watermark")
    feed(running, lines([OLD]) + lines(range(OLD + 100, OLD + 500, 50), "b"))
    running.signal(15).wait().says("1 record was late", 'by the clock.*idle = "forever"')
    jobs.run_once(place).exits(0)
    total = sum(row[1] for row in oracle.part_rows(place / "out") if row[0] == b"b")
    check_equal(total, 16 if "sliding" in window else 8, "counted after the stall")


def test_the_clock_does_not_move_the_watermark_towards_a_far_end(place):
    write_job(place, ":key_by(function(e) return e.k end):session('1h'):count():to_files('out')",
              "idle = '50ms'")
    running = start(place)
    feed(running, lines([OLD]))
    stall(running, 200)
    check_equal(event_time(place)["watermark"], OLD, "the watermark")


def test_a_stall_loses_nothing_with_correct_for(place):
    write_job(place, ":key_by(function(e) return e.k end):tumbling('100ms', {correct_for = '50ms'})"
              ":count():values():to_files('out')", "idle = '50ms'")
    running = start(place)
    feed(running, lines([OLD]))
    stall(running, 600)
    feed(running, lines([OLD + 1]))
    running.signal(15).wait().says_not("late")
    check_equal(oracle.part_rows(place / "out"), [1, 2], "rows")


def test_the_watermark_steps_to_a_timer_and_no_further(place):
    write_job(place, """:key_by(function(e) return e.k end):map_with_state(function(_, e, state)
        if not e then return state.time end
        state:update(true)
        state:wake_at(e.t + 100, "near")
        state:wake_at(e.t + 3600000, "far")
    end, {order = "time"}):to_files('out')""", "idle = '50ms'")
    running = start(place)
    feed(running, lines([OLD]))
    stall(running, 600)
    check_equal(oracle.part_rows(place / "out"), [OLD + 100], "rows")
    check_equal(event_time(place)["watermark"], OLD + 101, "the watermark")


JOIN = """:filter(function(e) return e.k == 'a' end):key_by(function() return 1 end)
   :%s(timed:filter(function(e) return e.k == 'b' end):key_by(function() return 1 end),
      {within = '100ms'})
   :map(function(_, v) return {v.left.t, v.right and v.right.t or 0} end):to_files('out')"""
WITHOUT_ROWS = {
    "an inner join": (JOIN % "join", [[OLD, OLD + 10]]),
    "drop_duplicates": (":drop_duplicates('k', {within = '100ms'})"
                        ":map(function(e) return e.t end):to_files('out')", [OLD, OLD + 10]),
    "updates": (":key_by(function() return 1 end):tumbling('100ms', {emit = 'update'}):count()"
                ":values():to_files('out')", [1, 2]),
}


@pytest.mark.parametrize("name", tuple(WITHOUT_ROWS))
def test_a_stall_loses_nothing_where_time_gives_no_row(place, name):
    steps, rows = WITHOUT_ROWS[name]
    write_job(place, steps, "idle = '50ms'")
    running = start(place)
    feed(running, lines([OLD]))
    stall(running, 400)
    feed(running, lines([OLD + 10], "b"))
    running.signal(15).wait().says_not("late")
    check_equal(oracle.part_rows(place / "out"), rows, "rows")


def test_an_outer_join_goes_on_after_a_stall(place):
    write_job(place, JOIN % "left_outer_join", "idle = '50ms'")
    running = start(place)
    feed(running, lines([OLD]))
    stall(running, 600)
    check_equal(event_time(place)["watermark"], OLD + 101, "the watermark")
    feed(running, lines([OLD + 150]))
    feed(running, lines([OLD + 160], "b"))
    running.signal(15).wait().says_not("late")
    jobs.run_once(place).exits(0)
    check_equal(oracle.part_rows(place / "out")[0], [OLD, 0], "the first row")
    check_equal(len(oracle.part_rows(place / "out")), 2, "rows")


def test_without_idle_a_stall_loses_nothing_and_new_files_close_windows(place):
    write_job(place, COUNT % "100ms", "idle = 'never'")
    running = start(place)
    feed(running, lines([OLD]))
    running.advance(ms=500)
    feed(running, lines([OLD + 1]))
    feed(running, lines([OLD + 100]), "in/b.json")
    check_equal(counts(place), {OLD: 2}, "the closed windows")
    running.signal(15).wait().says_not("late")


# --- ahead of the clock ---

def with_fast_device(first, steps):
    """Twelve devices, each ten seconds. The first of them is two hours ahead."""
    return [first + step * 10000 + (2 * HOUR if device == 0 else 0)
            for step in steps for device in range(12)]


@pytest.mark.parametrize("batch", (1000, 1))
def test_one_fast_device_makes_no_record_late(place, batch):
    first = now_ms() - 180000
    write_job(place, COUNT % "1m", source=f"max_records_per_batch = {batch}")
    times = with_fast_device(first, range(18))
    place.write("in/1.json", lines(times[:97]))
    jobs.run_once(place, "job.lua", "--keep-open").exits(0).says_not("late").says(
        r"the record at in/1.json:\d+ with the time .* is ahead of the machine's clock")
    check(counts(place), "no window has closed")
    own = [first + 2 * HOUR + 1000 * n for n in range(100)]
    place.write("in/2.json", lines(own))
    jobs.run_once(place, "job.lua", "--keep-open").exits(0).says_not("late")
    place.write("in/3.json", lines(times[97:]))
    jobs.run_once(place).exits(0).says_not("late").says("may emit them again")
    check_equal(counts(place), per_minute(times + own), "counts")
    place.write("in/4.json", lines([first - first % 60000 + 240000]))
    jobs.run_once(place).exits(0).says_not("late")


@pytest.mark.gate
def test_the_clock_does_not_start_from_a_fast_device(place):
    write_job(place, COUNT % "1h", "idle = '50ms'")
    running = start(place, "--http", "0")
    first = running.now_ms()
    feed(running, lines([first + 2 * HOUR]))
    feed(running, lines([first, first + 2 * HOUR + 1]))
    stall(running, 0, first)
    seen = event_time(place)
    check(seen["by_clock"] < first + HOUR, "the clock is at {}", seen["by_clock"] - first)
    check_equal((seen["ahead_records"], seen["ahead_time"]), (1, first + 2 * HOUR + 1), "held back")
    check(b"too far ahead to move it: 1" in place.run("stats", "job").out, "stats does not say it")
    address = re.search(r"http://127.0.0.1:\d+", running.err())[0]
    with urllib.request.build_opener(urllib.request.ProxyHandler({})) \
            .open(f"{address}/metrics") as answer:
        found = re.findall(rb"\ntidemill_(?:ahead_records_total|feed_ahead)\{.*\} (\d+)",
                           answer.read())
    check_equal(found, [b"1", b"0"], "the metrics")
    running.signal(15).wait().says_not("late")


def test_a_feed_that_is_ahead_as_a_whole_closes_its_windows(place):
    first = now_ms() // 60000 * 60000 + 2 * HOUR
    write_job(place, COUNT % "1m")
    place.write("in/1.json", lines([first, first + 61000]))
    jobs.run_once(place, "job.lua", "--keep-open").exits(0).says_not("ahead")
    check_equal(counts(place), {first: 1}, "counts")
    place.write("in/2.json", lines([first]))
    jobs.run_once(place).exits(0).says("1 record was late.* by the record at in/1.json:2 .*max_ahead")


def test_the_end_of_once_covers_the_punctual_windows_after_an_outer_join(place):
    first = now_ms() // 1000 * 1000
    write_job(place, (JOIN % "left_outer_join").split(":map(")[0] + COUNT.replace("e.k", "1") % "1s")
    place.write("in/1.json", lines([first, first + 2 * HOUR]))
    jobs.run_once(place).exits(0)
    place.write("in/2.json", lines([first + 1050]))
    jobs.run_once(place).exits(0).says("1 record was late")
    check_equal(counts(place), {first: 1, first + 2 * HOUR: 1}, "counts")


# --- max_jump ---

@pytest.mark.gate("100000_2")
@pytest.mark.parametrize("batch_and_workers", ((500, 3), (7, 1), (100000, 2)))
def test_max_jump_follows_a_gap_but_no_fast_device(place, batch_and_workers):
    batch, workers = batch_and_workers
    times = with_fast_device(OLD, [*range(100), *range(5000, 5100)])
    write_job(place, COUNT % "1m", "max_jump = '10m'", f"max_records_per_batch = {batch}",
              f"workers = {workers}")
    place.write("in/1.json", lines(times))
    jobs.run_once(place, "job.lua", "--keep-open").exits(0).says_not("late")
    closed = [t for t in times if t < times[-1] - times[-1] % 60000]
    check_equal(counts(place), per_minute(closed), "counts")


# --- --reset-time ---

def run_away(place):
    write_job(place, COUNT % "1m")
    place.write("in/1.json", lines([OLD, OLD + 2 * HOUR]))
    jobs.run_once(place, "job.lua", "--keep-open").exits(0)


def test_a_reload_does_not_repeat_the_option_of_the_start(place):
    run_away(place)
    running = start(place, "--reset-time", "event_time")
    feed(running, lines([OLD + 60000]))
    place.append("job.lua", "-- changed\n")
    place.run("reload", "job").exits(0)
    check_equal(event_time(place)["watermark"], OLD + 60000, "the watermark")


def test_a_reload_takes_the_watermark_back_and_a_kill_keeps_that(place):
    run_away(place)
    running = start(place)
    feed(running, lines([OLD + 2 * HOUR]))
    answer = place.run("reload", "--reset-time", "tumbling_count", "job").exits(0)
    check("may be emitted again" in answer.err + answer.out.decode(), "{}", answer.describe())
    running.kill()
    running = stepping.start(place, "job.lua")
    feed(running, lines([OLD + 60000, OLD + 120000]))
    place.run("reload", "job").exits(0)
    check_equal(event_time(place)["watermark"], OLD + 120000, "the watermark")
    running.signal(15).wait().says_not("late")
