"""late_records in a cluster."""
import json
import random
import signal

import broker
from harness import check, check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = {{ brokers = "{brokers}", session_timeout = "6s" }} }})
local keyed = job:kafka {{ brokers = "{brokers}", topics = "{name}", format = "json" }}
   :event_time("t", {{ unit = "ms", idle = "forever" }}):filter("i"):key_by("k")
local lists = keyed:map_values("i"):tumbling("100ms"):list():named("list")
local sorted = keyed:map_values("i"):in_time_order():named("order")
local function late(results) return results:late_records():map(e -> {{ e.operator, true, e.value }}) end
lists:flat_map_values(ids -> ids):map(|_, i| -> {{ "list", false, i }})
   :union(sorted:map(|_, i| -> {{ "order", false, i }}), late(lists), late(sorted))
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job
"""
ROUNDS, EACH = 12, 50


def test_each_record_is_in_a_result_or_late_while_instances_change(place):
    job, r = Counting(place, broker.shared()), random.Random(1)
    place.write("job.lua", SCRIPT.format(brokers=job.kafka.address, name=job.name, output=job.output))

    def send(records):
        job.kafka.send(job.name, [{"key": "one", "value": json.dumps(e)} for e in records])

    def rows():
        return [json.loads(m.value()) for m in job.kafka.read(job.output)]

    job.start("a")
    job.start("b")
    job.wait_for_shares()
    for n in range(ROUNDS):
        send({"i": n * EACH + i, "k": r.randrange(12), "t": 5000 + 300 * n - r.randrange(900)}
             for i in range(EACH))
        if n == ROUNDS // 2:
            job.running.pop("a").signal(signal.SIGTERM).wait().exits(0)
        if n % 2 == 1:
            job.wait_until(lambda: any(row[2] >= (n - 1) * EACH for row in rows()), f"rows of round {n}")
    send([{"t": 50000}])
    job.wait_until(lambda: len(rows()) >= 2 * ROUNDS * EACH, "all rows have come")
    for step in ("list", "order"):
        own = [row for row in rows() if row[0] == step]
        check_equal(sorted(row[2] for row in own), list(range(ROUNDS * EACH)), step)
        check(any(row[1] for row in own), "no record is late for {}", step)
    job.stop("b")
