"""late_records gives exactly the records that the same job without it keeps in late/, for each kind
of step, and each once when the job is killed. The results of the steps stay the same."""
import json
import random

import pytest

import oracle
from harness import DEBUG, check, check_equal
from past_jobs import Job

HOUR = 3600 * 1000
STEPS = [
    'keyed:tumbling("1h"):count()',
    'keyed:tumbling("1h", { correct_for = "3h" }):list()',
    'keyed:tumbling("1h", { fill = 0 }):sum("n")',
    'keyed:tumbling("1h", { emit = "update" }):count_distinct("n")',
    'keyed:tumbling("1d", { zone = "Asia/Kolkata" }):count()',
    'keyed:tumbling("1d", { zone = |k| -> k == 1 and "UTC" or "Asia/Tokyo" }):count()',
    'keyed:sliding("3h", "2h"):summarize { n = mill.count() }',
    'keyed:session("2h"):count()',
    'keyed:tumbling("1h"):increase("i")',
    'keyed:in_time_order()',
    'keyed:over("1h"):count()',
    'keyed:over { rows = 2 }:sum("n")',
    'keyed:tumbling("1h"):count():top_keys(1, { rank = true }):with_previous()',
    'keyed:map_with_state(|_, e| -> e.i, { order = "time" })',
    'keyed:match({ { "a", |e| -> e.n > 1 }, { "b", |e| -> e.n < 2 } }, { within = "1h" })',
    'keyed:alert { when = |e| -> e.n > 1, hold = "1h" }',
    'keyed:join(keyed:filter(|_, e| -> e.n == 1), { within = "10m" })',
    'keyed:join_latest(keyed:filter(|_, e| -> e.n == 1))',
    'keyed:join_latest(keyed:latest())',
    'timed:drop_duplicates("i", { within = "1h", take_late = "0s" })',
    'timed:drop_duplicates("i", { within = "1h", take_late = "2h" })',
    'timed:drop_duplicates("i", { within = "1h", take_late = "2h", order = "time" })',
]
HEAD = """local timed = events:event_time("t", { unit = "ms", max_delay = "30m" })
local keyed = timed:key_by("k")
"""


def script(takes_late):
    return HEAD + "".join(f'do local s = {step} s:to_files("out{i}")'
                          + f' s:late_records():to_files("late{i}")' * takes_late + " end\n"
                          for i, step in enumerate(STEPS))


def lines_in(folder):
    return [json.loads(line) for line in oracle.part_bytes(folder).splitlines()]


def batches():
    chance = random.Random(3)
    return [[{"i": 100 * run + i, "k": chance.randrange(3), "n": chance.randrange(4),
              "t": 1714521600000 + (20 * run - chance.randrange(chance.choice((4, 60)))) * HOUR // 2}
             for i in range(100)] for run in range(5)]


@pytest.mark.gate
def test_the_stream_has_what_the_folder_would(place):
    job = Job(place, script(False), name="plain")
    for batch in batches():
        job.once(batch, "--keep-open")
    letters = lines_in(job.data / "late")
    results = [lines_in(place / f"out{i}") for i in range(len(STEPS))]
    for i in range(len(STEPS)):
        (place / f"out{i}").rename(place / f"plain{i}")

    (place / "in").rename(place / "read")
    job = Job(place, script(True))
    for run, batch in enumerate(batches()):
        job.write(batch)
        point = ("commit_before_write", "commit_after_write")[run % 2]
        place.run("run", "--once", "--keep-open", "job.lua", program=DEBUG, may_die=True,
                  env={"TIDEMILL_FAILPOINT": f"{point}:kill@1"})
        said = place.run("run", "--once", "--keep-open", "job.lua").exits(0).err
        check("late" not in said.replace("late_records", ""), "the job warns: {}", said)
    check_equal(lines_in(job.data / "late"), [], "the folder late")
    for i, step in enumerate(STEPS):
        wanted = sorted(json.loads(one["record"])["i"] for one in letters
                        if one["operator"].endswith(f"job.lua:{6 + i}"))
        check(wanted, "no record is late for {}", step)
        check_equal(sorted(one["value"]["i"] for one in lines_in(place / f"late{i}")), wanted, step)
        check_equal(sorted(map(repr, lines_in(place / f"out{i}"))), sorted(map(repr, results[i])), step)


def test_they_are_counted_and_a_retried_letter_is_kept(place):
    body = """local sums = events:event_time("t", { unit = "ms" }):key_by("k"):tumbling("1s"):sum(%s)
       sums:to_files("out") sums:late_records():to_files("taken")"""
    job = Job(place, body % '"n"', options='batch = "20ms", max_error_ratio = 1').start()
    job.feed([{"k": 1, "t": 1, "n": "x"}, {"k": 1, "t": 5000, "n": 1}])
    job.feed([{"k": 1, "t": 2, "n": 1}])
    operators = json.loads(job.ask("stats", "--json").exits(0).out)["operators"]
    check_equal(sum(one["late"] for one in operators), 1, "late in stats")
    job.stop()
    job.save(body % "|e| -> 1")
    job.ask("retry")
    check_equal([one["time_ms"] for one in lines_in(place / "taken")], [2], "the stream")
    check_equal([json.loads(one["record"])["t"] for one in lines_in(job.data / "late")], [1], "late/")
