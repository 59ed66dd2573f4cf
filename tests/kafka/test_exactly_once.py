"""From topic to topic while the engine, the broker and the network fail: a consumer that reads
committed sees each result once, and those of a key in order. The oracle reads the input topic."""
import collections
import contextlib
import itertools
import random
import signal
import threading
import time

import broker
from copying import read_settled
from harness import (REPOSITORY, SLOW, WAIT_S, check, check_cost, check_equal, processor_s,
                     wait_until)
from proxy import END_TXN, PRODUCE, Proxy

SCRIPT = """local mill = require "tidemill"
local job = mill.job("sums", {batch = "100ms"})
local brokers = mill.arg("brokers")
job:kafka {brokers = brokers, topics = "in", key = "text", format = "text"}
   :map_with_state(function(key, value, sum)
      sum:update((sum:get() or 0) + tonumber(value))
      return key, sum:get()
   end, {gives = "pairs"})
   :to_kafka {brokers = brokers, topic = "out", transaction_max = "16KiB"}
return job
"""


@contextlib.contextmanager
def feeding(kafka):
    """About 500 messages a second go into the topic."""
    # With several requests in flight, librdkafka can lose its sequence when a broker restarts.
    producer = kafka.producer({"enable.idempotence": True, "max.in.flight": 1,
                               "message.timeout.ms": 0, "linger.ms": 50})
    is_over = threading.Event()

    def feed():
        while not is_over.wait(0.02):
            for _ in range(10 if len(producer) < 10_000 else 0):
                producer.produce("in", str(random.randint(1, 99)), f"k{random.randrange(50)}")
            producer.poll(0)
    thread = threading.Thread(target=feed, daemon=True)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
    check_equal(producer.flush(WAIT_S), 0, "messages that were not sent")


class Storm:
    """Each public method is a fault. It begins while results flow."""

    def __init__(self, place, kafka, proxy):
        self.place, self.kafka, self.proxy = place, kafka, proxy
        self.engine = self._start()
        self.shares = []  # of a core, while the broker was down

    def _start(self, *arguments):
        return self.place.start("run", "job.lua", "--set", f"brokers={self.proxy.address}",
                                *arguments)

    def _wait_for(self, kind):
        def has_come():
            check(self.engine.is_running(), "the job has ended:\n{}", self.engine.err())
            return self.proxy.requests[kind] > before
        before = self.proxy.requests[kind]
        wait_until(has_come, f"the job sends request {kind}")

    def _watch_processor(self, seconds):
        before = processor_s(self.engine.pid)
        time.sleep(seconds)
        self.shares.append((processor_s(self.engine.pid) - before) / seconds)

    def kill_engine(self):
        check(self.engine.kill(), "the job has ended:\n{}", self.engine.err())
        self.engine = self._start()

    def kill_broker(self):
        self.kafka.kill()
        self._watch_processor(15 if SLOW else 3)
        self.kafka.start()

    def stop_broker(self):
        self.kafka.signal(signal.SIGSTOP)
        self._watch_processor(30 if SLOW else 3)
        self.kafka.signal(signal.SIGCONT)

    def reset(self):
        self.proxy.reset()

    def delay_and_drop(self):
        self.proxy.delay_s = 0.05
        self._wait_for(END_TXN)
        self.proxy.drop()
        self.proxy.delay_s = 0

    def lose_commit(self, is_applied=False):
        self.proxy.trap(END_TXN, is_applied, hangs_up=not SLOW or random.random() < 0.5).wait()

    def lose_answer(self):
        self.lose_commit(is_applied=True)

    def __call__(self, faults):
        for fault in faults:
            self._wait_for(PRODUCE)
            time.sleep(random.random() ** 3 / 4)  # often within that transaction
            fault(self)
        self._wait_for(PRODUCE)
        self.engine.kill()


# How often each happens: always, and with TIDEMILL_TEST_SLOW=yes.
FAULTS = {Storm.kill_engine: (3, 30), Storm.kill_broker: (1, 5), Storm.stop_broker: (1, 1),
          Storm.reset: (1, 10), Storm.delay_and_drop: (1, 3), Storm.lose_commit: (1, 4),
          Storm.lose_answer: (1, 4)}


def by_key(messages):
    found = collections.defaultdict(list)
    for one in messages:
        found[one.key()].append(int(one.value()))
    return found


def test_each_result_comes_once_from_topic_to_topic_whatever_fails(place):
    place.write("job.lua", SCRIPT)
    faults = [fault for fault, times in FAULTS.items() for _ in range(times[SLOW])]
    (random if SLOW else random.Random(1)).shuffle(faults)
    with broker.Broker(pom=broker.KILLABLE) as kafka, Proxy(kafka) as proxy:
        kafka.create_topic("in", 3)
        kafka.create_topic("out", 4)
        storm = Storm(place, kafka, proxy)
        with feeding(kafka):
            storm(faults)
        place.run("run", "--once", "job.lua", "--set", f"brokers={kafka.address}").exits(0)
        values, sums = by_key(kafka.read("in")), by_key(read_settled(kafka, "out"))
    names = [fault.__name__ for fault in faults]
    for key in values.keys() | sums.keys():
        check_equal(sums[key], list(itertools.accumulate(values[key])), f"{key} after {names}")
    check_cost(max(storm.shares) < 0.05, "shares of a core while the broker was down: {}", storm.shares)
    print(f"# {sum(map(len, sums.values()))} results after {len(faults)} faults; at most "
          f"{max(storm.shares):.1%} of a core while the broker was down")


def test_the_script_kafka_wordcount_keeps_totals(place):
    kafka = broker.shared()
    lines, counts, totals = kafka.topic(2), kafka.topic(3), collections.Counter()
    for path in sorted((REPOSITORY / "scripts/text").iterdir())[:2]:
        kafka.send(lines, path.read_bytes().splitlines())
        totals.update(path.read_bytes().split())
        place.run("run", "--once", REPOSITORY / "scripts/kafka_wordcount.lua",
                  "--set", f"brokers={kafka.address}", "--set", f"from={lines}",
                  "--set", f"to={counts}").exits(0)
    found = by_key(read_settled(kafka, counts))
    check_equal({word: numbers[-1] for word, numbers in found.items()}, totals, "the last totals")
