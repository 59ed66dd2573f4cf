"""A cluster whose shards move between machines with different clocks. With libfaketime,
librdkafka would wait a day for each answer, so the debug build has its own wrong clock."""
import time

import broker
from harness import check
from instances import Counting

SCRIPT = """local mill = require "tidemill"
local brokers = "{address}"
local job = mill.job("{name}", {{ batch = "100ms", workers = 1,
   cluster = {{ brokers = brokers, session_timeout = "6s" }} }})
local words = job:kafka {{ brokers = brokers, topics = "{name}" }}
   :key_by(function(word) return word end)
local function seen(name, timeout)
   return words:map_with_state(function(word, _, state)
      if not state.timing_out then state:update(true) end
      return table.concat({{ name, word, state.timing_out and "left" or "came", os.time() }}, " ")
   end, {{ timeout = timeout }}):named(name)
end
seen("short", "3s"):union(seen("long", "1h"))
   :to_kafka {{ brokers = brokers, topic = "{output}", format = "text" }}
return job
"""


class Timeouts(Counting):
    def write(self, **parts):
        self.place.write("job.lua", SCRIPT.format(**self.parts))

    def times(self, beginning):
        return [int(row.split()[3]) for row in self.rows() if row.startswith(beginning)]

    def wait_for(self, beginning):
        self.wait_until(lambda: self.times(beginning), f"the row {beginning!r}")
        return self.times(beginning)[0] - time.time()


def test_cluster_timeouts_go_on_when_shards_come_from_a_clock_that_was_ahead(place):
    job = Timeouts(place, broker.shared())
    job.start("a", TIDEMILL_TEST_CLOCK_AHEAD_MS=str(24 * 3600 * 1000))
    job.kafka.send(job.name, ["ant"])
    check(job.wait_for("long ant came") > 80000, "the clock was not ahead")
    job.stop("a")
    for data, word in ("b", "bee"), ("c", "cat"), ("a", "dog"):
        job.start(data)
        job.kafka.send(job.name, [word])
        check(abs(job.wait_for(f"short {word} came")) < 600, "os.time() stays ahead")
        check(abs(job.wait_for(f"short {word} left")) < 600, "os.time() stays ahead")
        result = job.stop(data)
        if data == "b":
            result.says("an instance whose clock was 24 hours ahead")
    check(job.times("short ant left"), "the first key has not timed out")
    check(not [row for row in job.rows() if row.startswith("long") and " left " in row],
          "keys have timed out early: {}", job.rows())
