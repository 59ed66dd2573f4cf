"""A random job of the first edition gives the same rows on the last release of that edition, on this
program, and with the upgrade in mid-stream. If `lint --edition 2` finds nothing, it gives them in v2
too, and with the move to v2 in mid-stream.

Each way has two runs, with the same input and the same batches. tools/released builds the release.
"""
import contextlib
import json
import random
import re
import shutil
import sqlite3
import subprocess

import pytest

import graph_input
import graphs
import law_jobs
import random_jobs
import running
from harness import RELEASE, TIMEOUT_S, check
from released import build_release

COMMIT = "10948e22"  # 0.4.0
OPTIONS = ["--clock", "virtual", "--data", "data", "--option", "workers=1"]
OLD_DEFAULTS = 'nulls = "drop", on_change = "keep",'  # lint asks every job for these

# The seeds for which the release gives a wrong result, each with the changelog's words for it.
CORRECTED: dict[int, str] = {}


@pytest.fixture(scope="module", name="released")
def last_release():
    return build_release(COMMIT)


# --- jobs: each is a script, and the text of each input folder

def of_batches(seed):
    """A queue would be read whole in the first run, so all sources become files."""
    job = random_jobs.any_job(random.Random(seed))
    for stream in job.streams:
        if not stream.inputs:
            stream.size = stream.size or 8
    job = job.copy()
    return job.script(job.outputs()), job.files()


def in_event_time(seed):
    """Two of its outputs, since one finding of lint would keep all others from v2."""
    job = law_jobs.a_job(seed)
    outputs = sorted(random.Random(seed).sample(job.outputs(), 2))
    names = {source: f"in{job.streams.index(source)}" for source in job.sources()}
    sources = {source: f'job:file_stream("{name}", {{ format = "json", max_records_per_batch = 10 }})'
               for source, name in names.items()}
    text = job.script(outputs, sources, ', idle = "never"') + "return job\n"
    if "partition_by" in text:  # the release has no such option
        return in_event_time(seed + 1_000_000)
    return text, {
        name: "".join(json.dumps(event) + "\n"
                      for event in running.in_disorder(source.events, source.disorder, seed))
        for source, name in names.items()}


def of_changing_rows(seed):
    given = graph_input.Input(seed, 20)
    text = "".join(given.batch() for _ in range(6)) + given.pause()
    size = len(text.splitlines()) // 4 + 1
    source = f'job:file_stream("in", {{ format = "json", max_records_per_batch = {size} }})'
    graph = graphs.Graph("g", seed, without=["ranks"])  # the release has no such options
    return graphs.script([graph], source=source), {"in": text}


KINDS = [of_batches, in_event_time, of_changing_rows]


# --- runs

def rows_in(folder):
    """@return the sorted lines of each output, and how many records were late or failed"""
    rows = {}
    for part in folder.glob("*/part-*"):
        rows.setdefault(part.parent.name, []).extend(part.read_text("utf-8").splitlines())
    for name in "late", "dead_letters":
        rows[name] = [sum(part.read_bytes().count(b"\n") for part in folder.glob(f"data/{name}/part-*"))]
    for path in folder.glob("*_out*.db"):
        with contextlib.closing(sqlite3.connect(path)) as db:
            is_made = db.execute(f"PRAGMA table_info({path.stem})").fetchall()
            rows[path.stem] = db.execute(f"SELECT * FROM {path.stem}").fetchall() if is_made else []
    return {name: sorted(lines) for name, lines in rows.items()}


class Runs:
    """A step is a program and a script. The result of a first step is kept, for all second ones."""

    def __init__(self, place, seed, files):
        self.folder, self.kept, self.halves = place / "job", {}, ({}, {})
        share = random.Random(seed).uniform(0.3, 0.7)
        for name, text in files.items():
            lines = text.splitlines(True)
            cut = int(share * len(lines))
            self.halves[0][name], self.halves[1][name] = lines[:cut], lines[cut:]

    def run(self, half, program, script):
        self.run_on(self.halves[half], program, script, keep_open=half == 0)

    def run_on(self, files, program, script, keep_open):
        for name, lines in files.items():
            (self.folder / name).mkdir(exist_ok=True)
            with open(self.folder / name / "1.json", "a", encoding="utf-8") as file:
                file.writelines(lines)
        (self.folder / "job.lua").write_text(script, "utf-8")
        ended = running.start(program, self.folder, OPTIONS + ["--keep-open"] * keep_open)
        running.check_exit(ended.returncode, ended.stderr)

    def rows_of(self, first, second):
        shutil.rmtree(self.folder, ignore_errors=True)
        if first not in self.kept:
            self.folder.mkdir()
            with contextlib.closing(sqlite3.connect(self.folder / "looked_up.db")) as db:
                graph_input.write_looked_up(db)
            if ":alert" in first[1] and ":debezium" in first[1]:
                # Only the release judges the input of the first start, which may be half a snapshot.
                self.run_on({"in": ['{"t": 100000}\n']}, *first, keep_open=True)
            self.run(0, *first)
            self.kept[first] = self.folder.rename(self.folder.with_name(f"first{len(self.kept)}"))
        shutil.copytree(self.kept[first], self.folder)
        self.run(1, *second)
        return rows_in(self.folder)

    def is_same_in_v2(self, script):
        (self.folder / "job.lua").write_text(script, "utf-8")
        linted = subprocess.run([RELEASE, "lint", "--edition", "2", "job.lua"], cwd=self.folder,
                                capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
        check(linted.returncode in (0, 1), "lint fails: {}", linted.stderr)
        return ": V20" not in linted.stdout


def check_same(came, wanted, way, script):
    for name in sorted(came.keys() | wanted.keys()):
        a, b = came.get(name, []), wanted.get(name, [])
        check(a == b, "{}: {} has {} rows, wanted {}\n   only came   {}\n   only wanted {}\n{}", way, name,
              len(a), len(b), sorted({*a} - {*b})[:6], sorted({*b} - {*a})[:6], script)


@pytest.mark.seeds(full=500, slow=1500)
def test_a_random_job_keeps_its_rows(place, released, seed):
    script, files = KINDS[seed % len(KINDS)](seed // len(KINDS))
    old, new = (released, script), (RELEASE, script)
    prepared = re.sub(r'mill\.job\("\w+", \{', rf"\g<0> {OLD_DEFAULTS}", script)
    v2 = RELEASE, prepared.replace('require "tidemill"', 'require "tidemill.v2"')
    runs = Runs(place, seed, files)
    wanted = runs.rows_of(new, new)
    if seed in CORRECTED:
        check(runs.rows_of(old, old) != wanted, "nothing is corrected: {}", CORRECTED[seed])
        return
    check_same(runs.rows_of(old, old), wanted, "the release", script)
    check_same(runs.rows_of(old, new), wanted, "the upgrade", script)
    if runs.is_same_in_v2(prepared):
        check_same(runs.rows_of(v2, v2), wanted, "v2", script)
        check_same(runs.rows_of(new, v2), wanted, "the move to v2", script)
