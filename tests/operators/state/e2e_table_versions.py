"""join_latest of a table in a real process: edits of the script, and what stays in the state."""
import json

import pytest

from harness import check, check_equal

HEAD = """local mill = require "tidemill.v2"
local job = mill.job("job")
local timed = job:file_stream("in", { format = "json" }):event_time("t", { unit = "ms" })
local asks = timed:filter(e -> e.ask):key_by("ask")
local rows = timed:filter(e -> e.id):map_to_pair(function(e) return e.id, e.n and e or mill.null end):latest()
"""


def run(place, body, *records):
    place.write("job.lua", f"{HEAD}{body}\nreturn job\n")
    place.append("in/1.json", "".join(json.dumps(record) + "\n" for record in records))
    return [json.loads(line) for line in place.run("run", "--once", "job.lua").exits(0).out.splitlines()]


@pytest.mark.gate
def test_a_new_join_and_an_edited_filter_apply_to_the_rows_that_the_table_has(place):
    place.write("in/1.json", "")
    table = 'rows:to_files("rows")\n'
    run(place, table, {"id": 1, "n": 1, "t": 1}, {"id": 2, "n": 2, "t": 2})
    for time, n in (10, 2), (20, 1):
        join = (f"asks:join_latest(rows:filter(|_, r| -> r.n == {n})):filter(|_, v| -> v.right)"
                ":map(|k, v| -> { v.left.t, k }):to_stdout()")
        found = run(place, table + join, {"ask": 1, "t": time}, {"ask": 2, "t": time})
        check_equal([k for t, k in found if t == time], [n], "the keys with a match")


@pytest.mark.gate
def test_a_delete_at_the_end_leaves_no_work_for_the_next_run(place):
    place.write("job.lua", HEAD.replace('"ms"', '"ms", max_delay = "1s"')
                + "asks:join_latest(rows):to_stdout() return job")
    place.write("in/1.json", '{"id":1,"n":1,"t":1}\n{"id":1,"t":5}\n')
    place.run("run", "--once", "job.lua").exits(0)
    said = place.run("run", "--once", "job.lua").exits(0).err
    check("nothing new" in said, "the second run says: {}", said)


@pytest.mark.gate
def test_deleted_rows_leave_all_states(place):
    """The outer join holds the watermark of join_latest back, so deletes wait there."""
    place.write("in/1.json", "")
    join = ('asks:left_outer_join(asks, { within = "1m" }):join_latest(rows:map_keys("n")):named("j")'
            ":to_stdout()")
    run(place, join, *({"id": i, "n": i % 7, "t": i} for i in range(50)))
    run(place, join, *({"id": i, "t": 100_000} for i in range(1, 50)))
    run(place, join, {"t": 4_000_000})
    for name in "j.versions", "j.newest", "j":
        keys = [line.split()[0] for line in place.run("state", "job", name).exits(0).out.splitlines()]
        check_equal(keys, [b"0"], f"the keys of {name}")


JOIN = 'asks:join_latest(rows):map(|_, v| -> v.right and v.right.n or 0):to_stdout()'


@pytest.mark.gate
def test_an_edit_of_the_table_says_that_it_does_not_reach_the_join(place):
    place.write("in/1.json", "")
    run(place, 'rows:to_files("rows")', {"id": 1, "n": 1, "t": 1}, {"id": 2, "n": 1, "t": 1})
    place.run("state", "job", "latest", "2", "--set", '{"n":2}').exits(0).says_not("join_latest")
    run(place, 'rows:to_files("rows")\n' + JOIN, {"t": 2})
    for edit in ("--set", '{"n":5}'), ("--delete",):
        place.run("state", "job", "latest", "1", *edit).exits(0).says("does not see this edit")
    found = run(place, 'rows:to_files("rows")\n' + JOIN, {"id": 1, "n": 5, "t": 5}, {"ask": 1, "t": 6})
    check_equal(found, [5], "the match after the advice")


@pytest.mark.gate
def test_a_new_join_without_the_past_says_which_rows_it_lacks(place):
    table = 'rows:to_files("rows")\n'
    place.write("in/0.json", '{"id":1,"n":7,"t":1}\n')
    place.write("in/1.json", "")
    run(place, table)
    place.write("in/0.json", "")
    place.write("job.lua", f"{HEAD}{table}{JOIN}\nreturn job\n")
    place.run("run", "--once", "job.lua").exits(0).says("Send them to the input again")
    found = run(place, table + JOIN, {"ask": 1, "t": 5}, {"id": 1, "n": 7, "t": 6}, {"ask": 1, "t": 7})
    check_equal(found, [0, 7], "the matches before and after the advice")
