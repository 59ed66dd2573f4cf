"""The law of event time (docs/reference/event-time.md): a random job gives the rows of law_model.py,
whether it runs as one batch in order, in small batches out of order with a kill, or live with pauses.

The seeds of the full tier have each pair of operators. With TIDEMILL_TEST_WITH=match,alert, all jobs have
these operators.

A failure shows the seed, the way, the difference, and the script and input, made as small as they get.
"""
import json
import os
import pathlib
import random
import subprocess
import tempfile
import threading
import time


import pytest

import law_jobs
import running
from running import Wrong

TRIES = 60  # to make the input smaller
# For each way. Most are few, because loading the script in each worker is most of a run's cost.
WORKERS = [(1, 2, 1), (1, 1, 2), (2, 1, 3), (1, 1, 2), (1, 3, 2), (1, 2, 1), (2, 1, 4)]


def lines_of(events):
    return "".join(json.dumps(event) + "\n" for event in events)


class Way:
    """One run of a job. `events` has those of each source, in order of time."""

    def __init__(self, seed, job, outputs, events):
        self.job, self.outputs = job, outputs
        self.seed = f"{seed} {type(self).__name__}"
        self.r = random.Random(self.seed)
        needed = job.needed_for(outputs)
        self.events = {source: its for source, its in events.items() if source in needed}
        self.notes = []  # for who wants to repeat it
        self.options = ["--jit", self.r.choice(["on", "on", "off"])]
        if type(self) in WAYS:
            self.options += ["--option", f"workers={WORKERS[seed % len(WORKERS)][WAYS.index(type(self))]}"]

    def name(self, source):
        return f"in{self.job.streams.index(source)}"

    def arrived(self, source):
        return running.in_disorder(self.events[source], source.disorder, f"{self.seed} {self.name(source)}")

    def write(self, folder, name, text):
        (folder / name).parent.mkdir(exist_ok=True)
        with open(folder / name, "a", encoding="utf-8") as file:
            file.write(text)
        self.notes.append(f"--- {name}\n{text.replace(law_jobs.PRELUDE, '')}")

    def files(self, source, options=""):
        return f'job:file_stream("{self.name(source)}", {{ format = "json"{options} }})'

    def write_script(self, folder, source_texts, options="", more=""):
        text = self.job.script(self.outputs, source_texts, options)
        self.write(folder, "job.lua", f"{text}{more}return job\n")


class OneBatch(Way):
    def run(self, folder):
        for source, events in self.events.items():
            self.write(folder, f"{self.name(source)}/1.json", lines_of(events))
        self.write_script(folder, {source: self.files(source) for source in self.events})
        running.run_once(folder, self.options)


class SmallBatches(Way):
    """A source may have two files. Each fourth kill is at the last commit."""

    def run(self, folder):
        texts, batches = {}, 1
        for source in self.events:
            size, files = self.r.choice([1, 2, 3, 5, 8]), self.r.choice([1, 1, 2])
            events = self.arrived(source)
            for number in range(files):
                self.write(folder, f"{self.name(source)}/{number}.json",
                           lines_of(event for event in events if event["t"] % files == number))
            texts[source] = self.files(source, f", max_records_per_batch = {size}")
            batches = max(batches, -(-len(events) // size))
        self.write_script(folder, texts)
        kills = [(self.r.choice(running.FAILPOINTS), self.r.randint(1, batches)),
                 (self.r.choice(running.FAILPOINTS[:2]), batches)]
        for failpoint, hit in kills[self.r.random() < 0.25:]:
            self.notes.append(f"--- {failpoint}:kill@{hit}\n")
            if running.run_with_kill(folder, self.options, failpoint, hit):
                return
        raise Wrong("it was never killed")


class Live(Way):
    """A single source may be standard input, whose end ends the job. Files grow; then the job is stopped,
    and --once closes what is open. Each piece of input waits until the job has shown the one before."""

    def run(self, folder):
        is_piped = len(self.events) == 1 and self.r.random() < 0.7
        texts = {source: 'job:stdin { format = "json" }' if is_piped else self.files(source)
                 for source in self.events}
        shown = "".join(f"s[{self.job.streams.index(source)}]:map(function() return 1 end):to_stdout()\n"
                        for source in self.events)
        self.write_script(folder, texts, ', idle = "never"', shown)
        for source in self.events:
            (folder / self.name(source)).mkdir()
        self.options += ["--option", "batch=10ms"]
        with open(folder / "log", "w", encoding="utf-8") as log, subprocess.Popen(
                [running.RELEASE, "run", *self.options, "job.lua"], cwd=folder, text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log) as process:
            limit = threading.Timer(running.TIMEOUT_S, process.kill)
            limit.start()
            try:
                self.feed(folder, process, is_piped)
                if not is_piped:
                    process.terminate()
                process.communicate()
            finally:
                limit.cancel()
                process.kill()
        running.check_exit(process.returncode, (folder / "log").read_text("utf-8"))
        if not is_piped:
            running.run_once(folder, self.options)

    def feed(self, folder, process, is_piped):
        waiting = {source: self.arrived(source) for source, events in self.events.items() if events}
        while waiting:
            source = self.r.choice(list(waiting))
            size = self.r.randint(1, 14)
            piece, waiting[source] = waiting[source][:size], waiting[source][size:]
            if not waiting[source]:
                del waiting[source]
            if is_piped:
                self.notes.append(f"--- stdin\n{lines_of(piece)}")
                print(lines_of(piece), end="", file=process.stdin, flush=True)
            else:
                self.write(folder, f"{self.name(source)}/1.json", lines_of(piece))
            if not all(process.stdout.readline() for _ in piece):
                return
            time.sleep(self.r.choice([0, 0, 0.015, 0.05]))


class SeveralRuns(Way):
    """Files grow between runs of --once, all but the last with --keep-open. Workers change."""

    def run(self, folder):
        self.write_script(folder, {source: self.files(source) for source in self.events}, ', idle = "never"')
        waiting = {source: self.arrived(source) for source in self.events}
        for is_last in (*[False] * self.r.choice([1, 2]), True):
            for source, events in waiting.items():
                size = len(events) if is_last else self.r.randint(1, max(len(events), 1))
                self.write(folder, f"{self.name(source)}/1.json", lines_of(events[:size]))
                del events[:size]
            options = [*self.options, "--option", f"workers={self.r.choice([1, 1, 2])}",
                       *["--keep-open"] * (not is_last)]
            self.notes.append(f"--- run --once {' '.join(options)}\n")
            running.run_once(folder, options)


WAYS = [OneBatch, SmallBatches, Live]


def message_of(way, expected):
    """@return what is wrong, or None"""
    rows, dead = expected
    with tempfile.TemporaryDirectory(prefix="tidemill-law-") as name:
        folder = pathlib.Path(name)
        try:
            way.run(folder)
            for output, wanted in rows.items():
                came = [row for part in running.published(folder, output) for row in part]
                running.check_rows(came, wanted)
            running.check_letters(folder, dead, late=0)
        except Wrong as e:
            return f"{type(way).__name__}, {' '.join(way.options)}: {e}\n{''.join(way.notes)}"
    return None


def shrink(way, seed, job, events, message):
    """@return the message of the first stream that fails alone, with as few events as it takes"""
    def failure(outputs, events):
        return message_of(way(seed, job, outputs, events), job.expected(outputs, events))

    outputs = job.outputs()
    for i, stream in enumerate(job.streams):
        found = stream.timed and failure([i], events)
        if found:
            outputs, message = [i], found
            break
    tries = TRIES
    for size in (16, 8, 4, 2, 1):
        for source in [stream for stream in job.needed_for(outputs) if not stream.inputs]:
            at = 0
            while at < len(events[source]) > size and tries > 0:
                tries -= 1
                fewer = {**events, source: events[source][:at] + events[source][at + size:]}
                found = failure(outputs, fewer)
                if found:
                    events, message = fewer, found
                else:
                    at += size
    return message


def check(seed, job, ways):
    outputs, events = job.outputs(), {source: source.events for source in job.sources()}
    expected = job.expected(outputs, events)
    for way in ways:
        message = message_of(way(seed, job, outputs, events), expected)
        if message:
            return shrink(way, seed, job, events, message)
    return None


def one(seed):
    return check(seed, law_jobs.a_job(seed), WAYS)


def one_with(names, seed):
    """Many jobs find more than many ways of each."""
    other = (OneBatch, Live, SeveralRuns)[seed % 3]
    return check(seed, law_jobs.a_job_with(names, seed), [SmallBatches, other])


@pytest.mark.seeds(quick=3, gate=15, full=len(law_jobs.PAIRS), slow=1000)
def test_the_law_of_event_time_holds(seed):
    names = os.environ.get("TIDEMILL_TEST_WITH")
    if failure := one_with(names.split(","), seed) if names else one(seed):
        pytest.fail(failure, pytrace=False)
