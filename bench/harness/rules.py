"""Eight ordinary jobs: the examples fraud, funnel and slo of scripts/, and the five of shapes/.

`fraud` is scripts/fraud.lua, and `fraud-hand` is by_hand/fraud.lua. `trips-cc` is the job in C++.
In `rules_peers`, `fraud-flink` is the job in Flink's DataStream API, and `fraud-flink_files`
reads the same records from several files. The rows of all are compared with Python's.
"""
import functools
import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from . import engines, machine, rules_answers, rules_input
from .peer_rows import published_files
from .places import BATCH_BYTES, BENCH, BY_HAND, DATA
from .programs import Build, run, say, scratch
from .report import ratio_notes
from .rules_answers import Answer, Form
from .shapes_answers import SHAPES
from .warm_flink import COMPILERS, WarmFlink
from .words import replace_whole
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, RATE, add_rates

EVENTS_A_RECORD = 10  # of --events: these jobs take far longer than YSB
ONCE = ["--once", "--option", BATCH_BYTES]


@dataclass
class Job:
    make_input: Callable[[Build, Path, int], None]
    answer: Callable[[Path], Answer]
    check: Callable[[Answer, Path, Form], str | None]
    scripts: Path | None = None  # its folder, unless it is one of the build's examples
    script_input: str = ""  # the part of the input that its script is given
    hand_output: str = "out"  # where the job by hand writes


JOBS = {
    "fraud": Job(rules_input.fraud, rules_answers.fraud, rules_answers.check_fraud, hand_output=""),
    "funnel": Job(rules_input.funnel, rules_answers.funnel, rules_answers.check_funnel),
    "slo": Job(rules_input.slo, rules_answers.slo, rules_answers.check_slo, script_input="logs"),
    **{name: Job(functools.partial(rules_input.generated, shape.streams), shape.answer, shape.check,
                 BENCH / "shapes") for name, shape in SHAPES.items()},
}
IN_LUA_BY_HAND = ("fraud", "funnel", "slo")
FLINKS = ("flink", "flink_files")
IN_CC = ("traces", "trips", "scrub")


def _checksum(out: Path) -> int:
    """Of the rows of a run, in any order. It holds within this process."""
    total = 0
    for path in out.rglob("part-*"):
        with open(path, "rb") as file:
            total += sum(map(hash, file))
    return total


class Input:
    """The files of a job and its answer; made when they are not there.

    @param is_sample: only some keys are checked; see shapes_answers.py
    """

    def __init__(self, build: Build, name: str, count: int, is_sample: bool = False) -> None:
        self.name, self.job, self.count, self.is_sample = name, JOBS[name], count, is_sample
        self.right: set[tuple[Form, int]] = set()  # the checksums of rows that have been checked
        top = DATA / f"{name}-{count}"
        self.folder = top / "input"
        self.answer_file = top / ("sample.json" if is_sample else "answer.json")
        replace_whole(top, functools.partial(self._make_input, build))
        replace_whole(self.answer_file, self._make_answer)

    def _make_input(self, build: Build, top: Path) -> None:
        say(f"making {self.count} records for {self.name}")
        self.job.make_input(build, top / "input", self.count)

    def _make_answer(self, path: Path) -> None:
        say(f"computing the rows of {self.name} in Python")
        answer = (SHAPES[self.name].answer(self.folder, is_sample=True) if self.is_sample
                  else self.job.answer(self.folder))
        path.write_text(json.dumps(answer), encoding="ascii")

    def in_several_files(self) -> Path:
        """@return a folder with the same records"""
        folder = self.folder.with_name("files")
        replace_whole(folder, functools.partial(rules_input.divide, self.folder))
        return folder

    def _check(self, out: Path, form: Form) -> str | None:
        """A check takes longer than a run, and most rounds give the same rows as the first."""
        rows = form, 0 if self.is_sample else _checksum(out)
        if rows in self.right:
            return None
        wrong = self.job.check(json.loads(self.answer_file.read_bytes()), out, form)
        if not wrong and not self.is_sample:
            self.right.add(rows)
        return wrong

    def judged(self, result: Result, out: Path, form: Form) -> Result:
        """@return the result of a run with its rates, and with a note if its rows are wrong"""
        add_rates(result, self.count)
        try:
            wrong = result.get("note") or self._check(out, form)
        except (ValueError, TypeError, KeyError, AttributeError) as e:
            wrong = f"rows that cannot be read: {e!r}"
        return {**result, "note": wrong} if wrong else result


def _run_command(build: Build, folder: Path, workers: int) -> engines.Command:
    return ["env", "-C", folder, build.tidemill, "run", "--quiet", "--data", "data",
            "--option", f"workers={workers}"]


def script_command(build: Build, data: Input, folder: Path, files: Path,
                   workers: int) -> engines.Command:
    """Runs the script of a job from `files` to folder/out."""
    return [*_run_command(build, folder, workers),
            "--set", f"input={files / data.job.script_input}/", "--set", f"output={folder}/out/",
            (data.job.scripts or build.scripts) / f"{data.name}.lua"]


def run_job(build: Build, data: Input, form: Form, workers: int) -> Result:
    """One run, but not of Flink. The scripts by hand have their paths in the current folder."""
    folder = scratch("rules")
    out = folder / "out"
    command: engines.Command
    if form == "cc":
        out.mkdir()
        command = [build.with_simdjson("shapes_by_hand"), data.name, *data.folder.glob("*/*"),
                   out / "part-0"]
    elif form == "hand":
        for path in data.folder.iterdir():
            (folder / path.name).symlink_to(path)
        out = folder / data.job.hand_output
        command = [*_run_command(build, folder, workers), *ONCE, BY_HAND / f"{data.name}.lua"]
    else:
        command = [*script_command(build, data, folder, data.folder, workers), *ONCE]
    machine.warm(published_files(data.folder))
    return data.judged(run(build.measure(), folder, command), out, form)


def inputs_of(workload: Workload) -> dict[str, Input]:
    names = dict.fromkeys(variant.partition("-")[0] for variant in workload.variants)
    count = max(workload.sizes.events // EVENTS_A_RECORD, 1)
    return {name: Input(workload.build, name, count) for name in names}


def _forms_in_lua(job: str) -> list[str]:
    return [job, f"{job}-hand"] if job in IN_LUA_BY_HAND else [job]


class Rules(Workload):
    name = "rules"
    title = "ordinary jobs, files to files, exactly once; -1 and -2: workers; -cc: C++ by hand"
    own_variants = [f"{form}-{n}" for job in JOBS for form in _forms_in_lua(job) for n in (1, 2)]
    variants = sorted([*own_variants, *(f"{job}-cc" for job in IN_CC)],
                      key=lambda name: list(JOBS).index(name.partition("-")[0]))
    base = {name: name[:-1] + "1" for name in variants if name.endswith("2")}
    measures = [CPU, RATE, MEMORY]

    def prepare(self) -> None:
        self.inputs = inputs_of(self)

    def run(self, variant: str) -> Result:
        job, *hand, workers = variant.split("-")
        if workers == "cc":
            return run_job(self.build, self.inputs[job], "cc", 1)
        return run_job(self.build, self.inputs[job], "hand" if hand else "script", int(workers))

    def notes(self, records: list[Result]) -> list[str]:
        return ratio_notes(records, [(f"{job}-{n}", f"{job}-cc") for job in IN_CC for n in (1, 2)])


class RulesPeers(Workload):
    name = "rules_peers"
    title = "ordinary jobs; 2 workers or threads; Flink's DataStream API in a warm JVM"
    base = {f"{job}-{flink}": job for job in JOBS for flink in FLINKS}
    variants = [form for job in JOBS
                for form in (*_forms_in_lua(job), *(f"{job}-{flink}" for flink in FLINKS))]
    measures = [CPU, COMPILERS, RATE, MEMORY]
    needs_java = True

    def prepare(self) -> None:
        engines.flink("rules", scratch(self.name), [])  # fetches it before the first run
        self.inputs = inputs_of(self)
        self.flinks: dict[str, WarmFlink] = {}

    def groups(self) -> Iterator[list[str]]:
        """One job at a time, since each JVM holds gigabytes."""
        for job in self.inputs:
            try:
                yield [name for name in self.variants if name.partition("-")[0] == job]
            finally:
                while self.flinks:
                    self.flinks.popitem()[1].close()

    def _start(self, job: str, form: str, files: Path) -> None:
        say(f"starting Flink for {job}-{form}")
        folder = scratch(f"{form}-rules")
        self.flinks[form] = WarmFlink(folder, engines.flink("rules", folder, [job, files, folder / "data"]))
        for _ in range(self.sizes.warming_jobs):
            self.flinks[form].run()

    def run(self, variant: str) -> Result:
        job, _, form = variant.partition("-")
        data = self.inputs[job]
        if form not in FLINKS:
            return run_job(self.build, data, "hand" if form else "script", engines.THREADS)
        files = data.folder if form == "flink" else data.in_several_files()
        if form not in self.flinks:
            self._start(job, form, files)
        machine.warm(published_files(files))
        return data.judged(self.flinks[form].run(), self.flinks[form].output, "flink")

    def notes(self, records: list[Result]) -> list[str]:
        return ratio_notes(records, [(flink, form) for flink, job in self.base.items()
                                     for form in _forms_in_lua(job)])
