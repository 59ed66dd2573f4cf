"""The order of pairs with equal times, when the two sides of a join in time come from one source."""
import itertools
import json

import pytest

import oracle
from harness import check_equal
from past_jobs import Job, SteppedJob, lines_of

PAIRS = """local timed = events:event_time("t", { unit = "ms", max_delay = "1m" })
local pairs = timed:filter("view"):key_by("k"):join(timed:filter("click"):key_by("k"), { within = "5s" })
   :map_values(function(p) return p.left.view end)
"""
BY_ARRIVAL = 'pairs:values():drop_duplicates(function() return 1 end):to_files("first") '
BY_TIME = 'pairs:tumbling("1m"):list():values():to_files("list") '
LOG = [{"k": 1, "t": 1000, "view": 1}, {"k": 1, "t": 3000, "view": 2}, {"k": 1, "t": 3000, "click": 1}]


def rows(folder):
    return [json.loads(line) for line in oracle.part_bytes(folder).splitlines()]


@pytest.mark.parametrize("cuts", ((), (1,), (2,), (1, 2)))
def test_pairs_arrive_in_one_order_however_a_log_is_split(place, cuts):
    job = Job(place, PAIRS + BY_ARRIVAL + BY_TIME)
    *first, last = (LOG[a:b] for a, b in itertools.pairwise((0, *cuts, len(LOG))))
    for records in first:
        job.write(records)
    check_equal("may vary" in job.once(last).err, False, "a warning")
    check_equal(rows(place / "first"), [1], "the first pair")
    check_equal(rows(place / "list"), [[1, 2]], "the list")


@pytest.mark.parametrize("branches", (BY_ARRIVAL, BY_TIME, BY_ARRIVAL + BY_TIME),
                         ids=("arrival", "time", "both"))
def test_files_that_overtake_each_other_are_warned_of_if_both_orders_are_needed(place, branches):
    job = SteppedJob(place, PAIRS + branches, 'batch = "1s"')
    older = job.write(LOG[:1])
    job.start().feed(LOG[2:])
    place.append(older, lines_of(LOG[1:2]))
    job.wait_for_batches(2)
    check_equal('order = "time"' in job.running.running.err(), branches == BY_ARRIVAL + BY_TIME, "a warning")


@pytest.mark.parametrize("files,time,warns", ((256, 1000, False), (257, 1000, True), (257, 20000, False)))
def test_ties_in_files_that_look_alike_are_warned_of_if_they_have_pairs(place, files, time, warns):
    job = Job(place, PAIRS + BY_TIME)
    for n in range(files):
        job.write([{"k": 1, "t": time, "view": n + 1}])
    err = job.once([LOG[2], {"k": 1, "t": 2000, "view": 0}]).err
    check_equal("the order of their pairs may vary" in err, warns, err)


def test_files_that_look_alike_get_their_own_advice_before_a_step_by_arrival(place):
    clicks = 'job:file_stream("clicks", { format = "json" }):event_time("t", { unit = "ms" })'
    job = Job(place, PAIRS.replace('timed:filter("click")', clicks) + BY_ARRIVAL)
    place.write("clicks/1", lines_of(LOG[2:]))
    for n in range(257):
        job.write([{"k": 1, "t": 1000, "view": n + 1}])
    job.once([{"k": 1, "t": 2000, "view": 0}]).says("its own source").says_not("as they arrive, so")
