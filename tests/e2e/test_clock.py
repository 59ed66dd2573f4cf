"""Jobs on a machine whose clock jumps."""
import json
import signal
import time

import pytest

import oracle
from harness import check, check_equal, wait_until
from jobs import data_of, run_once, script
from wrong_clock import Clock

TIMEOUTS = """lines:key_by(function(line) return line end):map_with_state(function(key, _, state)
   if state.timing_out then return { "timeout", key, os.time() } end
   state:update(1)
   return { "seen", key, os.time() }
end, { timeout = "%s" }):to_files("out")"""

TIMERS = """lines:key_by(function(line) return line end):map_with_state(function(key, _, state)
   if state.woke_at then
      state:remove()
      return { "timeout", key, state.woke_at / 1000 }
   end
   state:update(1)
   state:wake_at(mill.now() + 2000)
   return { "seen", key, os.time() }
end):to_files("out")"""


def rows(place, folder="out"):
    parts = sorted((place / folder).glob("part-*"))
    return [json.loads(line) for part in parts for line in part.read_bytes().splitlines()]


def wait_for_row(place, kind, key):
    """@return how far the row's time is ahead of the true one, in s"""
    def find():
        return [row[2] for row in rows(place) if row[:2] == [kind, key]]
    wait_until(find, f"the row {kind} {key}")
    return find()[0] - time.time()


def stop(running):
    return running.wait_for_handler().signal(signal.SIGTERM).wait().exits(0)


def jumps(place):
    return json.loads(place.run("stats", "--json", "job").exits(0).out)["clock_jumps"]


@pytest.mark.parametrize("kind", ["timeouts", "timers"])
def test_a_start_with_a_clock_a_day_ahead_leaves_nothing_behind(place, kind):
    place.write("in/a", "")
    script(place, TIMEOUTS % "2s" if kind == "timeouts" else TIMERS, 'batch = "200ms"')
    place.append("in/a", "a\n")
    run_once(place, env=Clock(place, "+1d").env).exits(0)
    check(wait_for_row(place, "seen", "a") > 80000, "the clock was not ahead")
    running = place.start("run", "job.lua")
    check(abs(wait_for_row(place, "timeout", "a")) < 600, "the first key has a wrong time")
    place.append("in/a", "b\n")
    check(abs(wait_for_row(place, "seen", "b")) < 600, "os.time() stays ahead")
    check(abs(wait_for_row(place, "timeout", "b")) < 600, "the second key has a wrong time")
    # The timeout counts from the time of the batch, which may have begun before the line came.
    check(wait_for_row(place, "seen", "b") < -1.5, "the second key has timed out early")
    check_equal(jumps(place), 1, "jumps")
    check(b"jumps of the machine's clock: 1" in place.run("stats", "job").out, "stats lack it")
    stop(running).says("clock has jumped 24 hours back since the last batch")
    stop(place.start("run", "job.lua")).says_not("clock")


def test_a_start_with_a_clock_ahead_ends_no_timeout_and_no_ttl(place):
    place.write("in/a", "")
    script(place, TIMEOUTS % "1h" + """
        lines:map_to_pair(function() return "all", 1 end):running { ttl = "1h" }:count()
           :to_files("counts")""")
    for key, offset in ("a", "+0"), ("b", "+1d"), ("c", "+0"):
        place.append("in/a", key + "\n")
        result = run_once(place, env=Clock(place, offset).env).exits(0)
        check_equal(result.err.count("clock has jumped"), int(key != "a"), "warnings")
    check_equal([row[:2] for row in rows(place)], [["seen", key] for key in "abc"], "rows")
    check_equal([row[1] for row in rows(place, "counts")], [1, 2, 3], "counts")


def test_windows_over_batches_keep_their_batches_when_the_clock_jumps(place):
    place.write("in/a", "")
    script(place, """local function add(a, b) return a + b end
        local ones = lines:map_to_pair(function() return "all", 1 end)
        ones:reduce_by_key_and_window(add, "1h"):to_files("out")
        ones:reduce_by_key_and_window(add, function(a, b) return a - b end, "1h", "1s")
           :to_files("inverse")""")
    for offset in "+0", "+1d", "-1d", "+0":
        place.append("in/a", "a\n")
        run_once(place, env=Clock(place, offset).env).exits(0)
    for folder in "out", "inverse":
        check_equal([row[1] for row in rows(place, folder)], [1, 2, 3, 4], folder)


def test_a_batch_time_that_comes_again_gets_a_new_folder(place):
    place.write("in/a", "")
    script(place, 'lines:save_as_text_files("saved/lines")', 'batch = "1h"')
    for number, offset in enumerate(["+0", "+1d", "+0", "+1d"]):
        place.append("in/a", f"{number}\n")
        run_once(place, env=Clock(place, offset).env).exits(0)
    folders = list((place / "saved").glob("lines-*"))
    check_equal(sorted(oracle.part_bytes(folder) for folder in folders),
                [b"0\n", b"1\n", b"2\n", b"3\n"], "the folders' rows")


def test_a_watermark_that_a_wrong_clock_has_moved_is_named(place):
    place.write("in/a", "a\n")
    script(place, """lines:event_time(function() return mill.now() end)
        :key_by(function() return "all" end):tumbling("1s"):count():to_files("out")""")
    run_once(place, env=Clock(place, "+5h").env).exits(0)
    place.append("in/a", "b\n")
    run_once(place).exits(0).says("watermark 5 hours ahead of the machine's clock.*--reset-time")


@pytest.mark.parametrize("offset", ["+1h", "-2d"])
def test_a_jump_for_three_seconds_makes_no_record_late_and_ends_no_timeout(place, offset):
    place.write("in/a", "")
    script(place, TIMEOUTS % "30m" + """
        local function count(stream, folder)
           stream:key_by(function() return "all" end):tumbling("1s"):count():named(folder)
              :to_files(folder)
        end
        count(lines:event_time(tonumber):named("sent"), "by_record")
        count(lines:event_time(function() return mill.now() end):named("came"), "by_batch")""")
    clock = Clock(place)
    running = place.start("run", "job.lua", env=clock.env)
    sent = 0

    def send(until):
        nonlocal sent
        end = time.monotonic() + 3
        while time.monotonic() < end or not until():
            check(running.is_running(), "the job has ended:\n{}", running.err())
            place.append("in/a", f"{int(time.time() * 1000)}\n")
            sent += 1
            time.sleep(0.1)
    send(lambda: rows(place))
    clock.set(offset)
    send(lambda: "clock has jumped" in running.err())
    clock.set("+0")
    send(lambda: True)
    check_equal(jumps(place), 1, "jumps")
    check_equal(stop(running).err.count("warning"), 1, "warnings")
    run_once(place).exits(0).says_not("warning")
    for folder in "by_record", "by_batch":
        check_equal(sum(row[1] for row in rows(place, folder)), sent, f"records {folder}")
    check_equal({row[0] for row in rows(place)}, {"seen"}, "kinds of rows")
    check(not list(data_of(place).glob("late/part-*")), "records were late")


@pytest.mark.parametrize("offset", ["+5h", "-5h"])
def test_a_correction_moves_the_times_of_a_rate_but_not_its_pace(place, offset):
    place.write("in/a", "")
    script(place, """job:rate_stream { rows_per_second = 10 }
        :map(function(e) return { e.value, e.time, mill.now() } end):to_files("out")
        lines:to_files("rolled", { roll = "1h" })""", 'batch = "200ms"')
    place.append("in/a", "a\n")
    clock, begun = Clock(place, offset), time.monotonic()
    running = place.start("run", "job.lua", env=clock.env)
    wait_until(lambda: rows(place), "the first row")
    clock.set("+0")
    wait_until(lambda: abs(rows(place)[-1][2] / 1000 - time.time()) < 600, "the batch time follows")
    check_equal(rows(place, "rolled"), [], "rows of a file that is open for an hour")
    check_equal(stop(running).err.count("clock has jumped 5 hours"), 1, "warnings")
    made = rows(place)
    check_equal([row[0] for row in made], list(range(len(made))), "values")
    check(90 <= len(made) <= 10 * (time.monotonic() - begun) + 1, "{} values", len(made))
    check(abs(made[-1][1] / 1000 - time.time()) < 600, "the last value's time is {}", made[-1][1])
