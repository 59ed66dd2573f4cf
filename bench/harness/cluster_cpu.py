"""What it costs to spread a job: the CPU time of three instances against that of one.

The instances first share the shards. Then they are stopped while the topic is filled, so that all
runs meet the same backlog, however fast it can be written.
"""
import collections
import contextlib
import random
import re
import signal
import subprocess
import time
from pathlib import Path

from . import broker, engines
from .kafka_ysb import kcat
from .places import BENCH
from .programs import TIMEOUT_S, Failure, call, say, scratch
from .workloads import Workload
from .ysb import CPU, RATE, add_rates

USERS, PAGES, EVENTS_OF_MS = 100_000, 1000, 100
FIRST_MS = 1_700_000_000_000


def line(time_ms, user, page, amount):
    return f'{{"time":{time_ms},"user":"u{user}","page":"p{page}","amount":{amount}}}\n'


def generate(folder, count):
    """Write each partition's first event, and its others. At the end, an amount of 0 asks for each
    user's sum and closes the windows. @return the rows of both kinds"""
    chance, users, windows = random.Random(1), collections.Counter(), collections.Counter()
    for partition in range(broker.PARTITIONS):
        lines = []
        for number in range(partition, count, broker.PARTITIONS):
            user = chance.randrange(partition, USERS, broker.PARTITIONS)
            time_ms, page = FIRST_MS + number // EVENTS_OF_MS, chance.randrange(PAGES)
            amount = 1 + number % 97
            users[user] += amount
            windows[page, time_ms - time_ms % 10_000] += amount
            lines.append(line(time_ms, user, page, amount))
        lines += [line(FIRST_MS + count + 10_000, user, 0, 0) for user in users
                  if user % broker.PARTITIONS == partition]
        (folder / f"first-{partition}").write_text(lines[0])
        (folder / f"rest-{partition}").write_text("".join(lines[1:]))
    return {"states": sorted(f"u{user} {n}" for user, n in users.items()),
            "windows": sorted(f"p{page},{start} {n}" for (page, start), n in windows.items())}


def cpu_s(processes):
    return sum(int(path.read_text().split()[0]) for one in processes
               for path in Path(f"/proc/{one.pid}/task").glob("*/schedstat")) / 1e9


def wait_for_shares(logs):
    until = time.monotonic() + TIMEOUT_S
    while time.monotonic() < until:
        time.sleep(1)
        shares = [int(["0", *re.findall(r"has (\d+) of 16", log.read_text())][-1]) for log in logs]
        if all(shares) and sum(shares) == 16:
            return
    raise Failure(f"the instances do not share the shards; see {logs[0]}")


class ClusterCpu(Workload):
    name = "cluster_cpu"
    title = "-1 and -3: instances, with a worker each and epochs of 1 s; without the broker's CPU"
    variants = ["states-1", "states-3", "windows-1", "windows-3"]
    base = {"states-3": "states-1", "windows-3": "windows-1"}
    measures = [CPU, RATE]
    needs_java = True

    def prepare(self):
        engines.require("kcat")
        if not broker.address():
            return "it needs a broker"
        say(f"making {self.sizes.events} events")
        self.events = scratch("cluster_events")
        self.rows = generate(self.events, self.sizes.events)
        return None

    def fill(self, topic, part):
        for partition in range(broker.PARTITIONS):
            kcat("-P", "-t", topic, "-p", partition, "-z", "lz4", "-X", "enable.idempotence=true",
                 "-l", self.events / f"{part}-{partition}")

    @contextlib.contextmanager
    def instance(self, log, settings):
        command = [self.build.tidemill, "run", BENCH / "cluster_cpu.lua",
                   "--data", log.with_suffix(".data")]
        for name, value in settings.items():
            command += ["--set", f"{name}={value}"]
        with open(log, "wb") as errors, subprocess.Popen(command, stderr=errors) as process:
            try:
                yield process
            finally:
                process.kill()

    def delete_topics(self, cluster):
        for topic in re.findall(f'topic "(tidemill-{cluster}-.*?)"', kcat("-L")):
            call(broker.by_hand(self.build, "delete", topic))

    def work_off(self, processes, settings):
        wanted = self.rows[settings["kind"]]
        for one in processes:
            one.send_signal(signal.SIGSTOP)
        self.fill(settings["from"], "rest")
        begun_s, before_s = time.monotonic(), cpu_s(processes)
        for one in processes:
            one.send_signal(signal.SIGCONT)
        rows = subprocess.run(["kcat", "-q", "-C", "-b", broker.address(), "-t", settings["to"],
                               "-c", str(len(wanted))],
                              stdout=subprocess.PIPE, text=True, check=True, timeout=TIMEOUT_S)
        result = {"wall_s": time.monotonic() - begun_s, "cpu_s": cpu_s(processes) - before_s}
        add_rates(result, self.sizes.events)
        is_right = sorted(rows.stdout.splitlines()) == wanted
        return result if is_right else {**result, "note": "the sums are not those of Python"}

    def run(self, variant):
        kind, count = variant.split("-")
        folder = scratch(self.name)
        logs = [folder / f"{number}.log" for number in range(int(count))]
        with contextlib.ExitStack() as stack:
            source, target = (stack.enter_context(broker.topic(self.build)) for _ in range(2))
            settings = {"brokers": broker.address(), "kind": kind, "from": source, "to": target}
            stack.callback(self.delete_topics, source)
            self.fill(source, "first")
            processes = [stack.enter_context(self.instance(log, settings)) for log in logs]
            wait_for_shares(logs)
            time.sleep(5)  # for the transactions of the start
            return self.work_off(processes, settings)
