"""Trailing windows in jobs that run: what a large window costs, and what changes of the script or of
time do to its state. tests/model/test_trailing.py checks the rows of random jobs."""
import json
import pathlib
import re
from typing import Any

import pytest

import oracle
import stepping
from harness import Place, Result, check, check_equal

SCRIPT = """local mill = require "tidemill"
local job = mill.job("job")
job:file_stream("in", { format = "json" })
   :event_time("t", { unit = "ms", max_delay = "%s", idle = "never" }):key_by("k")
   :%s:named("trail")%s:to_files("out")
return job
"""
RESULTS = ":map(function(_, row) return row.result end)"
ALL = ('summarize { n = mill.count(), sum = mill.sum("n"), low = mill.min("n"), us = mill.distinct("n"), '
       'first = mill.first("n") }')


def write_script(place: Place, operator: str, after: str = RESULTS, delay: str = "0s") -> None:
    place.write("job.lua", SCRIPT % (delay, operator, after))


def write_times(place: Place, times: Any, key: str = "a") -> None:
    """Each record's number is its time."""
    text = "".join(f'{{"k":"{key}","t":{t},"n":{t}}}\n' for t in times)
    (place / "in").mkdir(exist_ok=True)
    place.write(".new", text).rename(place / "in" / f"{len(list((place / 'in').iterdir())):04}.json")


def once(place: Place, *more: str) -> Result:
    return place.run("run", "--once", *more, "job.lua").exits(0)


def rows_in(place: Place) -> list[Any]:
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def exported(place: Place) -> list[dict[str, Any]]:
    lines = map(json.loads, place.run("state", "job", "--export", "-").exits(0).out.splitlines())
    return [line for line in lines if "key" in line]


def bytes_written(pid: int) -> int:
    return int(re.findall(r"wchar: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())[0])


def test_a_batch_writes_no_more_for_a_large_window(place: Place) -> None:
    size, batch = 50_000, 100
    write_script(place, f'over("{size}ms"):{ALL}', RESULTS + ":filter(function(r) return r.low == 399 end)")
    write_times(place, range(size))
    job = stepping.start(place, "job.lua")
    job.drain()
    costs = []
    for first in range(size, size + 5 * batch, batch):
        write_times(place, range(first, first + batch))
        before = bytes_written(job.running.process.pid)
        job.drain()
        costs.append(bytes_written(job.running.process.pid) - before)
    job.stop()
    check(min(costs) < 500 * batch, "batches of {} records wrote {} bytes", batch, costs)
    check_equal(rows_in(place), [{"n": size + 1, "us": size + 1, "low": 399, "first": 399,
                                  "sum": sum(range(399, size + 400))}], "rows")


def test_a_state_is_shown_until_its_window_is_empty(place: Place) -> None:
    write_script(place, f'over("1s"):{ALL}')
    write_times(place, range(1, 501))
    once(place, "--keep-open")
    write_times(place, [1500], "b")
    once(place, "--keep-open")
    check_equal([(line["value"], line["time"]) for line in exported(place) if line["key"] == "a"],
                [({"n": 500, "sum": 125250, "low": 1, "us": 500, "first": 1}, 500)], "the state")
    write_times(place, [1501], "b")
    once(place, "--keep-open")
    check_equal([line["key"] for line in exported(place)], ["b"], "keys")


@pytest.mark.gate
def test_aggregates_may_be_added_renamed_and_removed(place: Place) -> None:
    write_script(place, 'over("1h"):summarize { n = mill.count(), us = mill.distinct("n") }', delay="2ms")
    write_times(place, range(1, 501))
    once(place, "--keep-open")
    large = len(exported(place)[0]["stored"])
    write_script(place, 'over("1h"):summarize { all = mill.count(), low = mill.min("n") }', delay="2ms")
    once(place).says('"low" is new: it lacks the earlier records')
    check_equal(rows_in(place)[-3:], [{"all": n, "low": 498} for n in (498, 499, 500)], "the held records")
    check_equal(exported(place)[0]["value"], {"all": 500, "low": 498}, "the state")
    check(len(exported(place)[0]["stored"]) < large / 2, "the removed aggregate is still stored")


def test_a_longer_window_is_reported_and_a_shorter_one_is_right(place: Place) -> None:
    for size, times in ("10ms", range(1, 31)), ("5ms", [31]), ("20ms", [32]):
        write_script(place, f'over("{size}"):count()')
        write_times(place, times)
        end = once(place)
        check_equal("it has kept only 5ms of the 20ms" in end.err, size == "20ms", end.err)
    check_equal(rows_in(place)[-3:], [11, 6, 7], "rows")


@pytest.mark.gate
def test_a_key_begins_again_when_time_is_taken_back(place: Place) -> None:
    write_script(place, 'over("1s"):count_distinct(function(e) return e.n % 400 end)')
    write_times(place, range(9000, 9500))
    once(place)
    write_times(place, range(1, 301))
    once(place, "--reset-time", "trail").says("the key forgets its earlier records")
    write_times(place, range(301, 1501))
    once(place).says_not("forgets")
    check_equal(rows_in(place)[500:], [min(n, 400) for n in range(1, 1501)], "rows")
    write_times(place, [2600], "b")
    once(place)
    check_equal([line["key"] for line in exported(place)], ["b"], "keys")


def test_a_window_of_all_rows_does_not_grow(place: Place) -> None:
    write_script(place, 'over { rows = "all" }:summarize { n = mill.count(), sum = mill.sum("n"), '
                 'low = mill.min("n"), high = mill.max("n"), first = mill.first("n"), '
                 'dev = mill.stddev("n"), before = mill.previous("n") }')
    write_times(place, range(1, 5001))
    once(place)
    check(len(json.dumps(exported(place)[0]["stored"])) < 1000, "the state is {}", exported(place))
    check_equal({**rows_in(place)[-1], "dev": None}, {"n": 5000, "sum": 12502500, "low": 1, "high": 5000,
                                                      "first": 1, "before": 4999, "dev": None}, "the row")


def test_a_window_of_rows_goes_on_when_time_is_taken_back(place: Place) -> None:
    write_script(place, 'over { rows = 2 }:sum("n")')
    write_times(place, [9000, 9001])
    once(place)
    write_times(place, [1, 2])
    once(place, "--reset-time", "trail").says("it counts as the key's next record")
    check_equal(rows_in(place), [9000, 18001, 9002, 3], "rows")


def test_another_kind_of_window_is_rebuilt(place: Place) -> None:
    frames = ['"1ms"', "{ rows = 3 }", "{ rows = 5 }", '{ rows = "all" }']
    for i, frame in enumerate(frames):
        write_script(place, f'over({frame}):count()')
        write_times(place, range(10 * i + 1, 10 * i + 11))
        once(place, "--option", "on_change=rebuild")
        check_equal(rows_in(place)[-10:][::9], [[1, 2], [3, 3], [5, 5], [31, 40]][i], frame)


def test_with_previous_is_filled_from_the_past(place: Place) -> None:
    """When it is added, and when its distance changes."""
    for i, step in enumerate(["", ':with_previous("2s")', ':with_previous("7s")']):
        write_script(place, 'tumbling("1s"):sum("n")', step + ":values()")
        write_times(place, range(5000 * i + 1000, 5000 * i + 6000, 1000))
        once(place, "--option", "on_change=rebuild")
        check_equal(rows_in(place)[-5],
                    [1000, {"value": 6000, "previous": 4000}, {"value": 11000, "previous": 4000}][i], step)


def test_a_misspelt_field_is_said(place: Place) -> None:
    write_script(place, 'over("1s"):summarize { sum = mill.sum("nn") }')
    write_times(place, [1, 2])
    once(place).says('no record so far has the field "nn", so none counts in its aggregate')
