"""match in a cluster."""
import json
import signal

import broker
from harness import check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill"
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = {{ brokers = "{brokers}", session_timeout = "6s" }} }})
job:kafka {{ brokers = "{brokers}", topics = "{name}", format = "json" }}
   :event_time("t", {{ unit = "ms", idle = "500ms" }}):key_by("k")
   :match({{ {{ "view", "view" }}, {{ "buy", function(e, m) return e.buy == m.view.view end }} }},
      {{ within = "1h", partial = true }})
   :map(function(row) return {{ row.key, row.reached }} end)
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job
"""


def test_open_matches_are_completed_and_timed_out_by_another_instance(place):
    job = Counting(place, broker.shared())
    place.write("job.lua", SCRIPT.format(brokers=job.kafka.address, name=job.name, output=job.output))

    def send(minute, kind, keys):
        """A running job gets them in one partition: behind a pause, those of another would be late."""
        job.kafka.send(job.name, [
            {"key": "one" if job.running else str(k),
             "value": json.dumps({"k": k, "t": minute * 60000, kind: k})} for k in keys])

    def gives(wanted):
        job.wait_until(lambda: len(job.kafka.read(job.output)) >= len(wanted),
                       f"{len(wanted)} rows have come")
        check_equal(sorted(json.loads(m.value()) for m in job.kafka.read(job.output)), wanted, "rows")

    send(1, "view", range(60))
    send(2, "buy", range(20))
    job.start("a")
    gives([[k, "buy"] for k in range(20)])
    job.start("b")
    job.wait_for_shares()
    job.running["a"].signal(signal.SIGTERM).wait().exits(0)
    del job.running["a"]
    send(30, "buy", range(20, 40))
    gives([[k, "buy"] for k in range(40)])
    send(90, "buy", range(60))
    gives([[k, "buy" if k < 40 else "view"] for k in range(60)])
    job.stop("b")
