"""`bench/run headline`: measures the jobs of the README's tables, and keeps their rounds in a file.

A job is the unit: its rounds replace the earlier ones when all of them are done and right.
"""
import dataclasses
import hashlib
import os
import platform
import re
import time
from collections.abc import Callable
from pathlib import Path

from . import figures, machine, rules
from .changes import ChangesPeers
from .places import BENCH, BUILD, EVENTS, PEERS, Sizes
from .programs import Build, Failure, Unavailable, call, say
from .tpch import Tpch
from .workloads import Result, Workload

NAME = "headline"
TRIAL = BUILD / "trial"  # gets the figures of other sizes, which must not be published
KEPT = ("variant", "round", "cpu_s", "compilers_cpu_s", "wall_s", "rss_mib", "others_cpu_s", "disk_bytes",
        "input_bytes")


@dataclasses.dataclass
class Piece:
    workload: type[Workload]
    variants: list[str]  # tidemill's is the first
    share: float = 1  # of --events


PIECES = {
    **{job: Piece(rules.RulesPeers, [job, *(f"{job}-{flink}" for flink in rules.FLINKS)])
       for job in rules.JOBS},
    "changes": Piece(ChangesPeers, ["tidemill", "flink_sql", "dbsp"], share=0.2),
    **{query: Piece(Tpch, [query]) for query in Tpch.variants},
}


def _machine() -> str:
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    processor = machine.field(Path("/proc/cpuinfo"), "model name") or platform.machine()
    return (f"{os.cpu_count()} cores of {processor}, {memory:.0f} GiB, "
            f"{platform.freedesktop_os_release()['PRETTY_NAME']}")


def _program(build: Build) -> Result:
    """The commit is the tree's. The checksum tells programs apart that were given with --program."""
    is_changed = call(["git", "status", "--porcelain", "--untracked-files=no", "--", ".",
                       *(f":!bench/{name}" for name in (figures.RESULTS, figures.CHART, figures.PAGE))])
    return {"program": call([build.tidemill, "--version"]).strip(),
            "sha256": hashlib.sha256(build.tidemill.read_bytes()).hexdigest(),
            "commit": call(["git", "rev-parse", "--short", "HEAD"]).strip() + "-dirty" * bool(is_changed)}


def _peers(piece: Piece) -> list[str]:
    def pinned(file: str, before: str) -> str:
        return str(re.findall(before + r"([\d.]+)", (PEERS / file).read_text(encoding="utf-8"))[0])

    versions = []
    if piece.workload.needs_java:
        versions += ["Flink " + pinned("flink/pom.xml", "<flink[.a-z]*>"),
                     " ".join(call(["java", "--full-version"]).split()[-2:]).partition("+")[0]]
    if "dbsp" in piece.variants:
        versions.append("dbsp " + pinned("dbsp/Cargo.toml", 'dbsp = "='))
    return versions


class Headline:
    """@param run_rounds: runs a prepared workload, and returns the results"""

    def __init__(self, build: Build, sizes: Sizes, run_rounds: Callable[[Workload], list[Result]]) -> None:
        self.build, self.sizes, self.run_rounds = build, sizes, run_rounds
        self.folder = BENCH if sizes.events == EVENTS else TRIAL
        self.conditions = {"machine": _machine(), **_program(build)}

    def _measure(self, name: str) -> str | None:
        """@return why the job is not saved, or None"""
        piece = PIECES[name]
        sizes = dataclasses.replace(self.sizes, events=round(self.sizes.events * piece.share))
        workload = piece.workload(self.build, sizes)
        workload.variants = piece.variants
        try:
            workload.prepare()
        except Unavailable as e:
            return str(e)
        runs = self.run_rounds(workload)
        if not all(run["correct"] for run in runs):
            return "a run was wrong"
        jobs = figures.read(self.folder)
        about = {"job": name, "events": runs[0]["events"], "date": time.strftime("%Y-%m-%d"),
                 **self.conditions, "peers": _peers(piece)}
        jobs[name] = figures.Job(about, [{key: run[key] for key in KEPT if key in run} for run in runs])
        figures.save(self.folder, [jobs[job] for job in PIECES if job in jobs])
        return None

    def run(self, names: list[str]) -> int:
        """@return the exit code"""
        for job in figures.read(self.folder).values():
            if job.about["machine"] != self.conditions["machine"]:
                raise Failure(f"{self.folder / figures.RESULTS} is from another machine "
                              f"({job.about['machine']}); delete it to begin a new set")
        left = list(names)
        try:
            for number, name in enumerate(names, 1):
                say(f"{name}: job {number} of {len(names)}")
                begin = time.monotonic()
                if why := self._measure(name):
                    say(f"{name} is not saved: {why}")
                else:
                    left.remove(name)
                    say(f"{name} took {time.monotonic() - begin:.0f} s; saved in {self.folder}")
        finally:
            if left:
                say(f"to measure the rest, run it again with --only {','.join(left)}")
        print("\n" + figures.text(list(figures.read(self.folder).values())))
        return 1 if left else 0
