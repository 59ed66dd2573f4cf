"""The Yahoo streaming benchmark from topic to topic, exactly once, beside Kafka Streams.

Both write messages "campaign,start_ms" -> views. Kafka Streams writes a window again each time it
grows, so the last message of a key counts.
"""
import atexit
import contextlib
import uuid

from . import broker, engines
from .places import BENCH
from .programs import call, run, say, scratch
from .report import ratio_notes
from .workloads import MEMORY, Workload
from .ysb import CPU, RATE, add_rates, generated


def kcat(*arguments):
    return call(["kcat", "-q", "-b", broker.address(), *arguments])


def fill(topic, events):
    say("filling a topic with the events")
    for path in events.files():
        kcat("-P", "-t", topic, "-z", "lz4", "-X", "sticky.partitioning.linger.ms=0",
             "-X", "linger.ms=50", "-X", "enable.idempotence=true", "-l", path)


def read_views(topic):
    lines = kcat("-C", "-t", topic, "-e", "-f", r"%k,%s\n").splitlines()
    rows = (line.split(",") for line in lines)
    return {(campaign, int(start)): int(views) for campaign, start, views in rows}


class KafkaYsb(Workload):
    name = "kafka_ysb"
    title = "topic to topic, 2 workers or threads, a transaction a second; without the broker's CPU"
    variants = ["ads", "kstreams", "reading"]
    base = {"kstreams": "ads", "reading": "ads"}
    measures = [CPU, RATE, MEMORY]
    needs_java = True

    def prepare(self):
        engines.require("kcat")
        if "kstreams" in self.variants:
            engines.kafka_streams(scratch(self.name), [])  # fetches it before the first run
        if not broker.address():
            return "it needs a broker"
        self.measure = self.build.measure()
        self.events = generated(self.build, self.sizes.events)
        topics = contextlib.ExitStack()
        atexit.register(topics.close)
        self.source = topics.enter_context(broker.topic(self.build))
        fill(self.source, self.events)
        return None

    def command(self, variant, folder, application):
        if variant == "kstreams":
            return engines.kafka_streams(folder, [broker.address(), self.source, application,
                                                  folder / "data", self.events.ads])
        return [self.build.tidemill, "run", "--once", "--quiet", "--cut", "time",
                "--option", "workers=2", "--data", folder / "data",
                "--set", f"brokers={broker.address()}", "--set", f"ads={self.events.ads}",
                "--set", f"from={self.source}", "--set", f"to={application}-out",
                BENCH / "kafka_ysb.lua"]

    def only_read(self):
        folder = scratch(self.name)
        result = run(self.measure, folder, broker.by_hand(self.build, "count", self.source))
        add_rates(result, self.events.count)
        if "note" not in result and int((folder / "output").read_bytes()) != self.events.count:
            result["note"] = "it did not read all events"
        return result

    def run(self, variant):
        if variant == "reading":
            return self.only_read()
        folder, application = scratch(self.name), f"bench-{uuid.uuid4().hex[:12]}"
        call(broker.by_hand(self.build, "create", f"{application}-out"))
        result = run(self.measure, folder, self.command(variant, folder, application))
        add_rates(result, self.events.count)
        if "note" not in result and read_views(f"{application}-out") != self.events.views:
            result["note"] = "the counts are not those that Python found"
        return result

    def notes(self, records):
        return ratio_notes(records, [("kstreams", "ads"), ("kstreams", "reading")])
