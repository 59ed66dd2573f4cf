"""From topic to topic: what the engine adds to the work of librdkafka."""
import atexit
import contextlib
from statistics import median

from . import broker
from .places import BENCH, EVENTS
from .programs import call, run, say, scratch
from .report import Measure, ratios
from .workloads import MEMORY, Workload

COUNTS = {100: 5_000_000, 1000: 1_000_000}  # by the bytes of a value; --events scales them
RATE = Measure("records_per_s", "k records/s", digits=0, scale=1e-3)
CPU_RATE = Measure("records_per_cpu_s", "k records/CPU s", digits=0, scale=1e-3, in_full=True,
                   ratio=True)


class KafkaIdentity(Workload):
    name = "kafka_identity"
    title = "topic to topic, a transaction a second, against C by hand; -100 and -1000: bytes"
    variants = [f"{kind}-{size}" for size in COUNTS for kind in ("hand", "ours", "idempotent")]
    base = {f"{kind}-{size}": f"hand-{size}" for size in COUNTS for kind in ("ours", "idempotent")}
    measures = [CPU_RATE, RATE, MEMORY]
    needs_java = True

    def prepare(self):
        if not broker.address():
            return "it needs a broker"
        self.measure = self.build.measure()
        topics = contextlib.ExitStack()
        atexit.register(topics.close)
        self.inputs = {}
        for size, count in COUNTS.items():
            say(f"filling a topic with values of {size} bytes")
            topic = topics.enter_context(broker.topic(self.build))
            count = count * self.sizes.events // EVENTS
            call(broker.by_hand(self.build, "fill", topic, count, size))
            self.inputs[size] = topic, self.digest(topic)
        return None

    def digest(self, topic):
        return call(broker.by_hand(self.build, "digest", topic)).splitlines()[-1]

    def command(self, kind, folder, source, target):
        if kind == "hand":
            return broker.by_hand(self.build, "copy", source, target)
        return [self.build.tidemill, "run", "--once", "--quiet", "--cut", "time",
                "--data", folder / "data", "--set", f"brokers={broker.address()}",
                "--set", f"from={source}", "--set", f"to={target}",
                "--set", f"exactly_once={str(kind == 'ours').lower()}",
                BENCH / "kafka_identity.lua"]

    def run(self, variant):
        kind, size = variant.split("-")
        source, digest = self.inputs[int(size)]
        folder = scratch(self.name)
        with broker.topic(self.build) as target:
            result = run(self.measure, folder, self.command(kind, folder, source, target))
            if "note" not in result and self.digest(target) != digest:
                result["note"] = "the messages are other ones, or in another order"
        if "note" not in result:
            count = int(digest.split()[0])
            result[RATE.key] = round(count / result["wall_s"])
            result[CPU_RATE.key] = round(count / result["cpu_s"])
        return result

    def notes(self, records):
        found = {(size, measure.title): ratios(records, f"ours-{size}", f"idempotent-{size}",
                                               measure.key)
                 for size in COUNTS for measure in (CPU_RATE, RATE)}
        return [f"cost of exactly once at {size} bytes, in {title}: {1 - median(values):.0%}"
                for (size, title), values in found.items() if values]
