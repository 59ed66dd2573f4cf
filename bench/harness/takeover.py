"""How long the keys of a killed instance wait for a standby."""
import atexit
import contextlib
import subprocess
import time

from . import broker
from .places import BENCH, EVENTS
from .programs import Failure, call, say, scratch
from .report import Measure
from .workloads import Workload

KEYS = 5_000_000  # --events scales them
PROBES = 1000  # the first keys; every shard has some
KEY_BYTES = 16
INSTANCES = 3
SESSION_S = 6
PATIENCE_S = 1800


class Takeover(Workload):
    name = "takeover"
    title = "three standbys, one is killed: until all shards give rows again"
    variants = ["standby"]
    measures = [Measure("beyond_session_s", "s beyond the session", digits=2, in_full=True)]
    needs_java = True

    def prepare(self):
        if not broker.address():
            return "it needs a broker"
        self.ends = contextlib.ExitStack()
        atexit.register(self.ends.close)
        self.folder, self.count, self.kills = scratch(self.name), 1, 0
        self.topic = self.ends.enter_context(broker.topic(self.build))
        self.running = [self.start(number) for number in range(INSTANCES)]
        say("filling the state")
        self.send(max(PROBES, KEYS * self.sizes.events // EVENTS))
        self.probe()
        return None

    def start(self, number):
        log = self.folder / f"{number}.log"
        with open(self.folder / f"{number}.rows", "ab") as out, open(log, "wb") as err:
            process = self.ends.enter_context(subprocess.Popen(
                [self.build.tidemill, "run", "--data", self.folder / str(number),
                 "--set", f"brokers={broker.address()}", "--set", f"topic={self.topic}",
                 "--set", f"session={SESSION_S}s", BENCH / "takeover.lua"], stdout=out, stderr=err))
        self.ends.callback(process.kill)
        self.wait_until(lambda: "of 16 shards" in log.read_text(), [process])
        return process

    def wait_until(self, condition, processes):
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            if time.monotonic() > deadline or any(p.poll() is not None for p in processes):
                raise Failure(f"the cluster does not go on; see {self.folder}")
            time.sleep(0.05)

    def send(self, count):
        """The same keys each time."""
        call(broker.by_hand(self.build, "fill", self.topic, count, KEY_BYTES))

    def keys_with(self, count):
        rows = "".join(path.read_text() for path in self.folder.glob("*.rows"))
        return len({row[:KEY_BYTES] for row in rows.split(f'"{count} ')[1:]})

    def send_probes(self):
        self.count += 1
        self.send(PROBES)

    def probe(self, without=None):
        self.send_probes()
        self.wait_until(lambda: self.keys_with(self.count) >= PROBES,
                        [p for p in self.running if p is not without])

    def run(self, variant):
        number = self.kills % INSTANCES
        self.kills += 1
        self.send_probes()  # it dies at work
        self.running[number].kill()
        killed = time.monotonic()
        self.probe(without=self.running[number])
        result = {"beyond_session_s": round(time.monotonic() - killed - SESSION_S, 2)}
        self.running[number] = self.start(number)
        self.probe()
        if self.kills == self.runs:
            self.ends.close()
        return {**result, "note": "counted twice"} if self.keys_with(self.count + 1) else result
