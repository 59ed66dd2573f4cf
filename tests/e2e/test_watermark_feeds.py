"""Watermarks of feeds with several faults at once: rotated files, old and fast devices, a pause of
one partition, and stalls under operators that only forget."""
import pytest

import jobs
import oracle
import stepping
from harness import check, check_equal
from test_watermark import (COUNT, HOUR, OLD, event_time, feed, lines, now_ms, stall, start,
                            write_job)


def keep_open(place):
    return jobs.run_once(place, "job.lua", "--keep-open").exits(0)


def check_none_late(running):
    check("late" not in running.signal(15).wait().err, "records were late: {}", running.err())


@pytest.mark.gate("sorted_by_name")
@pytest.mark.parametrize("how", ["rotated", "sorted by name"])
def test_without_idle_an_old_file_holds_nothing(place, how):
    write_job(place, COUNT % "1s", "idle = 'never'", "" if how == "rotated" else "order = 'name'",
              'batch = "300ms"')
    place.write("in/1.json", lines([OLD]))
    if how == "sorted by name":
        place.write("in/2.json", lines([OLD + 1500]))
    running = stepping.start(place, "job.lua")
    running.advance()
    check(oracle.part_rows(place / "seen"), "the first batch has read nothing")
    if how == "rotated":
        place.append("in/1.json", lines([OLD + 1000]))
    running.feed("in/2.json", lines([OLD + 2000, OLD + 9000]), batches=3)
    check_equal(event_time(place)["watermark"], OLD + 9000, "the watermark")


@pytest.mark.gate
def test_the_warning_names_a_first_record_that_was_ahead(place):
    write_job(place, COUNT % "100ms", "idle = '50ms'")
    running = start(place)
    ahead = running.now_ms() + 3 * HOUR
    feed(running, lines([ahead], "fast"))
    stall(running, 200, ahead)
    feed(running, lines([running.now_ms()]))
    running.signal(15).wait().says("by the record at in/a.json:1 .*max_ahead.*--reset-time")


@pytest.mark.gate
def test_a_device_in_the_year_2000_does_not_stop_a_feed_that_is_ahead(place):
    write_job(place, COUNT % "1s", "idle = '1ms'")
    place.write("in/a.json", "")
    for run in range(5):
        ahead = now_ms() + 2 * HOUR + 1000 * run
        place.append("in/a.json", lines([ahead]) + lines([946684800000 + run], "reset"))
        keep_open(place)
    check(b"a" in [row[0] for row in oracle.part_rows(place / "out")], "no window has closed")


def test_the_backlog_of_a_fast_device_makes_no_record_late(place):
    write_job(place, COUNT % "10s", "max_delay = '5s'")
    backlog = range(now_ms() - 3 * HOUR, now_ms(), 10000)
    place.write("in/a.json", "".join(lines([t]) + lines([t + 2 * HOUR], "fast") for t in backlog))
    keep_open(place)
    place.append("in/a.json", lines([now_ms()]))
    check("late" not in keep_open(place).err, "the record was late")


@pytest.mark.gate
def test_the_warning_tells_how_far_a_device_is_ahead(place):
    write_job(place, COUNT % "1s")
    place.write("in/a.json", lines([now_ms() + 45000]))
    keep_open(place)
    place.append("in/a.json", lines([now_ms()]))
    keep_open(place).says(r"is \d\d s ahead of the machine's clock")


@pytest.mark.gate
def test_max_jump_believes_a_partition_that_comes_back_to_the_others(place):
    write_job(place, COUNT % "1m", "max_jump = '10m', idle = '1h'")
    running = start(place)
    feed(running, lines(range(OLD, OLD + 2000)), "in/b.json")
    feed(running, lines(range(OLD, OLD + HOUR + 1, 60000)))
    feed(running, lines(range(OLD + HOUR, OLD + HOUR + 10)), "in/b.json")
    check_equal(event_time(place)["watermark"], OLD + HOUR, "the watermark")


SIDES = """:filter(function(e) return e.t % 2 == 0 end):key_by(function(e) return KEY end)
   :left_outer_join(timed:filter(function(e) return e.t % 2 == 1 end)
      :key_by(function(e) return KEY end), {within = '10s'})
   :filter(function(_, v) return not v.right end):keys():to_files('out')"""
FORGETTING = {
    "duplicates by time": ":drop_duplicates('t', {within = '10s', order = 'time'}):to_files('all')",
    "an outer join whose records have met": SIDES.replace("KEY", "e.t - e.t % 2"),
}


@pytest.mark.parametrize("name", list(FORGETTING))
def test_what_is_only_forgotten_does_not_move_the_watermark(place, name):
    def pairs(first, end):
        return lines(t + i for t in range(OLD + first, OLD + end, 100) for i in (0, 1))
    write_job(place, FORGETTING[name], "idle = '50ms'")
    running = start(place)
    feed(running, pairs(0, 20000))
    stall(running, 700, OLD + 19901)
    feed(running, pairs(20000, 21000))
    check_none_late(running)


def test_an_outer_join_keeps_what_the_clock_has_passed_without_a_row(place):
    write_job(place, SIDES.replace("KEY", "1").replace("10s", "100ms"), "idle = '50ms'")
    running = start(place)
    feed(running, lines([OLD + 1]))
    stall(running, 600)
    feed(running, lines([OLD + 50, OLD + 300]))  # the first one meets the right record
    check_none_late(running)
    jobs.run_once(place).exits(0)
    check_equal(oracle.part_rows(place / "out"), [1], "left records alone")
