"""Memory, disk and CPU of ordinary jobs, by keys and by rates: the tables of
docs/guides/operating/sizing.md. The jobs are in sizing.lua."""
import contextlib
import functools
import json
import os
import random
import re
import socket
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import median
from typing import Any

from . import machine
from .latency import PATIENCE_S, connect
from .places import BENCH, DATA
from .programs import run, say, scratch
from .report import Measure, values_of
from .words import parts, replace_whole
from .workloads import Result, Workload

SCRIPT = BENCH / "sizing.lua"
MIB = 1 << 20
ROUNDS = 3
START_MS = 20000 * 24 * 3600 * 1000
KEYS = {"shop": 1_000, "item": 100_000, "user": 1_000_000}  # by the field that has them
OPTIONS = {"usual": ["workers=2"], "small": ["workers=1", "shuffle_memory=8MiB"],
           "wide": ["workers=16"], "backlog": ["workers=2"]}
TITLES = {"backlog": ", all input in one batch"}
BATCH = 10_000  # records
SENDS_PER_S = 100

Rows = Counter[tuple[str, int, int]]  # key, count, cents


def name_of(number: int) -> str:
    """Keys look random, so they neither come in order nor compress well."""
    return f"{(number + 1) * 0x9E3779B97F4A7C15 % 2**64:016x}"


@functools.cache
def amounts(count: int) -> list[int]:
    return random.Random(1).choices(range(1, 10_001), k=count)


def prepared(count: int) -> Path:
    """A folder with one file of sales. The keys of each field take turns."""
    folder = DATA / f"sales-{count}"

    def make(into: Path) -> None:
        say(f"making {folder.name}")
        into.mkdir()
        with open(into / "sales.json", "w", encoding="ascii") as file:
            for n, cents in enumerate(amounts(count)):
                keys = "".join(f'"{field}":"{name_of(n % keys)}",' for field, keys in KEYS.items())
                file.write(f'{{"time":{START_MS + n // 10},{keys}"cents":{cents}}}\n')

    replace_whole(folder, make)
    return folder


@functools.cache
def expected(job: str, keys: int, count: int, prepared_count: int) -> Rows:
    """The rows for the first `count` sales."""
    rows: Rows = Counter()
    sales = amounts(prepared_count)
    for number in range(min(keys, count)):
        own, total = sales[number:count:keys], 0
        for seen, cents in enumerate(own, 1):
            total += cents
            row = (1, cents) if job == "stateless" else (seen, total)
            if row[1] % 100 == 0 and (job != "window" or seen == len(own)):
                rows[name_of(number), *row] += 1
    return rows


def written(out: Path) -> Rows:
    lines = (line for path in parts(out) for line in path.read_bytes().splitlines())
    return Counter((row["key"], row["count"], row["cents"]) for row in map(json.loads, lines))


def compare(found: Rows, wanted: Rows) -> Result:
    missing, foreign = (wanted - found).total(), (found - wanted).total()
    return {"note": f"{missing} rows missing, {foreign} foreign"} if missing or foreign else {}


def blocks_of(folder: Path, without: str = "") -> dict[int, int]:
    """Bytes on the disk by inode, since the past has links to the state's files."""
    found = {}
    for parent, folders, names in os.walk(folder):
        folders[:] = [name for name in folders if name != without]
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                status = os.stat(os.path.join(parent, name))
                found[status.st_ino] = status.st_blocks * 512
    return found


@contextlib.contextmanager
def disk_peaks(data: Path) -> Iterator[Result]:
    """Watches a data directory. The result has its largest size, with and without the past."""
    peaks: Result = {"disk_mib": 0, "with_past_mib": 0}
    is_over = threading.Event()

    def look() -> None:
        for key, without in (("disk_mib", "past"), ("with_past_mib", "")):
            peaks[key] = max(peaks[key], sum(blocks_of(data, without).values()) / MIB)

    def watch() -> None:
        while not is_over.wait(0.1):
            look()

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield peaks
    finally:
        is_over.set()
        watcher.join()
    look()


class Sizing(Workload):
    """A variant is JOB-SIZE, or JOB-SIZE-NAME for other OPTIONS than the usual ones."""

    is_only_named = True
    size_title = ""

    def prepare(self) -> None:
        self.runs = min(self.sizes.runs, ROUNDS)
        self.count = self.sizes.events // 5
        self.input = prepared(self.count)

    def command(self, folder: Path, variant: str, **settings: object) -> list[Any]:
        job, _, options, *_ = *variant.split("-"), "usual"
        settings.update(job=job, output=folder / "out")
        return [self.build.tidemill, "run", "--quiet", "--data", folder / "data",
                *(word for key, value in settings.items() for word in ("--set", f"{key}={value}")),
                *(word for option in OPTIONS[options] for word in ("--option", option)), SCRIPT]

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        """The table as the page has it."""
        rows = [["job", self.size_title, *(m.title for m in self.measures)],
                ["---", *["---:"] * (1 + len(self.measures))]]
        for variant in self.variants:
            job, size, *named = variant.split("-")
            found = [(values_of(records, variant, m.key).values(), m) for m in self.measures]
            title = job + "".join(TITLES.get(name) or "".join(f", `{o}`" for o in OPTIONS[name])
                                  for name in named)
            rows.append([title, f"{int(size):,}",
                         *(f"{median(v):,.{m.digits}f}" if v else "-" for v, m in found)])
        return [f"| {' | '.join(row)} |" for row in rows]


class SizingKeys(Sizing):
    name = "sizing_keys"
    title = "jobs on files by their number of keys, in batches of 10,000 records"
    size_title = "keys"
    variants = ["stateless-0", *(f"{job}-{keys}" for job in ("window", "state")
                                 for keys in KEYS.values()),
                "window-1000000-small", "state-100000-wide", "state-1000000-backlog"]
    measures = [Measure("rss_mib", "memory, MiB", digits=0),
                Measure("cpu_us", "CPU, µs a record", digits=1),
                Measure("disk_mib", "disk, MiB", digits=0),
                Measure("with_past_mib", "with the past, MiB", digits=0)]

    def run(self, variant: str) -> Result:
        job, size, *_ = variant.split("-")
        folder, keys = scratch(self.name), int(size) or KEYS["shop"]
        field = next(field for field in KEYS if KEYS[field] == keys)
        machine.warm(self.input.iterdir())
        # A batch is a second of the virtual clock, so the past is full after half of the input.
        options = ["--once", "--clock", "virtual", "--option", "keep=100s"]
        command = self.command(folder, variant, input=self.input, key=field,
                               batch=self.count if variant.endswith("backlog") else BATCH)
        with disk_peaks(folder / "data") as peaks:
            result: Result = run(self.build.measure(), folder, command + options)
        if "note" not in result:
            result.update(peaks, cpu_us=result["cpu_s"] / self.count * 1e6)
            result.update(compare(written(folder / "out"),
                                  expected(job, keys, self.count, self.count)))
        return result


def used_by(pid: int) -> tuple[float, int]:
    """CPU seconds of a process so far, and the bytes that it has sent to the disk."""
    # Linux's id of the CPU clock of a process, as clock_getcpuclockid(3) makes it.
    cpu_s = time.clock_gettime(~pid << 3 | 2)
    return cpu_s, number_in(pid, "io", "write_bytes")


def number_in(pid: int, file: str, name: str) -> int:
    text = Path(f"/proc/{pid}/{file}").read_text(encoding="ascii")
    return int(re.findall(rf"^{name}:\s*(\d+)", text, re.M)[0])


def send(line: socket.socket, sales: list[bytes], seconds: float) -> None:
    """At a steady rate."""
    begin, sends = time.monotonic(), round(seconds * SENDS_PER_S)
    for n in range(sends):
        line.sendall(b"".join(sales[n * len(sales) // sends:(n + 1) * len(sales) // sends]))
        time.sleep(max(0, begin + (n + 1) / SENDS_PER_S - time.monotonic()))


def wait_until(is_so: Callable[[], bool], job: "subprocess.Popen[bytes]") -> None:
    """Or until patience ends: the check of the rows then says what is missing."""
    end = time.monotonic() + PATIENCE_S
    while not is_so() and job.poll() is None and time.monotonic() < end:
        time.sleep(0.1)


class SizingRates(Sizing):
    name = "sizing_rates"
    title = "the job with state on a socket by records a second, with 1,000 keys and batches of 1 s"
    size_title = "records a second"
    variants = [f"state-{rate}" for rate in (0, 100, 10_000, 100_000)]
    measures = [Measure("rss_mib", "memory, MiB", digits=0),
                Measure("cpu_percent", "CPU, % of a core", digits=1),
                Measure("grown_kib", "disk grows, KiB a second", digits=0),
                Measure("written_kib", "disk is written, KiB a second", digits=0)]

    def feed(self, job: "subprocess.Popen[bytes]", port: int, folder: Path, rate: int) -> Result:
        """The first fifth of the time is not measured: it has the start, and compiles the loops."""
        seconds = self.sizes.latency_ms / 1000 * 2
        first, count = round(rate * seconds / 5), min(round(rate * seconds * 6 / 5), self.count)
        with open(self.input / "sales.json", "rb") as file:
            sales = [file.readline() for _ in range(count)]
        with connect(port, job) as line:
            send(line, sales[:first], seconds / 5)
            size = sum(blocks_of(folder / "data").values())
            begin, (cpu_s, stored) = time.monotonic(), used_by(job.pid)
            send(line, sales[first:], seconds)
            took, (cpu_s_now, stored_now) = time.monotonic() - begin, used_by(job.pid)
            grown = sum(blocks_of(folder / "data").values()) - size
        wanted = expected("state", KEYS["shop"], count, self.count)
        out = folder / "out"
        wait_until(lambda: out.exists() and written(out).total() >= wanted.total(), job)
        return {"rss_mib": number_in(job.pid, "status", "VmHWM") / 1024,
                "cpu_percent": (cpu_s_now - cpu_s) / took * 100, "grown_kib": grown / took / 1024,
                "written_kib": (stored_now - stored) / took / 1024, **compare(written(out), wanted)}

    def run(self, variant: str) -> Result:
        folder = scratch(self.name)
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        with subprocess.Popen(self.command(folder, variant, address=f"tcp://127.0.0.1:{port}")) as job:
            try:
                return self.feed(job, port, folder, int(variant.split("-")[1]))
            except OSError as e:
                return {"note": str(e)}
            finally:
                job.kill()
