"""Windows with fill, and top_keys, in a cluster."""
import json
import signal

import broker
from harness import check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill"
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = {{ brokers = "{brokers}", session_timeout = "6s" }} }})
local sums = job:kafka {{ brokers = "{brokers}", topics = "{name}" }}
   :event_time(function(line) return line:match(" (%d+)") end, {{ idle = "500ms" }})
   :key_by(function(line) return line:match("^%S+") end)
   :tumbling("100ms", {{ fill = "previous", fill_for = "300ms"{more} }})
   :sum(function(line) return tonumber(line:match("%d+$")) end)
sums{then}:map(function(k, v, w) return {{ k, w.start_ms, v }} end)
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job
"""
KEYS = range(40)


def write(place, job, more="", then=""):
    place.write("job.lua", SCRIPT.format(brokers=job.kafka.address, name=job.name,
                                         output=job.output, more=more, then=then))


def send(job, time, value):
    job.kafka.send(job.name, [{"key": f"k{n}", "value": f"k{n} {time} {value(n)}"} for n in KEYS])


def rows(job):
    return [json.loads(m.value()) for m in job.kafka.read(job.output)]


def test_a_cluster_fills_in_silence_and_corrects_what_another_instance_has_filled(place):
    job = Counting(place, broker.shared())
    write(place, job, more=', correct_for = "1s"')

    def gives(time, value, sums):
        send(job, time, lambda _: value)
        wanted = {(f"k{n}", start): v for n in KEYS for start, v in sums.items()}
        job.wait_until(lambda: {(k, start): v for k, start, v in rows(job)} == wanted,
                       f"the windows are {sums}")

    job.start("a")
    gives(1000, 1, {1000: 1, 1100: 1, 1200: 1, 1300: 1})
    job.start("b")
    job.wait_for_shares()
    gives(1200, 2, {1000: 1, 1100: 1, 1200: 2, 1300: 2, 1400: 2, 1500: 2})
    job.running["a"].signal(signal.SIGTERM).wait().exits(0)
    del job.running["a"]
    gives(800, 3, {800: 3, 900: 3, 1000: 1, 1100: 1, 1200: 2, 1300: 2, 1400: 2, 1500: 2})
    job.stop("b")


def test_top_keys_ranks_the_keys_of_all_instances(place):
    job = Counting(place, broker.shared())
    write(place, job, then=":top_keys(3)")
    send(job, 1000, lambda n: 0)
    job.start("a")
    job.start("b")
    job.wait_for_shares()
    job.wait_until(lambda: len(rows(job)) >= 12, "the first windows have closed")
    job.kafka.send(job.name, [{"key": "one", "value": f"k{n} 9000 {n // 2}"} for n in KEYS])
    job.wait_until(lambda: len(rows(job)) >= 24, "the next ones have")
    check_equal(rows(job)[12:], [[k, start, v] for start in range(9000, 9400, 100)
                                 for k, v in (("k38", 19), ("k39", 19), ("k36", 18))], "the rows")
    job.stop("a")
    job.stop("b")
