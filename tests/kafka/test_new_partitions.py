"""Partitions and topics that are made under a running job with event time."""
import json
import signal
import threading

import pytest

import broker
import control
from harness import WAIT_S, check, check_equal
from instances import Counting
from proxy import FETCH, METADATA, Proxy

SCRIPT = """local mill = require "tidemill"
local brokers = "{address}"
local job = mill.job("{name}", {{ batch = "100ms", workers = 1,
   cluster = {is_cluster} and {{ brokers = brokers, session_timeout = "6s" }} or nil }})
job:kafka {{ brokers = "{source}", pattern = "{name}.*", format = "json", discover_every = "1h" }}
   {more}:event_time("t", {{ idle = "1h" }})
   :key_by(function(e) return e.key end):tumbling("1s"):count()
   :map(function(key, n, window) return key .. " " .. window.start_ms .. " " .. n end)
   :to_kafka {{ brokers = brokers, topic = "{output}", format = "text" }}
return job
"""

BEGINNING = 1_700_000_000_000


class Growing(Counting):
    """Each partition has a key of its own, and all have one record in each second."""

    def __init__(self, place, is_cluster, source=None):
        kafka = broker.shared()
        super().__init__(place, kafka, is_cluster=str(is_cluster).lower(),
                         source=source or kafka.address)
        self.partitions, self.second, self.open = [(self.name, n) for n in range(3)], 0, []

    def write(self, **parts):
        self.parts.update(parts)
        self.place.write("job.lua", SCRIPT.format(**self.parts))

    def grow(self):
        count = sum(topic == self.name for topic, _ in self.partitions)
        self.kafka.grow_topic(self.name, count + 1)
        self.partitions.append((self.name, count))

    def add_topic(self):
        self.partitions.append((self.kafka.create_topic(f"{self.name}-{self.second}"), 0))

    def send_seconds(self, count=2):
        """No record is sent after one with a later time."""
        for _ in range(count):
            self.wanted += self.open
            time_ms = BEGINNING + 1000 * self.second
            for topic in dict.fromkeys(topic for topic, _ in reversed(self.partitions)):
                self.kafka.send(topic, [
                    {"partition": n, "value": json.dumps({"key": f"{topic}-{n}", "t": time_ms})}
                    for name, n in reversed(self.partitions) if name == topic])
            self.open = [f"{topic}-{number} {time_ms} 1" for topic, number in self.partitions]
            self.second += 1
        return self

    def wait_for_batches(self, count):
        def batches():
            with control.Client(self.place / "a") as client:
                return client.ask("stats")["batches"]
        before = batches()
        self.wait_until(lambda: batches() > before + count, "batches end on time")

    def check(self):
        last = str(BEGINNING + 1000 * (self.second - 2))
        self.wait_until(lambda: any(last in row for row in self.rows()), "the last window ends")
        check_equal([one.err() for one in self.running.values() if "late" in one.err()], [], "late")
        self.wait_until(lambda: len(self.rows()) >= len(self.wanted), "all rows have come")
        check_equal(sorted(self.rows()), sorted(self.wanted), "rows")


@pytest.mark.parametrize("mode", ["alone", "cluster"])
def test_a_new_partition_or_topic_loses_no_record(place, mode):
    job = Growing(place, mode == "cluster")
    for data in "ab" if mode == "cluster" else "a":
        job.start(data)
    if mode == "cluster":
        job.wait_for_shares()
    job.send_seconds().check()
    for change in job.grow, job.add_topic, job.grow:
        change()
        job.send_seconds().check()
    job.stop("a")
    job.add_topic()
    job.send_seconds()
    job.start("a")
    job.grow()
    job.send_seconds().check()


def test_an_empty_partition_loses_no_record_to_a_slow_fetch(place):
    is_held, may_go_on = threading.Event(), threading.Event()

    def hold_fetches(_link, kind, frame):
        if kind == FETCH:
            is_held.set()
            may_go_on.wait(WAIT_S)
        return frame

    with Proxy(broker.shared()) as proxy:
        job = Growing(place, False)
        empty = job.kafka.topic()
        job.write(more=f':union(job:kafka {{ brokers = "{proxy.address}", topics = "{empty}", '
                       'format = "json", discover_every = "1h" })')
        job.start("a")
        job.send_seconds().check()
        proxy.on_request = hold_fetches
        check(is_held.wait(WAIT_S), "no fetch has come")
        job.partitions.append((empty, 0))
        job.send_seconds()
        job.wait_for_batches(10)
        may_go_on.set()
        job.check()


def test_batches_go_on_while_the_brokers_cannot_say_which_partitions_there_are(place):
    with Proxy(broker.shared()) as proxy:
        job = Growing(place, False, proxy.address)
        running = job.start("a")
        job.send_seconds().check()
        proxy.freezes_at = METADATA
        job.grow()
        job.send_seconds()
        running.wait_for_text("the job waits for them")
        job.wait_for_batches(100)
        proxy.freezes_at = None
        proxy.thaw()
        job.check()
        running.signal(signal.SIGTERM).wait().exits(0)
