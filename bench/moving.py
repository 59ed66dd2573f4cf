#!/usr/bin/python3
"""A single job becomes a cluster of three and a single job again, while input flows.

A step's pause is the longest time that a record waits for its row. At the end each key comes once
more. Each row must have the key's next count, so a state that is lost or counted twice shows.
It starts a broker, unless TIDEMILL_TEST_KAFKA names one, and needs python3-confluent-kafka.
"""
import argparse
import array
import contextlib
import random
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Callable
from pathlib import Path

from confluent_kafka import Consumer, Producer, TopicPartition, admin  # type: ignore

sys.dont_write_bytecode = True

from harness import broker  # noqa: E402
from harness.places import BENCH, ROOT  # noqa: E402
from harness.programs import say, scratch  # noqa: E402

RATE = 1000  # records a second
CALM_S = 3
PATIENCE_S = 1800


class Traffic:
    """Sends records, and checks their rows."""

    def __init__(self, topic: str, keys: int) -> None:
        self.topic, self.keys = topic, keys
        self.settings = {"bootstrap.servers": broker.address()}
        self.producer = Producer({**self.settings, "enable.idempotence": True})
        self.sent = array.array("I", [0]) * keys
        self.seen = array.array("I", [1]) * keys  # a key's first record gives no row
        self.waiting: dict[tuple[int, int], float] = {}
        self.rows, self.wrong, self.longest_s = 0, 0, 0.0
        self.flows = self.reads = True

    def send(self, key: int) -> None:
        self.sent[key] += 1
        while True:
            try:
                self.producer.produce(self.topic, b"%016d" % key, partition=key % broker.PARTITIONS)
                return
            except BufferError:
                self.producer.poll(0.05)

    def send_all(self) -> None:
        for key in range(self.keys):
            self.send(key)
        self.producer.flush()

    def flow(self) -> None:
        chance = random.Random(1)
        while self.flows:
            for key in chance.choices(range(self.keys), k=RATE // 20):
                self.waiting[key, self.sent[key] + 1] = time.monotonic()
                self.send(key)
            self.producer.poll(0)
            time.sleep(0.05)

    def read(self) -> None:
        consumer = Consumer({**self.settings, "group.id": self.topic, "fetch.wait.max.ms": 50,
                             "enable.auto.commit": False, "isolation.level": "read_committed"})
        consumer.assign([TopicPartition(f"{self.topic}-rows", 0, 0)])
        while self.reads:
            messages = consumer.consume(10000, 0.05)
            now = time.monotonic()
            for message in (m for m in messages if not m.error()):
                key, count = map(int, message.value().split())
                self.wrong += count != self.seen[key] + 1
                self.seen[key] = count
                self.longest_s = max(self.longest_s, now - self.waiting.pop((key, count), now))
                self.rows += 1
        consumer.close()

    def has_rows_until(self, moment: float) -> bool:
        return time.monotonic() > moment and min([moment, *self.waiting.values()]) >= moment


class Trial:
    def __init__(self, program: Path, traffic: Traffic, ends: contextlib.ExitStack) -> None:
        self.program, self.traffic, self.ends = program, traffic, ends
        self.folder = scratch("moving")
        self.running: list[subprocess.Popen[bytes]] = []

    def start(self, kind: str, *names: str) -> None:
        for process in self.running:
            process.wait(PATIENCE_S)
        self.running = []
        for name in names:
            with open(self.folder / f"{name}.log", "ab") as log:
                self.running.append(subprocess.Popen(
                    [self.program, "run", BENCH / "moving.lua", "--data", name,
                     "--set", f"as={kind}", "--set", f"brokers={broker.address()}",
                     "--set", f"topic={self.traffic.topic}"], cwd=self.folder, stderr=log))
            self.ends.callback(self.running[-1].kill)

    def wait_until(self, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            has_ended = any(process.poll() is not None for process in self.running)
            if self.traffic.wrong or has_ended or time.monotonic() > deadline:
                sys.exit(f"WRONG: {self.traffic.wrong} rows are wrong, or the job does not go on; "
                         f"see {self.folder}")
            time.sleep(0.2)

    def settle(self) -> float:
        """@return the longest wait of a record since the last call"""
        for _ in range(2):  # the first round ends with a backlog
            moment = time.monotonic() + CALM_S
            self.wait_until(lambda: self.traffic.has_rows_until(moment))
        longest_s, self.traffic.longest_s = self.traffic.longest_s, 0.0
        return longest_s

    def command(self, *words: str) -> float:
        begun = time.monotonic()
        subprocess.run([self.program, *words, "-q"], cwd=self.folder, check=True)
        return time.monotonic() - begun

    def report(self, step: str, command_s: float = 0) -> None:
        took = f"; the command takes {command_s:.1f} s" if command_s else ""
        print(f"{step:28} records wait up to {self.settle():.1f} s{took}", flush=True)

    def move(self) -> None:
        self.settle()
        self.report("single job, undisturbed")
        took = self.command("cluster", "adopt", "--data", "a", "--set", "as=cluster")
        self.start("cluster", "a", "b", "c")
        self.wait_until(lambda: all("of 16 shards" in (self.folder / f"{name}.log").read_text()
                                    for name in "abc"))
        self.report("growing to three instances", took)
        self.report("cluster, undisturbed")
        self.report("a backup of the cluster", self.command("backup", "--data", "b", "saved"))
        took = self.command("backup", "--data", "b", "single", "--end-cluster")
        self.start("single", "single")
        self.report("shrinking to a single job", took)

    def run(self) -> None:
        traffic = self.traffic
        flow, reader = (threading.Thread(target=f, daemon=True)
                        for f in (traffic.flow, traffic.read))
        say("filling the state")
        self.start("single", "a")
        traffic.send_all()
        flow.start()
        reader.start()
        self.move()
        traffic.flows = False
        flow.join()
        say("checking each key")
        traffic.send_all()
        wanted = sum(traffic.sent) - traffic.keys
        self.wait_until(lambda: traffic.rows >= wanted)
        self.settle()
        traffic.reads = False
        reader.join()
        if traffic.wrong or traffic.seen != traffic.sent:
            sys.exit(f"WRONG: the counts differ; see {self.folder}")
        print(f"{traffic.keys:,} keys, {traffic.rows:,} rows: equal to the oracle")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=5_000_000)
    parser.add_argument("--program", type=Path, default=ROOT / "build/tidemill")
    options = parser.parse_args()
    topic = f"bench-{uuid.uuid4().hex[:12]}"
    client = admin.AdminClient({"bootstrap.servers": broker.address()})
    for made in client.create_topics([admin.NewTopic(topic, broker.PARTITIONS, 1),
                                      admin.NewTopic(f"{topic}-rows", 1, 1)]).values():
        made.result()
    with contextlib.ExitStack() as ends:
        Trial(options.program.resolve(), Traffic(topic, options.keys), ends).run()
    ours = [name for name in client.list_topics().topics if topic in name]
    for deleted in client.delete_topics(ours).values():
        deleted.result()


if __name__ == "__main__":
    main()
