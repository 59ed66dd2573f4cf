"""An hour of a job's past is run again with another value, while the job goes on."""
import json
import os
import re
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Iterator
from itertools import islice, pairwise
from pathlib import Path
from statistics import median
from typing import Any

from . import machine
from .places import BENCH, DATA, EVENTS
from .programs import Failure, call, say, scratch
from .report import Measure
from .words import parts, replace_whole
from .workloads import Result, Workload
from .ysb import campaigns_of

RATE = 10_000  # events a second, as generate_ysb.c spaces them
RECORDS_MAX = 10 * RATE  # of a batch of the running job
HOUR_S = 3600  # --events scales it
FILES = 7  # the last one is sent while the job runs
SENDS_PER_S = 10
BATCH_MS = 1000
CALM_S = 20  # of batches before the diff; an hour that is shorter has fewer
WITHOUT = "mail"
PATIENCE_S = 600

Row = tuple[str, int, int]  # campaign, start of the window, views


def row_of(value: list[Any]) -> Row:
    return value[0], value[2]["start_ms"], value[1]


class Sender(threading.Thread):
    """Appends lines to a file at RATE, until there are no more."""

    def __init__(self, source: Path, target: Path) -> None:
        super().__init__(daemon=True)
        self.source, self.target, self.ends = source, target, threading.Event()

    def run(self) -> None:
        due = time.monotonic()
        with open(self.source, "rb") as lines, open(self.target, "ab", buffering=0) as file:
            while not self.ends.wait(due - time.monotonic()):
                file.write(b"".join(islice(lines, RATE // SENDS_PER_S)))
                due += 1 / SENDS_PER_S


class Past(Workload):
    name = "past"
    title = "an hour of 10,000 events a second: diff and reload --since beside the running job"
    variants = ["ads"]
    measures = [Measure("diff_s", "diff s", digits=1, in_full=True),
                Measure("slowdown", "batches meanwhile, times"),
                Measure("pause_ms", "takeover's pause ms", digits=0)]

    def prepare(self) -> None:
        self.seconds = HOUR_S * self.sizes.events // EVENTS
        self.window_s, self.delay_s = (10, 60) if self.seconds > 100 else (1, 1)
        count = self.seconds * RATE * FILES // (FILES - 1)
        self.data = DATA / f"past-{count}"
        expected = self.data.with_suffix(".expected")

        def generate(into: Path) -> None:
            say(f"making {count} events")
            (into / "events").mkdir(parents=True)
            call([self.build.generate_ysb(), into, count, FILES])

        replace_whole(self.data, generate)
        self.files = parts(self.data / "events")
        replace_whole(expected, self.count_views)
        self.views = {(campaign, start): views
                      for campaign, start, views in json.loads(expected.read_text("ascii"))}

    def count_views(self, into: Path) -> None:
        """Of the new value: [[campaign, start_ms, views]]"""
        say("counting their views in Python")
        campaigns = campaigns_of(self.data / "ads.csv")
        views: Counter[tuple[str, int]] = Counter()
        for path in self.files:
            with open(path, encoding="ascii") as file:
                for event in (json.loads(line) for line in file if '"view"' in line):
                    time_ms = int(event["event_time"])
                    start = time_ms - time_ms % (self.window_s * 1000)
                    views[campaigns[event["ad_id"]], start] += event["ad_type"] != WITHOUT
        into.write_text(json.dumps([[*key, n] for key, n in views.items()]), encoding="ascii")

    def command(self, verb: str, *words: object) -> list[str]:
        return [str(word) for word in (self.build.tidemill, verb, "--quiet",
                                       "--data", self.folder / "data", *words)]

    def values(self, **more: object) -> list[str]:
        values = {"input": self.folder / "in", "ads": self.data / "ads.csv",
                  "output": self.folder / "out", "window": f"{self.window_s}s",
                  "delay": f"{self.delay_s}s", **more}
        return [f"--set={name}={value}" for name, value in values.items()]

    def job(self, *words: object, records: int) -> list[str]:
        return self.command("run", *self.values(records=records), *words, BENCH / "past.lua")

    def batches(self) -> list[tuple[float, float]]:
        """When each batch of the running job has ended, and how long it took; in ms."""
        text = (self.folder / "log").read_text("utf-8")
        return [(float(end), float(took))
                for end, took in re.findall(r"^batch (\S+) (\S+)\n", text, re.MULTILINE)]

    def wait_for_batches(self, count: int, job: "subprocess.Popen[bytes]") -> int:
        """@return how many there are then"""
        wanted, deadline = len(self.batches()) + count, time.monotonic() + PATIENCE_S
        while len(self.batches()) < wanted:
            if job.poll() is not None or time.monotonic() > deadline:
                raise Failure(f"the job does not go on; see {self.folder}")
            time.sleep(0.05)
        return wanted

    def written(self, last_batch: float = float("inf")) -> Iterator[Row]:
        for path in parts(self.folder / "out"):
            if int(path.name.split("-")[2]) <= last_batch:
                yield from (row_of(json.loads(line)) for line in path.read_bytes().splitlines())

    def right_rows(self, written: set[Row]) -> set[Row]:
        """What the new value gives in the same windows."""
        return {(campaign, start, self.views[campaign, start]) for campaign, start, _ in written
                if self.views.get((campaign, start))}

    def check_report(self, report: dict[str, Any], last_batch: int) -> str | None:
        before = set(self.written(last_batch))
        after = self.right_rows(before)
        rows = report["outputs"][0]["rows"]
        new, gone = ({row_of(r[side]) for r in rows if side in r} for side in ("after", "before"))
        if not new or (new, gone) != (after - before, before - after):
            return (f"the diff has {len(new)} new rows and {len(gone)} that are gone; "
                    f"{len(after - before)} and {len(before - after)} were expected")
        return None

    def check(self, report: dict[str, Any]) -> str | None:
        """After the job's end. If the last batch of the diff was idle, the next has its number."""
        last = report["last"]["batch"]
        if self.check_report(report, last) and self.check_report(report, last - 1):
            return self.check_report(report, last)
        written = set(self.written())
        missing = self.right_rows(written) - written
        return f"{len(missing)} rows are missing after the repair" if missing else None

    def measure(self, job: "subprocess.Popen[bytes]") -> Result:
        since = ["--since", "batch:1", *self.values(records=RECORDS_MAX, without=WITHOUT)]
        warm = self.wait_for_batches(2, job)
        calm = self.wait_for_batches(min(CALM_S, self.seconds // CALM_S + 1), job)
        begin = time.monotonic()
        diff = subprocess.run(self.command("diff", "--json", "--all", *since), check=False,
                              capture_output=True, timeout=PATIENCE_S)
        diff_s = time.monotonic() - begin
        if diff.returncode != 1:
            return {"note": f"diff has the exit code {diff.returncode}: {diff.stderr!r}"}
        busy = self.wait_for_batches(1, job)
        took = [ms for _, ms in self.batches()]
        call(self.command("reload", "--yes", *since), timeout=PATIENCE_S)
        self.wait_for_batches(2, job)
        ends = [end for end, _ in self.batches()[busy - 1:]]
        job.terminate()
        job.wait(PATIENCE_S)
        wrong = self.check(json.loads(diff.stdout))
        return {"diff_s": round(diff_s, 2),
                "slowdown": round(median(took[calm:busy]) / median(took[warm:calm]), 3),
                "pause_ms": max(b - a for a, b in pairwise(ends)) - BATCH_MS,
                **({"note": wrong} if wrong else {})}

    def run(self, variant: str) -> Result:
        self.folder = scratch(self.name)
        (self.folder / "in").mkdir()
        for path in self.files[:-1]:
            os.link(path, self.folder / "in" / path.name)
        machine.warm(self.files)
        call(self.job("--once", "--keep-open", "--clock", "virtual", records=RATE))
        sender = Sender(self.files[-1], self.folder / "in" / self.files[-1].name)
        with open(self.folder / "log", "wb") as log, subprocess.Popen(
                self.job(records=RECORDS_MAX), stdout=log, stderr=log) as job:
            sender.start()
            try:
                return self.measure(job)
            finally:
                sender.ends.set()
                job.kill()

    def notes(self, records: list[Result]) -> list[str]:
        return [f"of {self.seconds} s of events. The goals for an hour: 30 s, 1.2 times, "
                f"{BATCH_MS + 100} ms"]
