"""Windows with correct_for in a cluster."""
import signal

import broker
from instances import Counting

SCRIPT = """local mill = require "tidemill"
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = {{ brokers = "{brokers}", session_timeout = "6s" }} }})
job:kafka {{ brokers = "{brokers}", topics = "{name}" }}
   :event_time(function(line) return line:match(" (%d+)") end, {{ idle = "500ms" }})
   :key_by(function(line) return line:match("^%S+") end)
   :session("100ms", {{ correct_for = "1s" }}):count()
   :to_kafka {{ brokers = "{brokers}", topic = "{output}",
      key = function(k, _, w) return k .. ":" .. w.start_ms end }}
return job
"""
KEYS = [f"k{n}" for n in range(40)]


def test_a_cluster_corrects_sessions_that_another_instance_has_given(place):
    job = Counting(place, broker.shared())
    place.write("job.lua", SCRIPT.format(brokers=job.kafka.address, name=job.name,
                                         output=job.output))

    def table():
        last = {m.key().decode(): m.value() for m in job.kafka.read(job.output)}
        return {key: int(value) for key, value in last.items() if value is not None}

    def gives(times, counts):
        job.kafka.send(job.name, [{"key": k, "value": f"{k} {t}"} for t in times for k in KEYS])
        wanted = {f"{k}:{start}": n for k in KEYS for start, n in counts.items()}
        job.wait_until(lambda: table() == wanted, f"the sessions are {counts}")

    job.start("a")
    gives([1000, 1200], {1000: 1, 1200: 1})
    job.start("b")
    job.wait_for_shares()
    gives([1100], {1000: 3})
    job.running["a"].signal(signal.SIGTERM).wait().exits(0)
    del job.running["a"]
    gives([950], {950: 4})
    job.stop("b")
