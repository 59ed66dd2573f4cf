"""Kills while a script takes over from another one, at every failpoint on the way and at random.
Then the job starts with either script, and the checks of scenarios.py hold."""
import itertools
import random
import re
import signal
import subprocess
import time

import pytest

import control
import jobs
import oracle
import reloading
from harness import DEBUG, SLOW, check, check_equal, wait_until
from reloading import STATES, Live, check_totals, check_windows
from scenarios import Totals
from test_failpoints import EPOCH, FILES, HANDOVER, REDO

OPENING = ("marker_after_sync", "open_after_sweep")
OUTBOX = ("outbox_after_sync", "outbox_before_sync", "outbox_write")

FAILPOINTS = (*HANDOVER, *EPOCH, *FILES, *REDO, *OPENING, *OUTBOX, "roll_after_close",
              "stop_before_marks")

SOURCE = "job:text_file_stream(input)"
MORE = """
totals:to_files(output .. "/new")
job:text_file_stream("in2"):map(function(line) return line .. (" "):rep(300) end):to_stdout()
return job"""


class TakenOver(Totals):
    """The job has nothing to do until the next script comes, which reads one more folder: all that
    is reached from then on is reached by it."""
    script = "job.lua"
    text = Totals.script.read_text()

    def save(self, script):
        text = self.text
        if script == "new":
            check(SOURCE in text, "{} does not read its input by {}", Totals.script, SOURCE)
            text = text.replace(SOURCE, f'{SOURCE}:union(job:text_file_stream("in2"))')
            text = text.replace("\nreturn job", MORE)
        self.place.write("job.lua", text)

    def records(self):
        files = [*(self.place / "in").iterdir(), *(self.place / "in2").iterdir()]
        return [line for file in sorted(files, key=lambda f: f.name)
                for line in oracle.lines_of(file.read_bytes())]

    def prepare(self):
        self.add_file()
        self.save("old")
        self.run_once().exits(0)

    def start_until_ready(self, failpoint, what):
        """A start may reach the failpoint, too: then it is for a later hit."""
        for hit in itertools.count(1):
            running = self.start(failpoint=f"{failpoint}:{what}@{hit}")
            wait_until(lambda: is_ready(running, self.data), "the job listens or ends")
            if running.is_running():
                return running

    def take_over(self, running):
        """@return how the reload and the job ended"""
        self.add_file(folder="in2")
        self.save("new")
        reload = self.place.run("reload", "totals")
        self.place.run("stop", "totals").exits(0, 1)
        end = running.wait(may_die=True)
        self.ended(end)
        return reload, end

    def check_output(self):
        super().check_output()
        printed = {line.strip(b'" ') for end in self.ends for line in end.out.splitlines()}
        wanted = {line for file in (self.place / "in2").iterdir()
                  for line in file.read_bytes().splitlines()}
        check(printed >= wanted, "{} lines were not printed", len(wanted - printed))

    def go_on(self, script):
        """Start with that script, then with the new one, which has more to do."""
        self.save(script)
        self.run_once().exits(0)
        self.save("new")
        self.run_once().exits(0)
        self.add_file()
        self.finish()


def is_ready(running, data):
    if not running.is_running():
        return True
    try:
        with control.Client(data):
            return True
    except OSError:
        return False


# Each failpoint, then the old or the new script in turn; the others are slow.
TURNS = [(name, script) for n, name in enumerate(FAILPOINTS)
         for script in (("old", "new") if n % 2 == 0 else ("new", "old"))]
CASES = [f"{name}, then the {script} script" for name, script in TURNS]


def kill_and_check(place, case):
    name, script = re.fullmatch(r"(\w+), then the (\w+) script", case).groups()
    scenario = TakenOver(place)
    scenario.prepare()
    reload, end = scenario.take_over(scenario.start_until_ready(name, "kill"))
    check_equal(end.code, -signal.SIGKILL, f"exit code with {name}: it is not reached")
    if reload.code != 0:
        reload.exits(1).says("the job in .* has ended")
    scenario.go_on(script)
    scenario.check()


@pytest.mark.parametrize("case", CASES[::2])
def test_a_kill_while_a_script_takes_over_loses_and_doubles_nothing(place, case):
    kill_and_check(place, case)


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES[1::2])
def test_a_kill_while_a_script_takes_over_does_not_either(place, case):
    kill_and_check(place, case)


FAULTS = [name for name in FAILPOINTS if name not in HANDOVER]


def meet_a_fault(place, name, what):
    """Whether the job goes on or ends, nothing is lost."""
    scenario = TakenOver(place)
    scenario.prepare()
    reload, end = scenario.take_over(scenario.start_until_ready(name, what))
    reload.exits(0, 1)
    scenario.go_on("old")
    scenario.check()
    return end


@pytest.mark.parametrize("name", FAULTS)
def test_an_input_output_error_while_a_script_takes_over(place, name):
    meet_a_fault(place, name, "eio").exits(0, 1)


@pytest.mark.slow
@pytest.mark.parametrize("name", FAULTS)
def test_a_full_disk_while_a_script_takes_over(place, name):
    meet_a_fault(place, name, "enospc").exits(0)


def test_a_script_waits_until_the_store_is_open_again(place):
    """After a commit that failed it is closed for a second, if the disk is still full then."""
    faults = {"TIDEMILL_FAILPOINT": "commit_after_write:enospc@20,store_before_create:enospc@2"}
    with Live(place, STATES, program=DEBUG, env=faults) as job:
        job.running.wait_for_text("waiting for space")
        time.sleep(1.2)
        job.reload()
        job.stop()
    check_totals(place, job.check())


# --- what peers send ------------------------------------------------------------------------------

@pytest.mark.gate("handover_after_marks", "handover_after_open", "handover_before_close")
@pytest.mark.real_time
@pytest.mark.parametrize("name", HANDOVER)
def test_what_a_client_sent_counts_once_when_the_next_script_is_killed(place, name):
    environment = {"TIDEMILL_FAILPOINT": f"{name}:kill@1"}
    with Live(place, feed=reloading.Client, program=DEBUG, env=environment) as job:
        job.save()
        job.ask().exits(1)
        check_equal(job.running.wait(may_die=True).code, -signal.SIGKILL, "exit code")
        logged = oracle.received_lines(jobs.data_of(place)).splitlines()
    jobs.run_once(place).exits(0)
    came = [reloading.split(line)[1] for lines in job.copy.read().values() for line in lines]
    check(came == job.flow.lines[:len(came)], "what came is not how the client began")
    check(set(logged) <= set(came), "{} lines in the log did not come", len(set(logged) - set(came)))


def test_a_job_ends_when_it_cannot_keep_its_input_while_a_script_takes_over(place):
    """Neither script could go on: what comes would be lost."""
    script = """local mill = require "tidemill"
    local job = mill.job("job", {batch = "20ms"})
    job:stdin():to_files("out")
    return job"""
    place.write("job.lua", script)
    reached = place.write("reached", "")
    faults = {"TIDEMILL_FAILPOINT": "handover_after_open:delay@1,received_write:eio@2",
              "TIDEMILL_FAILPOINT_LOG": str(reached)}
    running = place.start("run", "job.lua", program=DEBUG, env=faults, stdin=subprocess.PIPE)
    running.process.stdin.write(b"one\n")
    running.process.stdin.flush()
    wait_until(lambda: oracle.part_rows(place / "out") == [b"one"], "the first line")
    place.write("job.lua", script + " -- 2")
    place.start("reload", "job")
    wait_until(lambda: "handover_after_open" in reached.read_text(), "the script takes over")
    running.process.stdin.write(b"two\n")
    running.process.stdin.flush()
    running.wait().exits(1).says("received_write")


# --- at random, while lines come ------------------------------------------------------------------

KILLS = 15


@pytest.mark.parametrize("seed", range(4 if SLOW else 1))
def test_random_kills_while_scripts_take_over_lose_and_double_nothing(place, seed):
    """The next start has the script that was to take over, or the one before."""
    chance = random.Random(seed)
    with Live(place, STATES, feed=reloading.File) as job:
        for _ in range(KILLS):
            before = (place / "job.lua").read_text()
            job.save()
            reload = place.start("reload", "job")
            time.sleep(chance.uniform(0, 0.3))
            check(job.running.kill(), "it ended by itself: {}", job.running.err())
            reload.wait().exits(0, 1)
            if chance.random() < 0.5:
                place.write("job.lua", before)
            job.start()
        job.stop()
    check_totals(place, job.batches())
    jobs.run_once(place).exits(0)
    check_windows(place, job.flow.lines)
