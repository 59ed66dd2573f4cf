"""Absent is not idle, and quiet is not absent. tests/outages cuts off real servers."""
import json

import pytest

import oracle
from harness import check, check_equal
from past_jobs import SteppedJob

T0, DAY = 1700000040000, 86400000
WINDOW = 'events:event_time("t", {{idle = "3s", {}}}):key_by("k"):tumbling("2s"):count():to_files("out")'


def rows(place):
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def event_time(job):
    return json.loads(job.ask("stats", "--json").exits(0).out)["event_times"][0]


def cut_off(place, body):
    job = SteppedJob(place, body, 'batch = "1s"').start()
    job.feed([{"k": "a", "t": T0}])
    (place / "in").rename(place / "away")
    return job


@pytest.mark.parametrize("option", ("", 'max_outage = "never"'))
def test_a_source_that_is_down_stops_the_clock(place, option):
    job = cut_off(place, WINDOW.format(option))
    job.wait_for_batches(30)
    check_equal((rows(place), event_time(job)["held_by_outage"]), ([], 1), "in the outage")
    place.append("away/0001.jsonl", f'{{"k":"a","t":{T0 + 1}}}\n')
    (place / "away").rename(place / "in")
    job.wait_for_batches(9)
    check_equal(([row[1] for row in rows(place)], event_time(job)["outage"]), ([2], ""), "after it")
    job.stop()
    check_equal(job.check()["rows"], 1, "rows of the past")


@pytest.mark.gate
def test_after_max_outage_time_goes_on_and_says_so(place):
    job = cut_off(place, WINDOW.format('max_outage = "10s"'))
    job.wait_for_batches(6)
    job.reload(WINDOW.format('max_outage = "10s", max_ahead = "2d"'))
    job.wait_for_batches(4)
    check_equal(rows(place), [], "rows within max_outage")
    job.wait_for_batches(8)
    check_equal((len(rows(place)), event_time(job)["passed_outages"]), (1, 1), "rows and outages")
    check(b"it goes on without file_stream" in job.ask("why").out, "`why` does not say it")
    check_equal(job.running.err().count("down for longer than max_outage"), 1, "warnings")
    (place / "away").rename(place / "in")
    job.feed([{"k": "a", "t": T0}])
    job.stop()
    check("after a source had been down" in job.running.err(), "the late record has another cause")
    check_equal(job.check()["rows"], 1, "rows of the past")


@pytest.mark.parametrize("case", {"": 0, 'max_outage = "10s"': 1}.items())
def test_an_outage_is_no_silence_for_an_alert_by_the_clock(place, case):
    job = cut_off(place, f'events:key_by("k"):alert{{silent_after = "4s", {case[0]}}}:to_files("out")')
    job.wait_for_batches(12)
    check_equal(rows(place), [], "rows early in the outage")
    job.wait_for_batches(18)
    check_equal(len(rows(place)), case[1], "rows late in it")
    (place / "away").rename(place / "in")
    job.wait_for_batches(12)
    check_equal([row["status"] for row in rows(place)], ["silent"], "rows after it")
    job.stop()
    check_equal(job.check()["rows"], 1, "rows of the past")


AFTER_QUIET = {
    "join_latest": 'sales:join_latest(prices)',
    "left_join": 'sales:left_outer_join(prices, {within = "1s"})',
    "alert": 'sales:union(prices):alert{when = function(e) return not e.price end}',
    "window": 'sales:union(prices):tumbling("2s"):count():filter(function(_, _, w) '
              f'return w.start_ms >= {T0} end)',
}


@pytest.mark.gate("left_join_None")
@pytest.mark.parametrize("case", [(kind, age) for kind in AFTER_QUIET for age in (DAY, None)])
def test_a_quiet_stream_holds_another_back_for_idle(place, case):
    """Its last record is a day old, or it never had one."""
    kind, age = case
    place.write("prices/a.json", "" if age is None else f'{{"k":"tea","price":4,"t":{T0 - age}}}\n')
    job = SteppedJob(place, f"""
        local function timed(s) return s:event_time("t", {{idle = "5s"}}):key_by("k") end
        local sales, prices = timed(events), timed(job:file_stream("prices", {{format = "json"}}))
        {AFTER_QUIET[kind]}:to_files("out")""", 'batch = "1s"').start()
    for second in range(9):
        check(second > 3 or not rows(place), "a row comes after {} s", second)
        place.append("in/a.json", f'{{"k":"tea","t":{T0 + 1000 * second}}}\n')
        job.running.advance()
        if second == 2:
            job.stop()
            job.start()
    check(rows(place), "no row has come")
    if kind == "join_latest":
        prices = [row[1].get("right", {}).get("price") for row in rows(place)]
        check_equal(prices, [age and 4] * 8, "the prices")
    job.stop()
    check("late" not in job.running.err(), "records were late: {}", job.running.err())
    check_equal(job.check()["rows"], len(rows(place)), "rows of the past")
