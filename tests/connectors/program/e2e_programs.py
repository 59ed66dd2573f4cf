"""Programs whose output a job reads: their ends and its own, kills, floods, changed scripts."""
import os
import re
import signal

import pytest

import jobs
import oracle
from harness import DEBUG, check, check_equal, wait_until

LOOP = """#!/bin/sh
echo "begin $$ $*"
while :; do echo tick; sleep 0.02; done
"""
# It hears no SIGTERM, as what it starts.
DEAF = LOOP.replace("echo", "trap '' TERM\necho", 1)


def write_program(place, text, path="receiver"):
    place.write(path, text).chmod(0o755)


def job_of(place, command, options="batch = '50ms'", path="job.lua"):
    return place.write(path, f"local mill = require 'tidemill'\n"
                             f"local job = mill.job('job', {{allow = {{'os'}}, {options}}})\n"
                             f"job:program{{{command}}}:to_files('out', {{format = 'text'}})\n"
                             f"return job\n")


def came(place):
    return oracle.part_bytes(place / "out")


def begun(place):
    """The process ids that programs have printed, in order."""
    return [int(pid) for pid in re.findall(rb"^begin (\d+)", came(place), re.MULTILINE)]


def is_alive(pid):
    try:
        with open(f"/proc/{pid}/stat", encoding="ascii") as file:
            return file.read().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def start(place):
    """A job, and the process id of its program."""
    before = len(begun(place))
    running = place.start("run", "job.lua")
    wait_until(lambda: len(begun(place)) > before, "the program's first line is there")
    return running, begun(place)[-1]


def test_a_program_beside_the_script_is_started_again(place):
    write_program(place, "#!/bin/sh\necho \"begin $$ $1\"\nprintf last\n", "jobs/receiver")
    job_of(place, "'./receiver', 'a b'", path="jobs/job.lua")
    running = place.start("run", "jobs/job.lua")
    wait_until(lambda: len(begun(place)) >= 3, "it ran three times")
    end = running.signal(signal.SIGTERM).wait().exits(0)
    lines = came(place).splitlines()
    check(all(re.fullmatch(rb"begin \d+ a b", line) for line in lines[::2]), "came {}", lines)
    check_equal(set(lines[1::2]), {b"last"}, "a last line without a line end")
    check_equal(end.err.count("has ended; restarting it"), 1, "how often it is said")


def test_what_it_prints_at_its_end_counts_once(place):
    write_program(place, LOOP.replace("echo", "trap 'echo bye; exit' TERM\necho", 1))
    job_of(place, "'./receiver'")
    for n in range(3):
        running, pid = start(place)
        running.signal(signal.SIGTERM).wait().exits(0)
        check(not is_alive(pid), "it still runs")
        check_equal(came(place).count(b"bye"), n, "ends of the runs before")
    check_equal(jobs.letters_of(place), [], "dead letters")


def test_a_program_goes_when_its_job_is_killed(place):
    write_program(place, DEAF)
    job_of(place, "'./receiver'")
    for n in range(3):
        running, pid = start(place)
        running.kill()
        wait_until(lambda gone=pid: not is_alive(gone), "the program has ended")
        check_equal(len(begun(place)), n + 1, "programs that began")


def test_a_deaf_program_is_killed(place):
    write_program(place, DEAF)
    job_of(place, "'./receiver'")
    running, pid = start(place)
    end = running.signal(signal.SIGTERM).wait().exits(0)
    end.says("receiver has not ended 5 s after SIGTERM, and is killed")
    check(not is_alive(pid), "it still runs")


def test_a_second_signal_does_not_wait_for_it(place):
    write_program(place, DEAF)
    job_of(place, "'./receiver'")
    running, pid = start(place)
    running.signal(signal.SIGINT)
    end = None
    while end is None:  # the second one must not come with the first
        running.signal(signal.SIGINT)
        end = None if running.is_running() else running.wait()
    end.exits(1).says_not("is killed")
    wait_until(lambda: not is_alive(pid), "the program has ended")


def test_a_flood_waits_in_its_pipe(place):
    job_of(place, "'yes', 'a line of a flood'")
    running = place.start("run", "job.lua", program=DEBUG,
                          env={"TIDEMILL_TEST_UNREAD_BYTES": "300000"})
    wait_until(lambda: len(came(place)) > 10_000_000, "much is there")
    running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(set(came(place).splitlines()), {b"a line of a flood"}, "lines")


def test_a_full_disk_makes_it_wait(place):
    job_of(place, "'seq', 20000")
    end = jobs.run_once(place, program=DEBUG, env={"TIDEMILL_FAILPOINT": "received_write:enospc@1"})
    end.exits(0).says("No space left on device; waiting")
    check_equal(came(place), b"".join(b"%d\n" % n for n in range(1, 20001)), "lines")


def test_once_fails_with_the_program_after_its_lines(place):
    job_of(place, "'sh', '-c', 'echo one; echo why >&2; printf half; exit 3'")
    end = jobs.run_once(place).exits(1)
    end.says("exit 3': why\n", "has failed with exit code 3; what it had printed was processed")
    check_equal(came(place), b"one\n", "lines")
    check_equal([x["record"] for x in jobs.letters_of(place)], [b"half"], "dead letters")


@pytest.mark.gate
def test_what_it_left_behind_ends_too(place):
    """It has ended, but a program that it started has its pipe."""
    job_of(place, "'sh', '-c', 'sleep 1000 & echo begin $!'")
    jobs.run_once(place).exits(0).says("has ended, but its child processes are still running and get SIGTERM")
    (pid,) = begun(place)
    wait_until(lambda: not is_alive(pid), "the other one has ended")


def test_what_has_left_it_is_not_waited_for(place):
    """A daemon that has its pipe, in a session of its own."""
    write_program(place, """#!/bin/sh
setsid sh -c 'touch left; exec sleep 1000' &
until [ -e left ]; do sleep 0.01; done
echo begin $!
""")
    job_of(place, "'./receiver'")
    jobs.run_once(place).exits(0).says("the output of its background processes is not read any more")
    (pid,) = begun(place)
    check(is_alive(pid), "it was ended, too")
    os.kill(pid, signal.SIGKILL)


def test_a_changed_script_keeps_its_program(place):
    write_program(place, LOOP)
    job = job_of(place, "'./receiver', 'a'")
    running, pid = start(place)
    job.write_text(job.read_text() + "-- changed\n")
    place.run("reload", "job", "job.lua").exits(0)
    seen = len(came(place))
    wait_until(lambda: len(came(place)) > seen, "it goes on")
    check_equal(begun(place), [pid], "programs")
    job_of(place, "'./receiver', 'b'")
    place.run("reload", "job").exits(0)
    wait_until(lambda: len(begun(place)) == 2, "the next one has begun")
    check(not is_alive(pid), "the one of before still runs")
    job_of(place, "'./gone'")
    place.run("reload", "job").exits(1, 2, 3).says("cannot start ./gone: there is no ",
                                                   "The previous script keeps running")
    wait_until(lambda: len(begun(place)) == 3, "it is started again")
    place.write("in/1.txt", "a file\n")
    jobs.script(place, "job:text_file_stream('in'):to_files('out', {format = 'text'})")
    place.run("reload", "job").exits(0)
    wait_until(lambda: b"a file\n" in came(place), "the file is read")
    check(not any(map(is_alive, begun(place))), "a program still runs")
    running.signal(signal.SIGTERM).wait().exits(0).says_not("cannot open", "is lost")


def test_the_tests_of_a_reload_run_while_a_program_ends_again_and_again(place):
    """Both are children of the job, and two threads wait for them."""
    write_program(place, "#!/bin/sh\necho begin $$\n")
    job = job_of(place, "'./receiver'")
    script = job.read_text()
    running, _ = start(place)
    job.write_text(script.replace("return", "job:test('t', function() error('no') end) return"))
    place.run("reload", "--test", "job").exits(1, 2, 3).says("tests of .*job.lua fail", "1 failed")
    job.write_text(script.replace("return", "job:test('t', function() end) return"))
    place.run("reload", "--test", "job").exits(0)
    seen = len(begun(place))
    wait_until(lambda: len(begun(place)) > seen, "the program's end was noticed")
    running.signal(signal.SIGTERM).wait().exits(0)


def test_looking_at_a_script_starts_nothing(place):
    write_program(place, "#!/bin/sh\ntouch began\n")
    job_of(place, "'./receiver'")
    place.run("explain", "job.lua").exits(0)
    place.run("lint", "job.lua").exits(0)
    place.run("test", "job.lua")
    check(not os.path.exists(place / "began"), "the program began")


@pytest.mark.quick
def test_the_prompt_says_that_only_a_job_has_its_lines(place):
    entry = "job:program{'./receiver'}"
    place.run("repl", "-e", entry).exits(1).says("--allow os")
    end = place.run("repl", "--allow", "os", "-e", entry).exits(0)
    check(b"program gets records only while the job runs" in end.out, "it says {}", end.out)


def test_only_a_job_that_may_starts_programs(place):
    job = job_of(place, "'echo', 'a'")
    job.write_text(job.read_text().replace("allow = {'os'}, ", ""))
    jobs.run_once(place).exits(2).says(r'job.lua:3: program is not allowed in scripts; allow it with '
                                       r'allow = \{"os"\} in mill.job or --allow os')
    jobs.run_once(place, "job.lua", "--allow", "os").exits(0)
    check_equal(came(place), b"a\n", "lines")
