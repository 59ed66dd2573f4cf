"""Jobs whose data directories a release writes, and with which this program must go on.

A job has three steps. A release does the first, and perhaps a later release the second; each leaves
unfinished work behind. archives/ has the results. A test does the steps that are left, and checks
all rows. docs/internals/releases.md says more.
"""
import collections
import fcntl
import functools
import inspect
import json
import pathlib
import re
import runpy
import shutil
import signal
import subprocess

import pytest

import archives
import events
import oracle
from harness import DEBUG, RELEASE, Skip, check, check_equal

HERE = pathlib.Path(__file__).resolve().parent
ARCHIVES, SCRIPTS = HERE / "archives", HERE / "scripts"
LAST = events.PORTIONS - 1


@functools.cache
def has_failpoints(program):
    return subprocess.run([program, "failpoints"], capture_output=True).returncode == 0


def with_failpoints():
    """@return the program that has them"""
    if not has_failpoints(DEBUG):
        raise Skip(f"it needs failpoints, and {DEBUG} has none")
    return DEBUG


def build_release(commit):
    """@return its program"""
    with open(HERE.parents[1] / "tools/released", encoding="utf-8") as tool:
        fcntl.flock(tool, fcntl.LOCK_EX)  # other processes of pytest want it too
        return runpy.run_path(tool.name)["build"](commit)


class Job:
    """A subclass with a `name` is a job, and its script is scripts/NAME.lua."""
    name = None
    script = None  # the name of another job, whose script it runs
    options = ("--clock", "virtual")
    has_late = False
    fails_in = ()  # names of archives whose second step ends with an error, a fault of its release

    def __init__(self, place, program, can_kill=True):
        """@param can_kill: the program has failpoints"""
        self.place, self.program, self.can_kill = place, program, can_kill

    @classmethod
    def since(cls):
        return re.match(r"-- Since ([\d.]+)\. ", (SCRIPTS / f"{cls.name}.lua").read_text())[1]

    def install(self):
        shutil.copy(SCRIPTS / f"{self.script or self.name}.lua", self.place / "job.lua")
        shutil.copy(SCRIPTS / "common.lua", self.place / "common.lua")

    def resume(self, archive):
        archives.unpack(archive, self.place.folder)
        for name, path in (("job.lua", f"{self.script or self.name}.lua"), ("common.lua", "common.lua")):
            check((self.place / name).read_bytes() == (SCRIPTS / path).read_bytes(),
                  "scripts/{} has changed since its release; add a new job instead", path)

    # --- steps

    def finish(self, first):
        for number in range(first, events.PORTIONS):
            self.step(number)
        self.check()

    def step(self, number):
        self.feed(number)
        self.once(*(("--keep-open",) if number < LAST else ()))

    def feed(self, number):
        lines = [json.dumps(e) + "\n" for e in events.portion(number, self.has_late)]
        self.place.write(f"in/{number}.json", "".join(lines))

    def start(self, *more, **how):
        return self.place.start("run", "--option", "workers=2", *self.options, *more, "job.lua",
                                program=self.program, **how)

    def once(self, *more, **how):
        result = self.start("--once", *more, **how).wait().exits(0)
        self.keep_output(result)
        return result

    def kill_at(self, failpoint, *more, **environment):
        """Run until the failpoint, such as "publish_before:kill@1"; without one, to the end."""
        if not self.can_kill:
            return self.once(*more)
        running = self.start("--once", *more, env={"TIDEMILL_FAILPOINT": failpoint, **environment})
        return self.keep_output(running.wait(may_die=True).exits(-signal.SIGKILL))

    def kill_command_at(self, failpoint, *arguments):
        """The same for another command than `run`."""
        if not self.can_kill:
            return self.place.run(*arguments, program=self.program).exits(0)
        return self.place.run(*arguments, program=self.program, may_die=True,
                              env={"TIDEMILL_FAILPOINT": failpoint}).exits(-signal.SIGKILL)

    def keep_output(self, result):
        if result.out:
            self.place.append("stdout", result.out)

    # --- checks

    def portions(self):
        """The events that count."""
        return [[e for e in events.portion(n, self.has_late) if e["k"] != 4]
                for n in range(events.PORTIONS)]

    def rows(self, folder="out"):
        return [json.loads(line) for line in oracle.part_bytes(self.place / folder).splitlines()]

    def wanted(self):
        """All rows of all steps, in any order."""
        return events.ids()

    def check(self):
        check_same_rows(self.rows(), self.wanted(), "out")
        self.check_no_dead_letters()

    def check_no_dead_letters(self):
        check_equal(oracle.dead_letters(self.place / ".tidemill/job"), [], "dead letters")


def check_same_rows(came, wanted, what):
    def count(rows):  # 2.0 is 2
        texts = (json.dumps(row, sort_keys=True) for row in rows)
        return collections.Counter(re.sub(r"\.0\b", "", text) for text in texts)
    check(wanted, "{}: the oracle has no rows", what)
    came, wanted = count(came), count(wanted)
    check(came == wanted, "{}: {} rows are missing, such as {}; {} are wrong, such as {}", what,
          (wanted - came).total(), sorted(wanted - came)[:4],
          (came - wanted).total(), sorted(came - wanted)[:4])


class Waiting(Job):
    """Each step but the last leaves a batch that is committed and not published. The first one
    publishes a batch before, so that the output has a mark."""

    def step(self, number):
        if number == LAST:
            return super().step(number)
        portion = [json.dumps(e) + "\n" for e in events.portion(number)]
        self.place.write(f"in/{number}a.json", "".join(portion[:10]))
        self.once()
        self.place.write(f"in/{number}b.json", "".join(portion[10:]))
        return self.kill_at("publish_before:kill@1")


class Case:
    """A job, and its archive. Without one, this program does all steps."""

    def __init__(self, job, archive):
        self.job, self.archive = job, archive
        self.steps_done = len(archive.parent.name.split("+")) if archive else 0
        self.__name__ = f"{job.name} of {archive.parent.name if archive else 'this program'}"

    def open(self, place):
        if self.archive:
            job = self.job(place, RELEASE, can_kill=False)
            job.resume(self.archive)
        else:
            job = self.job(place, with_failpoints())
            job.install()
        return job

    def run(self, place):
        self.open(place).finish(self.steps_done)


def cases_of(*jobs):
    return [Case(job, archive) for job in jobs
            for archive in sorted(ARCHIVES.glob(f"*/{job.name}.tar.gz")) or [None]]


def tests_of(*jobs, needs_server=False):
    """@return a test with a parameter for each archive of these jobs. The gate has those that one
    release wrote alone."""
    @pytest.mark.real_time  # the first releases had no manual clock
    @pytest.mark.parametrize("case", [
        pytest.param(case, marks=() if needs_server or case.steps_done > 1 else pytest.mark.gate)
        for case in cases_of(*jobs)])
    def test(place, case):
        case.run(place)
    test.jobs = jobs
    return test


def load_jobs(paths):
    """@return the jobs that these files of tests define, by their names"""
    found = [value for path in paths for value in runpy.run_path(str(path)).values()]
    found += [job for test in found if inspect.isfunction(test) for job in getattr(test, "jobs", ())]
    return {job.name: job for job in found if isinstance(job, type) and issubclass(job, Job)
            and vars(job).get("name")}


@functools.cache
def jobs_without_servers():
    return load_jobs(sorted(set(HERE.glob("test_*.py")) - {HERE / "test_between.py"}))
