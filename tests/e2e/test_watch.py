"""`tidemill run --watch`: the job runs what was saved last, however an editor saves it."""
import os
import signal
import subprocess
import time

import pytest

import bad_scripts
import jobs
import reloading
from harness import check, check_equal, wait_until
from reloading import STATES, Live, check_totals


def in_place(path, text):
    path.write_text(text)


def renamed(path, text):
    """Another file gets the name."""
    new = path.with_name(".job.lua.swp")
    new.write_text(text)
    new.rename(path)


def backed_up(path, text):
    """The old file gets another name, and is removed when the new one is whole."""
    old = path.rename(path.with_name("job.lua~"))
    path.write_text(text)
    old.unlink()


def twice(path, text):
    path.write_text(text)
    path.touch()


def in_halves(path, text):
    """The first half is no script."""
    with open(path, "w", encoding="ascii") as file:
        for half in text[:len(text) // 2], text[len(text) // 2:]:
            file.write(half)
            file.flush()


def removed(path, text):
    path.unlink()
    path.write_text(text)


@pytest.mark.parametrize("save", [in_place, renamed, backed_up, twice, in_halves, removed])
def test_a_saved_script_takes_over(place, save):
    with Live(place, STATES, words=["--watch"], lines_s=1000) as job:
        for _ in range(3):
            save(place / "job.lua", job.text())
            job.runs = job.saved
            job.wait_for_script()
        job.stop().says(r"reloaded job\.lua, from batch \d+ on")
    check_totals(place, job.check())


def test_a_saved_module_takes_over(place):
    place.write("moon.lua", "return '1 '")
    body = ("local moon = require 'moon'\n"
            "lines:map(function(line) return moon .. line end):to_files('moon')")
    with Live(place, body, words=["--watch"]) as job:
        moon = reloading.Parts(place / "moon")
        for n in 2, 3:
            place.write("moon.lua", f"return '{n} '")
            job.wait(lambda: any(rows[0].startswith(b'"%d ' % n) for rows in moon.read().values()),
                     "rows of the module")
        job.stop()
    job.check([1])


@pytest.mark.parametrize("what", [
    "a syntax error", "a field that is not there", "a stateful operator is gone"])
def test_a_wrong_script_is_said_and_the_next_one_runs(place, what):
    body, _, patterns, *options = bad_scripts.BAD[what]
    with Live(place, STATES, words=["--watch"]) as job:
        job.save(body, *options)
        job.running.wait_for_text(patterns[-1])
        job.running.wait_for_text("The previous script keeps running")
        job.goes_on()
        job.save()
        job.runs = job.saved
        job.wait_for_script()
        job.stop()
    check_totals(place, job.check([1, 3]))


def test_of_many_scripts_the_last_one_runs(place):
    with Live(place, STATES, words=["--watch"]) as job:
        for n in range(30):
            job.save(bad_scripts.BAD["an error for each record"][0] if n % 3 == 1 else None)
            written = len(job.flow.lines)
            job.wait(lambda: len(job.flow.lines) > written, "more lines")
        job.runs = job.saved
        job.wait_for_script()
        job.stop()
    check_totals(place, job.check())


def test_a_script_that_is_saved_while_the_job_ends_is_the_next_start_s(place):
    with Live(place, STATES, words=["--watch"]) as job:
        job.save()
        job.running.signal(signal.SIGTERM).wait().exits(0)
        written = len(job.flow.lines)
        wait_until(lambda: len(job.flow.lines) > written, "a line for the next start")
        job.flow.end()
        jobs.run_once(place).exits(0)
    check_equal(job.last_script(), 2, "the last script")
    check_totals(place, job.check())


def test_a_job_that_fails_waits_for_the_next_save(place):
    """At its start, and in a batch."""
    place.write("in/a", "good\nbad\n")
    body = "lines:map(function(line) {} return line end):to_files('out', {{format = 'text'}})"
    wrong = body.format("if line == 'bad' then error('no tide') end")
    jobs.script(place, "lines:mop()", "on_error = 'fail'")
    running = place.start("run", "--watch", "job.lua")
    running.wait_for_text(r'has no operator "mop"[^$]*waiting for job.lua to be saved')
    jobs.script(place, wrong, "on_error = 'fail'")
    running.wait_for_text(r"no tide[^$]*waiting for job.lua to be saved")
    check_equal(jobs.lines_out(place), [], "rows")
    jobs.script(place, body.format(""), "on_error = 'fail'")
    wait_until(lambda: jobs.lines_out(place), "rows")
    running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(jobs.lines_out(place), [b"good", b"bad"], "rows")


@pytest.mark.parametrize("name", ["SIGINT", "SIGTERM"])
def test_who_waits_for_a_save_can_be_stopped(place, name):
    jobs.script(place, "lines:mop()")
    time.sleep(0.05)  # a file that is hardly older than the start counts as saved since
    processors = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(processors)})  # so the message wakes us before the job goes on
    try:
        running = place.start("run", "--watch", "job.lua", stderr=subprocess.PIPE)
        with running.process.stderr as lines:
            check(any(b"to be saved" in line for line in lines), "it does not wait")
            running.signal(getattr(signal, name)).wait().exits(2)
            check(b"to be saved" not in lines.read(), "it waits again")
    finally:
        os.sched_setaffinity(0, processors)


def test_a_script_that_somebody_else_brought_is_watched(place):
    """`tidemill reload` had another file."""
    with Live(place, STATES, words=["--watch"]) as job:
        place.write("new.lua", job.text())
        place.run("reload", "job", "new.lua", "--adopt", "new.lua").exits(0)
        for _ in range(2):
            job.runs = job.saved
            job.wait_for_script()
            place.write("new.lua", job.text())
        job.runs = job.saved
        job.wait_for_script()
        job.stop()
    check_totals(place, job.check())


def test_undo_goes_back_to_the_script_before(place):
    with Live(place, STATES) as job:
        job.reload()
        place.run("undo", "job").exits(0)
        job.wait(lambda: job.last_script() == 1, "rows of the first script")
        job.stop()
    check_totals(place, job.check([1, 2, 1]))
