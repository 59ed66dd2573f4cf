"""Alerts with functions of the row, the clock and a table, in a repair and at the prompt."""
import json

import oracle
from harness import check_equal
from past_jobs import SteppedJob

START_MS = 1767225600000  # stepping.START
ALERTS = """local limits = mill.table("limits.json", { key = "of", corrects = true })
local rows = events:key_by("id"):latest()
local function show(name, alerts) return alerts:map(a -> { name, a.key, a.status }) end
show("since", rows:alert { when = "due", since = "due", hold = || -> limits.all.ms + %d })
   :union(show("passed", rows:alert { when = r -> mill.passed(r.due + limits.all.ms + %d) }))
   :to_files("out")"""


def firing(place):
    rows = map(json.loads, oracle.part_bytes(place / "out").splitlines())
    statuses = {(name, key): status for name, key, status in rows}
    return [sorted(key for (of, key), status in statuses.items() if of == name and status == "firing")
            for name in ("since", "passed")]


def test_keys_go_on_waiting_after_a_repair(place):
    place.write("limits.json", '{"of":"all","ms":2500}\n')
    job = SteppedJob(place, ALERTS % (0, 0), options="").start()
    job.feed([{"id": i, "due": START_MS + i * 20_000} for i in (1, 2, 3)])
    job.running.advance(ms=25_000)
    check_equal(firing(place), [[1], [1]], "with the mistake")
    job.save(ALERTS % (1000, 1000))
    job.ask("reload", "--since", "1h", "--yes").exits(0)
    job.wait_for_batches(1)
    job.running.advance(ms=20_000)
    check_equal(firing(place), [[1, 2], [1, 2]], "after the repair")
    job.stop()


def test_the_prompt_takes_durations_from_rows(place):
    place.write("in/a.json", '{"id":1,"due":"2020-01-01","h":"1d"}\n'
                             '{"id":2,"due":"2020-01-01","h":"forever"}\n')
    code = """return job:file_stream("in", { format = "json" }):key_by("id"):latest()
       :alert { when = r -> mill.passed(r.due), since = "due", hold = r -> r.h }:map("key"):collect()"""
    check_equal(place.run("repl", "-e", code).exits(0).out.split(), [b"{1}"], "the keys that fire")
