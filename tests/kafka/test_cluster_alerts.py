"""Alerts with a deadline in the row, or a condition on the clock, in a cluster."""
import json
import signal
import time

import broker
from harness import check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = {{ brokers = "{brokers}", session_timeout = "6s" }} }})
local limits = mill.table("limits.json", {{ key = "of" }})
local rows = job:kafka {{ brokers = "{brokers}", topics = "{name}", format = "json" }}:key_by("id"):latest()
local function show(name, alerts) return alerts:map(a -> {{ name, a.key, a.status }}) end
show("since", rows:alert {{ when = "due", since = "due", hold = || -> limits.all.ms }})
   :union(show("passed", rows:alert {{ when = r -> mill.passed(r.due + limits.all.ms) }}))
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job
"""
DAY_MS = 86_400_000


def test_waiting_keys_move_with_their_shards_and_take_an_edited_limit(place):
    job, now_ms = Counting(place, broker.shared()), int(time.time() * 1000)
    place.write("job.lua", SCRIPT.format(brokers=job.kafka.address, name=job.name, output=job.output))
    place.write("limits.json", json.dumps({"of": "all", "ms": DAY_MS}))

    def fire(count):
        job.wait_until(lambda: len(job.kafka.read(job.output)) >= 2 * count, f"{count} keys fire")
        check_equal(sorted(json.loads(m.value()) for m in job.kafka.read(job.output)),
                    [[name, i, "firing"] for name in ("passed", "since") for i in range(count)], "rows")

    job.start("a")
    job.start("b")
    job.wait_for_shares()
    ages_ms = [2 * DAY_MS] * 10 + [DAY_MS - 15_000] * 10 + [DAY_MS // 2] * 10 + [-DAY_MS] * 10
    job.kafka.send(job.name, [{"key": str(i), "value": json.dumps({"id": i, "due": now_ms - age_ms})}
                              for i, age_ms in enumerate(ages_ms)])
    job.wait_until(lambda: len(job.kafka.read(job.output)) >= 20, "the first keys fire")
    job.running["a"].signal(signal.SIGTERM).wait().exits(0)
    del job.running["a"]
    fire(20)
    place.write("limits.json", json.dumps({"of": "all", "ms": 1000}))
    fire(30)
    job.stop("b")
