"""Clusters as a release left them (tests/released): stopped, killed, and just after a reload.

An archive has the data directories of the instances, and the files of their broker. Only those keep
all that a cluster relies on: offsets, the markers of transactions, open transactions, and groups.
"""
import concurrent.futures
import contextlib
import itertools
import json
import re
import shutil
import signal

import pytest

import broker
from confluent_kafka import TopicPartition
from fleet import PATIENCE_S
from harness import Place, check, wait_until


import events
from released import LAST, Job, cases_of, check_same_rows

PARTS_PER_STEP, PART_SIZE = 3, 10
# In order of time, so that none is late, however they fall into batches.
EVENTS = [e for number in range(events.PORTIONS)
          for e in sorted(events.portion(number), key=lambda e: e["t"])]

PROPERTIES = {
    # Nothing expires, so an archive is the same test at any age.
    "offsets.retention.minutes": 100 * 365 * 24 * 60,
    "log.cleaner.delete.retention.ms": 100 * 365 * 24 * 3600 * 1000,
    "log.cleaner.backoff.ms": 24 * 3600 * 1000,
    "metadata.max.idle.interval.ms": 0,  # no records that only pass the time
}
# A broker makes these again from its logs.
DERIVED = re.compile(r"(index|\.snapshot|\.lock|_cleanshutdown|leader-epoch-checkpoint|"
                     r"(recovery-point|replication)-offset-checkpoint)$")


class Cluster:
    """Two instances of scripts/cluster.lua. Their folder and their topics bear the class's name.
    A step has three parts of input; a subclass says how it treats the second and the third."""

    def __init__(self, job, kafka):
        self.job, self.kafka, self.name = job, kafka, type(self).__name__.lower()
        self.place = Place(job.place / self.name)
        self.place.started = job.place.started
        self.running = {}

    def version_at(self, part):
        """Of the script that gets this part of the input."""
        return 1

    # --- instances

    def settings(self, part):
        return "--set", f"id={self.name}", "--set", f"version={self.version_at(part)}"

    def start(self, data, part, **environment):
        self.running[data] = self.place.start(
            "run", "--option", "workers=2", "--allow", "os", "--data", data, *self.settings(part),
            "../job.lua", program=self.job.program,
            env={"BROKERS": self.kafka.address, **environment})

    def stop(self):
        while self.running:
            one = self.running.popitem()[1].wait_for_handler().signal(signal.SIGTERM)
            one.wait().exits(0).says_not("rebuilding", "runs the cluster's script")

    def wait_until(self, condition, what):
        def holds():
            for data, one in self.running.items():
                check(one.is_running(), "{}/{} has ended:\n{}", self.name, data, one.err())
            return condition()
        # Each look at a topic makes a client.
        wait_until(holds, f"{self.name}: {what}", PATIENCE_S, pause_s=0.2)

    def are_shards_dealt(self):
        shares = [int(["0", *re.findall(r"has (\d+) of 16", one.err())][-1])
                  for one in self.running.values()]
        return all(shares) and sum(shares) == 16

    # --- steps

    def step(self, number):
        part = PARTS_PER_STEP * number
        if number == 0:
            self.place.folder.mkdir()
            self.kafka.create_topic(f"{self.name}-in", 2)
            self.kafka.create_topic(f"{self.name}-out")
        for data in "ab":
            self.start(data, part)
        self.wait_until(self.are_shards_dealt, "the instances share the shards")
        self.feed(part).wait_for(part)
        if number < LAST:
            self.leave_work(part + 1)
        else:
            self.feed(part + 1).feed(part + 2).close_windows()

    def leave_work(self, part):
        self.feed(part).wait_for(part).stop()
        self.feed(part + 1)

    def feed(self, part):
        self.kafka.send(f"{self.name}-in", [
            {"value": json.dumps(e), "partition": e["k"] % 2}
            for e in EVENTS[part * PART_SIZE:(part + 1) * PART_SIZE]])
        return self

    def wait_for(self, part):
        self.wait_until(lambda: self.counted_count() >= (part + 1) * PART_SIZE,
                        f"part {part} of the input has come through")
        return self

    def close_windows(self):
        self.kafka.send(f"{self.name}-in",
                        [{"value": '{"t": 100000}', "partition": number} for number in (0, 1)])
        count = len(self.wanted())
        self.wait_until(lambda: len(self.rows()) >= count and len(self.filed()) >= len(EVENTS),
                        "all rows have come")
        self.stop()

    # --- checks

    def rows(self):
        return [json.loads(message.value()) for message in self.kafka.read(f"{self.name}-out")]

    def counted_count(self):
        return sum(row[0] == "counted" for row in self.rows())

    def filed(self):
        return self.job.rows(f"{self.name}/out")

    def counted(self, name, first=0):
        for at, e in enumerate(EVENTS[first:], first):
            count = len(events.of_key(EVENTS[first:at + 1], e["k"]))
            yield [name, events.KEYS[e["k"]], [e["id"], count, self.version_at(at // PART_SIZE)]]

    def wanted(self):
        largest = {}
        for k, (start, _), values in events.windows("tumbling", [EVENTS]):
            place = k, start // 1000 * 1000
            largest[place] = max(largest.get(place, 0), sum(values))
        return [*self.counted("counted"), *events.window_rows("sliding list", [EVENTS]),
                *(["largest", events.KEYS[k], total, start, start + 1000]
                  for (k, start), total in largest.items()),
                *(["joined", events.KEYS[a["k"]], [a["id"], b["id"]]]
                  for a in EVENTS for b in events.of_key(EVENTS, a["k"])
                  if (a["id"] % 2, b["id"] % 2) == (0, 1) and abs(a["t"] - b["t"]) <= 100)]

    def check(self):
        check_same_rows(self.rows(), self.wanted(), f"the topic of {self.name}")
        check_same_rows(self.filed(), events.ids(), f"the files of {self.name}")


class Stopped(Cluster):
    """Windows are open, and input waits."""


class Killed(Cluster):
    """Records wait in the repartition topic, a transaction is open, and the copies of b are old."""

    def leave_work(self, part):
        if not self.job.can_kill:
            self.feed(part).feed(part + 1)
            while self.running:
                self.running.popitem()[1].kill()
            return
        self.running.pop("b").kill()
        self.feed(part).wait_for(part).stop()
        self.feed(part + 1).kill_in_the_shuffle(part + 1)

    def kill_in_the_shuffle(self, part):
        """The first transactions after a start may come before the input."""
        commits = itertools.count(1)
        while self.read_count() < (part + 1) * PART_SIZE:
            self.kill_at(f"kafka_after_commit:kill@{next(commits)}", part)
        check(self.counted_count() < (part + 1) * PART_SIZE, "no record waits; try again")
        self.kill_at("kafka_before_commit:kill@1", part)

    def kill_at(self, failpoint, part):
        self.start("a", part, TIDEMILL_FAILPOINT=failpoint)
        self.running.pop("a").wait(may_die=True).exits(-signal.SIGKILL)

    def read_count(self):
        partitions = [TopicPartition(f"{self.name}-in", number) for number in (0, 1)]
        with self.kafka.consumer({"group.id": f"tidemill-{self.name}"}) as consumer:
            return sum(one.offset for one in consumer.committed(partitions, PATIENCE_S))


class Reloaded(Cluster):
    """The new script could still be withdrawn. The first reload renames a state, and adds one."""

    def version_at(self, part):
        return 1 + min((part + 2) // PARTS_PER_STEP, LAST)

    def leave_work(self, part):
        self.place.run("reload", "--data", "a", *self.settings(part),
                       program=self.job.program).exits(0)
        super().leave_work(part)

    def wanted(self):
        return [*super().wanted(), *self.counted("added", PART_SIZE)]


class Clusters(Job):
    name = "cluster"

    @contextlib.contextmanager
    def on_broker(self):
        kafka = broker.Broker({**PROPERTIES, "log.dirs": self.place / "kafka"},
                              format_options=["--ignore-formatted"])
        kafka.cluster_id = "released-by-tidemill-A"
        with kafka:
            yield kafka

    def each_cluster(self, kafka, function):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(function, [kind(self, kafka) for kind in (Stopped, Killed, Reloaded)]))

    def step(self, number):
        with self.on_broker() as kafka:
            self.each_cluster(kafka, lambda cluster: cluster.step(number))
            kafka.signal(signal.SIGTERM)
            kafka.process.wait()
        for path in list((self.place / "kafka").rglob("*")):
            if DERIVED.search(path.name):
                path.unlink()

    def finish(self, first):
        def finish(cluster):
            for number in range(first, events.PORTIONS):
                cluster.step(number)
            cluster.check()
        with self.on_broker() as kafka:
            self.each_cluster(kafka, finish)


@pytest.mark.parametrize("case", cases_of(Clusters))
def test_released_clusters_go_on(place, case):
    case.run(place)


@pytest.mark.parametrize("case", [case for case in cases_of(Clusters) if case.archive])
def test_released_clusters_go_on_without_a_data_directory(place, case):
    """The instance that ran last has lost its own, and gets the states from the topics."""
    job = case.open(place)
    for data in place.folder.glob("*/a"):
        shutil.rmtree(data)
    job.finish(case.steps_done)
