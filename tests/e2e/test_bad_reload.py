"""Scripts that cannot take over in a running job: it goes on as before, and its states are what they
would be without them; the exit code is that of `run`, and the message says what to do."""
import os
import signal
import time

import pytest

import bad_scripts
import jobs
import reloading
import test_space
from bad_scripts import BAD
from harness import check, check_equal, wait_until
from reloading import STATES, Live, check_totals, check_windows


@pytest.mark.parametrize("what", [
    "an endless loop at top level", "an option that is not there", "an endless loop for each record",
    "an error for the thousandth record", "a stateful operator is gone"])
def test_a_script_that_cannot_take_over_leaves_the_job_alone(place, what):
    """While lines flow. cases/script/bad_reloads.case has the other faults."""
    body, code, patterns, *options = BAD[what]
    bad_scripts.prepare(place)
    with Live(place, STATES, feed=reloading.File) as job:
        job.save(body, *options)
        job.refuses(code, *patterns)
        job.reload()
        job.stop().says_not(jobs.WARNING)
    check_totals(place, job.check([1, 3]))
    jobs.run_once(place).exits(0)  # closes the windows
    check_windows(place, job.flow.lines)


def test_another_script_is_refused_until_it_is_adopted(place):
    with Live(place, STATES) as job:
        place.write("moon.lua", job.text())
        job.refuses(3, "belongs to the script .*job.lua", "--adopt .*moon.lua", words=["moon.lua"])
        job.ask("moon.lua", "--adopt", "moon.lua").exits(0)
        job.runs = job.saved
        job.wait_for_script()
        job.stop()
    check_totals(place, job.check())


def test_a_job_keeps_its_name(place):
    """The next start would look for its state under the other one."""
    with Live(place) as job:
        place.write("job.lua", job.text().replace('mill.job("job"', 'mill.job("moon"'))
        job.refuses(3, "moon")
        job.stop()
    job.check([1])


def test_what_is_not_there_is_said(place):
    with Live(place) as job:
        job.refuses(2, r"moon\.lua: No such file", words=["moon.lua"])
        (place / "job.lua").unlink()
        job.refuses(2, r"job\.lua: No such file")
        job.stop()
    job.check([1])
    job.ask().exits(1).says("no job runs in .tidemill/job")


def test_a_pipe_is_no_script(place):
    """Reading it would wait for ever, and each later reload for that one."""
    with Live(place) as job:
        (place / "job.lua").unlink()
        os.mkfifo(place / "job.lua")
        job.refuses(2, r"job\.lua")
        (place / "job.lua").unlink()
        job.reload()
        job.stop()
    job.check([1, 2])


# --- at a bad moment ------------------------------------------------------------------------------

SLOW = "for i = 1, 3e7 do if i % 2 > 1 then error() end end\n"  # to load, some tenths of a second


def test_scripts_that_are_saved_while_others_take_over(place):
    """Four reloads at once, of what is saved just then: each runs, or says that it must wait."""
    with Live(place, STATES) as job:
        asked = []
        for n in range(4):
            job.save(SLOW + STATES if n % 2 == 0 else STATES)
            asked.append(place.start("reload", "job"))
        ends = [running.wait().exits(0, 3) for running in asked]
        for end in ends:
            if end.code == 3:
                end.says("try again")
        check(0 in [end.code for end in ends], "no script took over")
        job.reload()
        job.stop()
    check_totals(place, job.check())


@pytest.mark.parametrize("how", ["signal", "stop"])
def test_a_job_that_ends_takes_no_script(place, how):
    """The reload ends with the job, and its script is the next start's."""
    with Live(place, STATES) as job:
        job.save(SLOW + STATES)
        asked = place.start("reload", "job")
        if how == "signal":
            job.running.signal(signal.SIGTERM)
        else:
            place.run("stop", "job").exits(0)
        job.running.wait().exits(0)
        end = asked.wait().exits(0, 1, 3)
        if end.code != 0:
            end.says("end|no job runs")
        written = len(job.flow.lines)
        wait_until(lambda: len(job.flow.lines) > written, "there are lines for the next start")
        job.flow.end()
        jobs.run_once(place).exits(0)
    check_totals(place, job.check([1, 2]))


@pytest.mark.parametrize("how", ["standard input", "a client"])
def test_a_line_that_is_half_sent_stays_whole(place, how):
    """...when a script without that source begins, and fails: its peers notice nothing."""
    feed = reloading.Pipe if how == "standard input" else reloading.Client
    with Live(place, feed=feed) as job:
        place.write("job.lua", job.text().replace(feed.source, "text_file_stream('nowhere')"))
        job.refuses(1, "nowhere does not exist")
        job.stop()
    job.check()
    check_equal(jobs.letters_of(place), [], "dead letters")


def test_a_stop_does_not_wait_for_a_script_that_waits_for_a_function(place):
    """Rows that wait have five seconds, however much comes from the job's clients meanwhile."""
    body = """lines:to_files("rolled", {roll = "1h"})
    lines:for_each_batch(function(rows)
       local begun = os.time()
       while rows:count() > 0 and os.time() - begun < 100 do end
    end)"""
    with Live(place, body, 'deadline = "200s"', reloading.Client, jobs.DEBUG_LOG) as job:
        job.running.wait_for_text("16 batches are not published yet")
        job.save()
        asked = place.start("reload", "job")
        job.running.wait_for_text(jobs.SCRIPT_WAITS)
        place.start("stop", "job")
        job.running.wait_within(8).exits(0, 1)
        asked.wait().exits(1)


def test_a_script_waits_for_space_on_a_full_disk(place):
    """Lines go on coming while the job waits, so the disk gets room for any number of them."""
    body = STATES + "\nlines:map(function(line) return line:rep(50) end):to_stdout()"
    with test_space.small_disk(place / "disk", 24) as disk:
        with Live(place, body, "batch_bytes = '64KiB'", words=["--data", "disk/data"]) as job:
            def is_full():  # the job frees what it has published
                test_space.fill(disk)
                return "waiting for space" in job.running.err()
            job.wait(is_full, "a full disk")
            job.save()
            asked = place.start("reload", *job.name)
            time.sleep(1)
            check(job.running.is_running(), "the job has ended: {}", job.running.err())
            test_space.enlarge(disk)
            if asked.wait().exits(0, 1).code != 0:
                job.goes_on()
            job.reload()
            job.stop()
        check_totals(place, job.check())


# --- outputs of the new script that fail ----------------------------------------------------------

HANDS_OVER = """lines:for_each_batch(function(rows, _, epoch)
   if FAILS then error("no tide") end
   local file = io.open("batches", "a")
   for row in rows:each() do file:write(epoch, " NUMBER ", row, "\\n") end
   file:close()
end)"""


@pytest.mark.parametrize("when", ["it is tried again", "it was given up"])
def test_rows_wait_for_a_function_that_does_not_fail(place, when):
    """The next script's function gets what its predecessor could not take."""
    says = "trying again" if when == "it is tried again" else "The job keeps running, and tries"
    with Live(place, HANDS_OVER.replace("FAILS", "false"), "allow = {'io'}") as job:
        job.wait(lambda: (place / "batches").exists() and (place / "batches").stat().st_size,
                 "the first function has taken rows")
        job.save(HANDS_OVER.replace("FAILS", "true"))
        job.ask().exits(0)
        job.running.wait_for_text(says)
        job.save("")
        job.ask().exits(3).says("--drop-output for_each_batch")
        job.reload()
        job.stop()
    batches = job.check()
    rows = [line.split(b" ", 2) for line in (place / "batches").read_bytes().splitlines()]
    wanted = [(epoch, line) for epoch, (_, lines) in batches.items() for line in lines]
    check([(int(epoch), line) for epoch, _, line in rows] == wanted, "the rows differ")
    check_equal({number for _, number, _ in rows}, {b"1", b"4"}, "scripts that took rows")


# --- records that fail under each script ----------------------------------------------------------

def test_errors_that_stay_do_not_hold_a_script(place):
    """Three records in ten fail, whatever is tried."""
    failing = "lines:filter(function(line) if line:find('[789]$') then error('no tide') end end)"
    with Live(place, failing + ":to_files('out')", "max_error_ratio = 1") as job:
        for _ in range(20):
            job.reload()
        job.stop()
    job.check()
