"""What it costs to cut a job in two: see cuts.lua. The reader runs after the writer has ended."""
from pathlib import Path

from . import machine
from .changes import Input, last_versions
from .peer_rows import published_lines
from .places import BATCH_BYTES, BENCH
from .programs import run, scratch
from .report import Measure, quantile, ratios
from .words import parts
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, add_rates, generated

EVENTS_AN_ORDER = 50  # of --events


class Cuts(Workload):
    name = "cuts"
    title = "a job, and its two halves with a stream between them, with one worker"
    variants = ["ads", "ads-seconds", "ads-views", "ads-events",
                "changes", "changes-tables", "changes-joined"]
    base = {name: name.partition("-")[0] for name in variants if "-" in name}
    measures = [CPU, Measure("reader_cpu_s", "reader's CPU s", digits=2), MEMORY]

    def prepare(self) -> None:
        self.events = generated(self.build, self.sizes.events)
        self.changes = Input(self.build, self.sizes.events // EVENTS_AN_ORDER, "spread")

    def run_half(self, folder: Path, variant: str, half: str) -> Result:
        job, _, cut = variant.partition("-")
        source = self.events.folder if job == "ads" else self.changes.file.parent
        given = {"job": job, "cut": cut, "half": half, "input": source, "link": folder / "link",
                 "output": folder / "out", **({"ads": self.events.ads} if job == "ads" else {})}
        machine.warm(sorted(source.iterdir()))
        result: Result = run(self.build.measure(), folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--data", folder / half,
            *(word for name, value in given.items() for word in ("--set", f"{name}={value}")),
            "--option", BATCH_BYTES, "--option", "workers=1", BENCH / "cuts.lua"])
        return result

    def run(self, variant: str) -> Result:
        folder = scratch(self.name)
        result = self.run_half(folder, variant, "writer" if "-" in variant else "whole")
        if "-" in variant and "note" not in result:
            reader = self.run_half(folder, variant, "reader")
            result = reader if "note" in reader else {
                **result, **{name: result[name] + reader[name] for name in ("cpu_s", "wall_s")},
                "rss_mib": max(result["rss_mib"], reader["rss_mib"]), "reader_cpu_s": reader["cpu_s"]}
        if "note" in result:
            return result
        if variant.startswith("changes"):
            return self.changes.judged(result, last_versions(published_lines(folder / "out")))
        add_rates(result, self.events.count)
        wrong = self.events.check(parts(folder / "out"))
        return {**result, "note": wrong} if wrong else result

    def notes(self, records: list[Result]) -> list[str]:
        found = {name: ratios(records, name, whole, "cpu_s") for name, whole in self.base.items()}
        return [f"{name} takes {quantile(each, 0.5):.2f} times the CPU of the whole job"
                for name, each in found.items() if each]
