"""The word count and the Yahoo streaming benchmark, in tidemill and in other engines.

All read the same files, and each run is a whole process, from its start to its end.
"""
from pathlib import Path

from . import engines, machine, peer_rows, words, workloads, ysb
from .programs import run, scratch
from .report import Measure, ratio_notes
from .workloads import MEMORY, NATIVE_SCRIPT, USER_SCRIPT, Result, Workload

ENGINES: dict[str, engines.Engine] = {"flink": engines.flink, "flink_sql": engines.flink_sql,
                                      "spark": engines.spark, "duckdb": engines.duckdb}
# 80 s of event time. With fewer events Spark closes no window, and no row of it would be checked.
EVENTS_MIN = 800_000


def commands_of(variants: list[str], job: str, folder: Path, source: Path,
                *more: Path) -> dict[str, engines.Command]:
    """Fetch the engines among the variants. @return the command of each"""
    arguments: engines.Command = [source, folder / "out", folder / "data", *more]
    return {name: ENGINES[name](job, folder, arguments) for name in variants if name in ENGINES}


class Peers(Workload):
    name = "peers"
    title = "word count; 2 workers or threads, tidemill and Flink commit each second"
    variants = ["user", "native", "flink", "spark", "duckdb"]
    base = {name: "user" for name in variants[1:]}
    measures = [Measure("cpu_s_per_m", "CPU s/M words", digits=3, in_full=True, ratio=True),
                Measure("words_per_s", "M words/s", scale=1e-6), MEMORY]
    needs_java = True

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.text = words.generated(self.build, self.sizes.words)
        self.commands = commands_of(self.variants, "wordcount", scratch(self.name),
                                    self.text.folder)

    def run(self, variant: str) -> Result:
        folder = scratch(self.name)
        if variant not in ENGINES:
            command = workloads.tidemill(
                self.build.tidemill, folder, USER_SCRIPT if variant == "user" else NATIVE_SCRIPT,
                self.text, ["--cut", "time", "--option", "batch=1s",
                            "--option", f"workers={engines.THREADS}"])
            return workloads.count_words(self.measure, self.text, command, folder / "out")
        machine.warm(self.text.files())
        result = run(self.measure, folder, self.commands[variant])
        workloads.add_rates(result, self.text.words)
        wrong = result.get("note") or peer_rows.check_words(folder / "out", self.text.counts)
        return {**result, "note": wrong} if wrong else result

    def notes(self, records: list[Result]) -> list[str]:
        return ratio_notes(records, [(name, ours) for name in self.commands
                                     for ours in ("user", "native")])


class YsbPeers(Workload):
    name = "ysb_peers"
    title = "ads.lua; 2 workers or threads, tidemill and Flink commit each second"
    variants = ["ads", *ENGINES]
    base = {name: "ads" for name in ENGINES}
    measures = [ysb.CPU, ysb.RATE, MEMORY]
    needs_java = True

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.events = ysb.generated(self.build, max(self.sizes.events, EVENTS_MIN))
        self.commands = commands_of(self.variants, "ysb", scratch(self.name), self.events.folder,
                                    self.events.ads)

    def run(self, variant: str) -> Result:
        folder = scratch(self.name)
        if variant not in ENGINES:
            command = ysb.command_of(self.build, folder, self.events, engines.THREADS)
            return ysb.count_events(self.measure, self.events, command, folder / "out")
        machine.warm(self.events.files())
        result = run(self.measure, folder, self.commands[variant])
        ysb.add_rates(result, self.events.count)
        wrong = result.get("note") or peer_rows.check_views(
            folder / "out", self.events.views, closes_all_windows=variant != "spark")
        return {**result, "note": wrong} if wrong else result

    def notes(self, records: list[Result]) -> list[str]:
        return ratio_notes(records, self.base.items())
