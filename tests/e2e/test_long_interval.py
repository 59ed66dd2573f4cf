"""A command sits out a long batch interval only if results depend on it, and then says so.

The interval is a day, so a command that waited for it would run into the harness's time limit.
"""
import json
import re
import signal
import time

import pytest

import control
from harness import check, check_equal, wait_until

DAY_MS = 24 * 3600 * 1000
SCRIPT = """local mill = require "MODULE"
local job = mill.job("j", { batch = "24h", workers = 1, max_error_ratio = 1, allow = { "io" },
   deadline = "1h" })
local numbers = job:file_stream("in", { format = "json" }):map(function(e) return BODY end)
numbers:key_by(function() return "all" end):running():sum():named("total"):to_files("totals")
numbers:print()
return job
"""
PLAIN = SCRIPT[:SCRIPT.index("numbers:print")].replace('allow = { "io" },', "") + "return job\n"
AT_ONCE = {"TIDEMILL_WAIT_NOTICE_MS": "0"}


class Job:
    def __init__(self, place, script, *words, module="tidemill.v2", body="e.n + 0"):
        self.place, self.script, self.files = place, script.replace("MODULE", module), 0
        self.write(body)
        self.give(1)
        self.running = place.start("run", "--data", "data", *words, "job.lua",
                                   start_new_session=True)
        control.wait_for_job(place / "data")

    def write(self, body):
        self.place.write("job.new", self.script.replace("BODY", body)).rename(self.place / "job.lua")

    def give(self, n):
        self.files += 1
        path = self.place.write("next", json.dumps({"n": n}) + "\n")
        (self.place / "in").mkdir(exist_ok=True)
        path.rename(self.place / "in" / f"{self.files}.json")

    def command(self, *words, env=None):
        return self.place.run(*words, "--data", "data", env=env).exits(0)

    def times(self):
        return [int(ms) for ms in re.findall(rb"Time: (\d+)", self.running.out())]

    def total(self):
        return int(self.place.run("state", "./data", "total", "all").exits(0).out.split()[-1])


@pytest.mark.parametrize("module", ["tidemill", "tidemill.v2"])
def test_reloads_do_not_wait_and_take_batch_time_no_further(place, module):
    job = Job(place, SCRIPT, module=module)
    for _ in range(3):
        job.give(1)
        job.command("reload")
    job.command("stop")
    times = job.times()
    check(len(times) >= 6, "two batches for each reload: {}", times)
    check_equal(times, sorted(set(times)), "batch times")
    today_ms = int(time.time() * 1000) // DAY_MS * DAY_MS
    check(times[-1] < today_ms + DAY_MS, "batch time has run ahead: {}", times)
    check_equal(job.total(), 4, "the total")


WINDOW = 'numbers:count_by_window("48h"):to_stdout()\nreturn job'


def check_waits(job, *words):
    """The batch that runs is not ended, although that would take a fraction of a second."""
    def batch():
        with control.Client(job.place / "data") as client:
            return client.ask("status")["epoch"]
    command = job.place.start(*words, "--data", "data", env=AT_ONCE)
    command.wait_for_text("batch to end; it does not end early, because a step works on whole")
    before = batch()
    time.sleep(1)
    check_equal(batch(), before, "the last batch")
    job.running.kill()
    command.wait()


@pytest.mark.parametrize("module", ["tidemill", "tidemill.v2"])
@pytest.mark.parametrize("words", [["reload"], ["retry"]])
def test_a_batch_of_a_window_over_batches_stays_whole(place, module, words):
    check_waits(Job(place, PLAIN.replace("return job", WINDOW), module=module), *words)


@pytest.mark.parametrize("words", [[], ["--since", "all", "--yes"]])
def test_a_new_script_with_a_window_over_batches_begins_with_a_whole_batch(place, words):
    job = Job(place, PLAIN)
    job.command("reload")
    job.script = job.script.replace("return job", WINDOW)
    job.write("e.n + 0")
    check_waits(job, "reload", *words)


def test_a_window_over_batches_that_gets_a_split_interval_is_warned_of(place):
    job = Job(place, PLAIN)
    job.command("reload")
    job.command("stop")
    warning = r"batch \d+ \(.*\) is only a part of an interval"
    job.write("e.n * 7")
    place.run("diff", "./data", "job.lua").says_not(warning)
    job.script = job.script.replace("return job", WINDOW)
    job.write("e.n + 0")
    place.run("run", "--once", "--data", "data", "job.lua").exits(0).says(warning)


def test_other_changes_do_not_wait_either(place):
    job = Job(place, PLAIN)
    place.run("state", "./data", "total", "all", "--set", "10").exits(0)
    check_equal(job.total(), 10, "the total after an edit")
    job.give("two")
    job.command("reload")
    job.write("tonumber(e.n) or 2")
    job.command("reload", "--option", "on_change=keep")
    job.command("retry")
    check_equal(job.total(), 12, "the total after a retry")
    job.write("tonumber(e.n) or 3")
    job.command("reload", "--option", "on_change=keep")
    job.command("undo")
    place.run("backup", "./data", "copy").exits(0)


@pytest.mark.parametrize("words", [["--rebuild"], ["--since", "all", "--yes"]])
def test_a_rebuild_or_a_repair_does_not_wait(place, words):
    job = Job(place, PLAIN)
    job.command("reload")
    job.write("e.n * 7")
    job.command("reload", *words, env=AT_ONCE).says(r"tidemill: [a-z ]+: \d+ of \d+ batches")
    check_equal(job.total(), 7, "the total")


def test_a_save_and_sighup_do_not_wait(place):
    job = Job(place, PLAIN, "--watch")
    job.write("e.n + 0 --[[ saved ]]")
    job.running.wait_for_text("reloaded")
    job.running.signal(signal.SIGHUP)
    job.running.wait_for_text(r"(?s)reloaded.*reloaded")


def test_an_export_does_not_end_a_batch(place):
    job = Job(place, SCRIPT)
    job.command("reload")
    wait_until(lambda: len(job.times()) >= 2, "two batches are out")
    job.command("state", "--export", "-")
    check_equal(json.loads(job.command("stats", "--json").out)["batches"], 1, "batches of the new script")


def test_a_command_says_what_it_waits_for(place):
    job = Job(place, SCRIPT, body='(function() while io.open("go") == nil do io.read(0) end end)()')
    command = place.start("reload", "--data", "data", env=AT_ONCE)
    command.wait_for_text(r"waiting for the job's current batch to end \(\d+ s so far\)")
    place.write("go", "")
    command.wait().exits(0)
    job.running.signal(signal.SIGSTOP)
    command = place.start("stats", "--data", "data", env=AT_ONCE)
    command.wait_for_text("waiting for the job in data to answer")
    job.running.signal(signal.SIGCONT)
    check(b"waiting" not in command.wait().exits(0).out, "the notice is on standard output")
