"""How old a cluster's results are, and how long a reload or a new instance pauses them.

An event is due each millisecond, and has that time. So a late sender hides nothing.
A row's age ends when a reader of committed messages has it.
"""
import collections
import contextlib
import itertools
import json
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from . import broker
from .cluster_cpu import wait_for_shares
from .places import BENCH, EVENTS
from .programs import Failure, Unavailable, call, scratch
from .report import Measure, quantile
from .workloads import Result, Workload

USERS, PAGES, WINDOW_MS = 1000, 100, 100
IDLE_USERS = 2_000_000  # in the state of `standby`; --events scales them
PATIENCE_S = 120
SEND_EVERY_S = 0.02  # more requests would keep the broker busier than the cluster does
CALM_S = 2  # after a change, until the backlog is gone


def now_ms() -> float:
    return time.time() * 1000


def kafka() -> Any:
    try:
        import confluent_kafka  # type: ignore[import]
    except ImportError as e:
        raise Unavailable("it needs python3-confluent-kafka") from e
    return confluent_kafka


@dataclass(order=True)
class Row:
    due_ms: int  # the time of its event, or the end of its window
    read_ms: float
    mark: str
    counts: list[int]


@dataclass
class Traffic:
    """Sends the events, and reads the rows."""

    source: str
    target: str
    first_ms: int = 0
    rows: list[Row] = field(default_factory=list)
    has_ended: threading.Event = field(default_factory=threading.Event)

    def add_idle_users(self, count: int) -> None:
        producer = kafka().Producer({"bootstrap.servers": broker.address(),
                                     "queue.buffering.max.messages": count + 1})
        for number in range(count):
            producer.produce(self.source, f'{{"time":0,"user":"idle{number}"}}',
                             partition=number % broker.PARTITIONS)
        producer.flush(PATIENCE_S)

    def send(self) -> None:
        producer = kafka().Producer({"bootstrap.servers": broker.address(), "linger.ms": 0,
                                     "max.in.flight": 1})
        producer.list_topics(self.source, PATIENCE_S)
        self.first_ms = due_ms = int(now_ms()) // WINDOW_MS * WINDOW_MS
        while not self.has_ended.wait(SEND_EVERY_S):
            times = range(due_ms, int(now_ms()))
            due_ms += len(times)
            for ms in times:
                event = {"time": ms, "user": f"u{ms % USERS}", "page": f"p{ms % PAGES}"}
                producer.produce(self.source, json.dumps(event), partition=ms % broker.PARTITIONS)
            producer.poll(0)
        producer.flush(PATIENCE_S)

    def read(self) -> None:
        settings = {"bootstrap.servers": broker.address(), "group.id": self.target,
                    "enable.auto.commit": False, "isolation.level": "read_committed"}
        with contextlib.closing(kafka().Consumer(settings)) as consumer:
            consumer.list_topics(self.target, PATIENCE_S)
            consumer.assign([kafka().TopicPartition(self.target, number, 0)
                             for number in range(broker.PARTITIONS)])
            while not self.has_ended.is_set():
                message = consumer.poll(0.1)
                if message is not None and not message.error():
                    due, mark, *counts = message.value().decode().split()
                    self.rows.append(Row(int(due), now_ms(), mark, [int(n) for n in counts]))

    @contextlib.contextmanager
    def flowing(self) -> Iterator[None]:
        threads = [threading.Thread(target=work) for work in (self.send, self.read)]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            self.has_ended.set()
            for thread in threads:
                thread.join()


def longest_pause_ms(rows: list[Row]) -> float:
    """The longest time for which the oldest missing row stayed the same. So a pause of a single
    shard counts, although the others give rows. @param rows: in the order in which they were due"""
    complete_ms: Iterator[float] = itertools.accumulate((row.read_ms for row in rows), max)
    return max(after - before for before, after in itertools.pairwise(complete_ms))


def are_states_right(rows: list[Row], first_ms: int) -> bool:
    """A user's events keep their order. Those of a page come from several shards, in any order."""
    pages = collections.defaultdict(list)
    for row in rows:
        pages[row.due_ms % PAGES].append(row.counts[1])
    return all(row.counts[0] == (row.due_ms - first_ms) // USERS + 1 for row in rows) and all(
        len(set(counts)) == len(counts) and min(counts) == 1 for counts in pages.values())


class Round:
    """One job or cluster under traffic."""

    def __init__(self, tidemill: Path, folder: Path, settings: dict[str, str],
                 stack: contextlib.ExitStack) -> None:
        self.tidemill, self.folder, self.settings, self.stack = tidemill, folder, settings, stack
        self.traffic = Traffic(settings["from"], settings["to"])
        self.step_ms = WINDOW_MS if settings["kind"] == "windows" else 1
        self.processes: list[subprocess.Popen[bytes]] = []
        self.logs: list[Path] = []

    def arguments(self) -> list[str]:
        return [word for pair in self.settings.items() for word in ("--set", "=".join(pair))]

    def start(self) -> None:
        log = self.folder / f"{len(self.logs)}.log"
        with open(log, "wb") as errors:
            process = self.stack.enter_context(subprocess.Popen(
                [self.tidemill, "run", BENCH / "cluster_delay.lua", "--data",
                 log.with_suffix(".data"), *self.arguments()], stderr=errors))
        self.stack.callback(process.kill)
        self.processes.append(process)
        self.logs.append(log)

    def add_instance(self) -> None:
        self.start()
        wait_for_shares(self.logs)

    def reload(self) -> None:
        self.settings["mark"] = "new"
        call([self.tidemill, "reload", self.logs[0].with_suffix(".data"), *self.arguments()])

    def dues(self, until_ms: int) -> range:
        first_ms = self.traffic.first_ms + (0 if self.step_ms == 1 else WINDOW_MS)
        return range(first_ms, until_ms, self.step_ms)

    def await_rows(self, until_ms: int) -> list[Row]:
        """@return the rows that were due before that time, in order"""
        while now_ms() < until_ms + PATIENCE_S * 1000 and all(
                process.poll() is None for process in self.processes):
            time.sleep(0.2)
            rows = [row for row in self.traffic.rows if row.due_ms < until_ms]
            if rows and len(rows) >= len(self.dues(until_ms)):
                return sorted(rows)
        raise Failure(f"rows are missing; see {self.folder}")

    def watch(self, seconds: float, change: Callable[[], None] = lambda: None) -> list[Row]:
        """@return the rows that were due from a second before a change until `seconds` after it"""
        begun_ms = now_ms()
        time.sleep(1)
        change()
        time.sleep(seconds)
        return [row for row in self.await_rows(int(now_ms())) if row.due_ms >= begun_ms]

    def check(self) -> str | None:
        until_ms = int(now_ms())
        rows = self.await_rows(until_ms)
        if [row.due_ms for row in rows] != list(self.dues(until_ms)):
            return "rows are lost or repeated"
        if rows[-1].mark != self.settings["mark"]:
            return "the reload has not changed the rows"
        is_right = (are_states_right(rows, self.traffic.first_ms) if self.step_ms == 1
                    else all(row.counts == [WINDOW_MS] for row in rows))
        return None if is_right else "the counts are wrong"


class ClusterDelay(Workload):
    name = "cluster_delay"
    title = "-1: a single job; -3: three instances. Two shuffles, batches of 200 ms; in seconds"
    variants = ["states-1", "states-3", "windows-1", "windows-3", "standby-3"]
    base = {"states-3": "states-1", "windows-3": "windows-1", "standby-3": "states-1"}
    measures = [Measure("median_ms", "median age", scale=1e-3),
                Measure("p99_ms", "p99 age", scale=1e-3, in_full=True, ratio=True),
                Measure("reload_ms", "pause of a reload", scale=1e-3),
                Measure("join_ms", "of a new instance", scale=1e-3),
                Measure("oldest_ms", "oldest row", scale=1e-3)]
    needs_java = True

    def prepare(self) -> str | None:
        kafka()
        return None if broker.address() else "it needs a broker"

    def measure(self, one: Round, instances: int) -> Result:
        for _ in range(instances):
            one.start()
        if instances > 1:
            wait_for_shares(one.logs)
        if one.settings["kind"] == "standby":
            one.traffic.add_idle_users(IDLE_USERS * self.sizes.events // EVENTS)
        with one.traffic.flowing():
            one.watch(0)  # until the backlog is gone
            one.watch(CALM_S)
            ages = [row.read_ms - row.due_ms for row in one.watch(self.sizes.latency_ms / 1000)]
            changes = {"reload_ms": one.watch(CALM_S, one.reload)}
            if instances > 1:
                changes["join_ms"] = one.watch(CALM_S, one.add_instance)
            note = one.check()
        return {"median_ms": quantile(ages, 0.5), "p99_ms": quantile(ages, 0.99),
                **{key: longest_pause_ms(rows) for key, rows in changes.items()},
                "oldest_ms": max(row.read_ms - row.due_ms
                                 for rows in changes.values() for row in rows),
                **({"note": note} if note else {})}

    def run(self, variant: str) -> Result:
        kind, instances = variant.split("-")
        with contextlib.ExitStack() as stack:
            source, target = (stack.enter_context(broker.topic(self.build)) for _ in range(2))
            stack.callback(self.delete_topics, source)
            settings = {"brokers": broker.address(), "kind": kind, "instances": instances,
                        "from": source, "to": target, "mark": "old"}
            one = Round(self.build.tidemill, scratch(self.name), settings, stack)
            result = self.measure(one, int(instances))
        return result

    def delete_topics(self, cluster: str) -> None:
        client = kafka().Producer({"bootstrap.servers": broker.address()})
        for topic in client.list_topics(timeout=PATIENCE_S).topics:
            if topic.startswith(f"tidemill-{cluster}-"):
                call(broker.by_hand(self.build, "delete", topic))
