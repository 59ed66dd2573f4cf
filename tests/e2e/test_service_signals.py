"""Signals of a service: SIGHUP reloads unless a terminal has hung up, and a job that is the first
process of a container ends and reaps as any other."""
import os
import pathlib
import pty
import re
import signal
import subprocess

import pytest

import jobs
from harness import DEBUG, RELEASE, Skip, check, check_equal, hear_sighup, wait_until


def write_script(place, mark, path="job.lua", before=""):
    """It appears whole: a signal may make the job read it at any time."""
    jobs.script(place, f"{before}\nlines:map(function(line) return '{mark}' .. line end)"
                       ":to_files('out', {format = 'text'})", "batch = '20ms'", path="new")
    (place / path).parent.mkdir(exist_ok=True)
    (place / "new").rename(place / path)
    (place / "in").mkdir(exist_ok=True)


def mark_of_next_row(place):
    count = len(jobs.lines_out(place))
    place.write(f"in/{count}", f" {count}\n")
    wait_until(lambda: len(jobs.lines_out(place)) > count, "a row comes")
    return jobs.lines_out(place)[count].split()[0].decode()


# --- SIGHUP ---------------------------------------------------------------------------------------

def test_sighup_reloads_and_a_refusal_leaves_the_job_running(place):
    write_script(place, "a")
    running = place.start("run", "job.lua", start_new_session=True)
    check_equal(mark_of_next_row(place), "a", "at first")
    place.write("job.lua", "nonsense(")
    running.signal(signal.SIGHUP).wait_for_text("(?s)job.lua:1:.*The previous script keeps running")
    check_equal(mark_of_next_row(place), "a", "after the refusal")
    for mark in "bcdef":
        write_script(place, mark)
        running.signal(signal.SIGHUP)
    wait_until(lambda: mark_of_next_row(place) == "f", "the last script runs")
    running.wait_for_text(r"reloaded job.lua, from batch \d+ on")
    running.signal(signal.SIGHUP).signal(signal.SIGTERM).wait().exits(0)


def test_sighup_during_the_start_reloads_after_it(place):
    os.mkfifo(place / "fifo")
    write_script(place, "a", before="local f = io.open('fifo')\nif f then f:read() end")
    running = place.start("run", "--allow", "io", "job.lua", start_new_session=True)
    with open(place / "fifo", "w", encoding="ascii"):
        (place / "fifo").unlink()
        write_script(place, "b")
        running.signal(signal.SIGHUP)
    running.wait_for_text("reloaded job.lua")
    check_equal(mark_of_next_row(place), "b", "the script")


def test_sighup_starts_a_watched_job_that_has_failed(place):
    write_script(place, "a", before="assert(io.open('needed'))")
    running = place.start("run", "--watch", "--allow", "io", "job.lua", start_new_session=True)
    running.wait_for_text("waiting for job.lua to be saved")
    place.write("needed", "")
    running.signal(signal.SIGHUP)
    check_equal(mark_of_next_row(place), "a", "the script")


def test_sighup_goes_to_the_jobs_of_a_folder(place):
    write_script(place, "a", "jobs/job.lua")
    running = place.start("run", "jobs", start_new_session=True)
    check_equal(mark_of_next_row(place), "a", "the script")
    running.signal(signal.SIGHUP)
    running.wait_for_text("job.lua: SIGHUP: reloading(.*\n)+job.lua: reloaded")
    running.signal(signal.SIGTERM).wait().exits(0).says_not("restarts")


def start_at_terminal(place, *command):
    """@return the program, and the descriptor whose closing hangs its terminal up"""
    keyboard, screen = pty.openpty()
    running = place.start("--ctty", *command, program="/usr/bin/setsid", stdin=screen,
                          preexec_fn=hear_sighup)
    os.close(screen)
    check_equal(mark_of_next_row(place), "a", "the script")
    return running, keyboard


def noted_pid(place):
    """What a shell writes to the file `pid`, after it has started the job."""
    wait_until(lambda: (place / "pid").exists() and (place / "pid").read_text(), "its id is known")
    return int((place / "pid").read_text())


def test_sighup_of_a_terminal_that_hangs_up_ends_the_job(place):
    write_script(place, "a")
    running, keyboard = start_at_terminal(place, RELEASE, "run", "job.lua")
    os.close(keyboard)
    running.wait(may_die=True).exits(-signal.SIGHUP).says_not("reloading")


def test_sighup_reloads_at_a_terminal_and_then_the_job_ends_with_that(place):
    """The job is not the leader of the session, and gets no second signal."""
    write_script(place, "a")
    shell, keyboard = start_at_terminal(
        place, "sh", "-c", 'trap : HUP; "$0" run job.lua & echo $! > pid; '
        'while wait $!; code=$?; kill -0 $!; do :; done; wait $!; echo ended >&2', RELEASE)
    os.kill(noted_pid(place), signal.SIGHUP)
    shell.wait_for_text("reloaded job.lua")
    os.close(keyboard)
    shell.wait().says("ended")


def test_sighup_reloads_a_job_that_has_outlived_its_terminal(place):
    """As after `tidemill run job.lua &` and `exit`."""
    write_script(place, "a")
    shell, keyboard = start_at_terminal(
        place, "sh", "-c", 'trap : HUP; TIDEMILL_WATCHDOG=4 "$0" run --log-level debug job.lua & '
        'echo $! > pid; while wait $!; kill -0 $!; do :; done', RELEASE)
    pid = noted_pid(place)
    os.close(keyboard)
    shell.wait_for_text("the terminal is gone")
    os.kill(pid, signal.SIGHUP)
    shell.wait_for_text("reloaded job.lua")
    os.kill(pid, signal.SIGTERM)
    shell.wait()


def test_sighup_does_nothing_under_nohup(place):
    write_script(place, "a")
    running, keyboard = start_at_terminal(place, "nohup", RELEASE, "run", "job.lua")
    write_script(place, "b")
    os.close(keyboard)
    running.signal(signal.SIGHUP)
    check_equal(mark_of_next_row(place), "a", "the script")
    running.signal(signal.SIGTERM).wait().exits(0).says_not("reloading")


def test_sighup_ends_a_run_with_once(place):
    place.write("job.lua", "local job = require('tidemill').job('job')\n"
                           "job:stdin():to_stdout()\nreturn job\n")
    running = place.start("run", "--once", "job.lua", stdin=subprocess.PIPE, start_new_session=True)
    running.wait_for_handler().signal(signal.SIGHUP).wait(may_die=True).exits(-signal.SIGHUP)
    running.process.stdin.close()


# --- process 1 ------------------------------------------------------------------------------------

def children_of(pid):
    """Also those that have ended, and were not reaped."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            if int(path.read_bytes().rpartition(b")")[2].split()[1]) == pid:
                found.append(int(path.parent.name))
        except OSError:
            pass
    return found


def unshare_options(place):
    options = ["--map-current-user", "--pid", "--fork", "--kill-child"]
    if place.run(*options, "true", program="/usr/bin/unshare").code != 0:
        raise Skip("this user may not make a namespace of processes")
    return options


def start_first(place, *arguments, program=RELEASE, **options):
    """@return `unshare`, which exits as its child does; and the id that process 1 has for us"""
    running = place.start(*unshare_options(place), program, *arguments, program="/usr/bin/unshare",
                          start_new_session=True, **options)
    wait_until(lambda: children_of(running.pid), "process 1 is there")
    return running, children_of(running.pid)[0]


@pytest.mark.parametrize("number", (signal.SIGTERM, signal.SIGINT))
def test_process_1_reloads_and_stops_by_signals(place, number):
    write_script(place, "a")
    running, first = start_first(place, "run", "job.lua")
    check_equal(mark_of_next_row(place), "a", "the script")
    os.kill(first, signal.SIGHUP)
    running.wait_for_text("reloaded job.lua")
    os.kill(first, number)
    running.wait().exits(0).says(r"\Atidemill: version", rf"stopped by {number.name}\n\Z")


def test_process_1_does_not_double_ctrl_c(place):
    """A second signal would end the job with 1. `unshare` ignores this one while it waits."""
    write_script(place, "a")
    running, keyboard = start_at_terminal(place, "unshare", *unshare_options(place), RELEASE,
                                          "run", "job.lua")
    os.write(keyboard, b"\x03")
    running.wait().exits(0).says("stopped by SIGINT")
    os.close(keyboard)


def test_process_1_ends_by_sigterm_while_it_starts(place):
    write_script(place, "a")
    running, first = start_first(place, "run", "job.lua", program=DEBUG,
                                 env={"TIDEMILL_FAILPOINT": "store_after_create:hang@1"})
    running.wait_for_text("starts job.lua")
    os.kill(first, signal.SIGTERM)
    running.wait().exits(128 + signal.SIGTERM).says(r"ended by SIGTERM during the start\n\Z")


def test_process_1_that_crashes_has_an_exit_code_that_says_so(place):
    write_script(place, "a")
    place.write("in/a", "tide\n")
    place.run(*unshare_options(place), DEBUG, "run", "job.lua", program="/usr/bin/unshare",
              start_new_session=True, env={"TIDEMILL_FAILPOINT": "commit_before_write:kill@1"}
              ).exits(128 + signal.SIGKILL)


def test_process_1_reaps_orphans(place):
    """The shell's child waits at a named pipe, so that it is an orphan before it ends."""
    os.mkfifo(place / "fifo")
    write_script(place, "a", before="if not io.open('once') then io.open('once', 'w'):close() "
                                    "os.execute('cat fifo &') end")
    running, first = start_first(place, "run", "--allow", "os", "--allow", "io", "job.lua")
    check_equal(mark_of_next_row(place), "a", "the script")
    orphans = [pid for pid in children_of(first)
               if not re.match("tidemill", pathlib.Path(f"/proc/{pid}/comm").read_text())]
    check(len(orphans) == 1, "orphans: {}", orphans)
    place.write("fifo", "")
    wait_until(lambda: orphans[0] not in children_of(first), "it is reaped")
    os.kill(first, signal.SIGTERM)
    running.wait().exits(0)
