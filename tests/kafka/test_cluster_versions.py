"""join_latest of a table, and a range as within, in a cluster."""
import json
import random
import signal

import broker
from harness import check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = {{ brokers = "{brokers}", session_timeout = "6s" }} }})
local timed = job:kafka {{ brokers = "{brokers}", topics = "{name}", format = "json" }}
   :event_time("t", {{ unit = "ms", idle = "forever" }})
local asks = timed:filter(e -> e.ask):key_by("ask")
local rows = timed:filter(e -> e.id):map_to_pair(function(e) return e.id, e.g and e or mill.null end)
local function show(name, found)
   return found:map(|_, v| -> {{ name, v.left.t, v.right and v.right.t or 0 }})
end
show("same", asks:join_latest(rows:latest()))
   :union(show("moved", asks:join_latest(rows:latest():map_keys("g"))),
      show("next", asks:left_outer_join(asks, {{ within = {{ "1ms", "9ms" }} }})))
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job
"""


def wanted_of(records):
    rows, wanted = {}, []
    for e in records:
        if "id" in e:
            rows[e["id"]] = e
            continue
        there = {row["id"]: row for row in rows.values() if "g" in row}
        later = [b["t"] for b in records if b.get("ask") == e["ask"] and 1 <= b["t"] - e["t"] <= 9]
        wanted += [["same", e["t"], there.get(e["ask"], {"t": 0})["t"]],
                   ["moved", e["t"], max((b["t"] for b in there.values() if b["g"] == e["ask"]), default=0)],
                   *(["next", e["t"], t] for t in later or [0])]
    return sorted(wanted)


def test_events_get_the_versions_of_their_time_while_instances_change(place):
    job, r = Counting(place, broker.shared()), random.Random(1)
    place.write("job.lua", SCRIPT.format(brokers=job.kafka.address, name=job.name, output=job.output))
    records = [{"t": t, **r.choice([{"ask": r.randrange(12)}, {"id": r.randrange(12)},
                                    {"id": r.randrange(12), "g": r.randrange(12)}])} for t in range(1, 901)]

    def send(some):
        job.kafka.send(job.name, [{"key": "one", "value": json.dumps(e)} for e in some])

    def has_come_to(time):
        job.wait_until(lambda: any(json.loads(m.value())[1] > time for m in job.kafka.read(job.output)),
                       f"rows after {time} have come")

    job.start("a")
    job.start("b")
    job.wait_for_shares()
    send(records[:300])
    has_come_to(250)
    send(records[300:600])
    has_come_to(550)
    job.running["a"].signal(signal.SIGTERM).wait().exits(0)
    del job.running["a"]
    send([*records[600:], {"t": 5000}])
    wanted = wanted_of(records)
    job.wait_until(lambda: len(job.kafka.read(job.output)) >= len(wanted), "all rows have come")
    check_equal(sorted(json.loads(m.value()) for m in job.kafka.read(job.output)), wanted, "rows")
    job.stop("b")
