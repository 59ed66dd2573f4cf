"""A job as a service: what it tells systemd, its watchdog and `tidemill health`, and its log.
manager.py stands for systemd. SIGHUP and process 1 are in test_service_signals.py."""
import json
import os
import re
import signal
import socket
import urllib.error
import urllib.request

import pytest

import jobs
from harness import DEBUG, check, check_equal, wait_until
from manager import Manager, journal_of

WATCHDOG_S = 0.4
FAST = "batch = '20ms', deadline = '300ms'"
COPY = "lines:to_files('out', {format = 'text'})"


def http_port(running):
    """Of a job with --http 0."""
    said = r"is at http://127.0.0.1:(\d+)/"
    running.wait_for_text(said)
    return int(re.search(said, running.err())[1])


def health(place, *options):
    result = place.run("health", "--json", *options, "job").exits(0, 1)
    answer = json.loads(result.out)
    check_equal(result.code, 0 if answer["healthy"] else 1, "the exit code")
    return answer


def get_health(port):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://127.0.0.1:{port}/health") as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as answer:
        return answer.code, answer.read().decode()


# --- what systemd hears ---------------------------------------------------------------------------

@pytest.mark.parametrize("is_abstract", (False, True))
def test_a_service_is_ready_when_it_listens_and_says_how_it_ends(place, is_abstract):
    jobs.script(place, "job:listen('tcp://127.0.0.1:0'):union(lines):to_files('out')", FAST)
    place.write("in/a", "tide\nmill\n")
    manager = Manager(place, is_abstract=is_abstract)
    running = manager.start("run", "job.lua")
    manager.wait_for_states("READY")
    listens = re.search(r"listening on \S+:(\d+)\n", running.err())
    check(listens, "it does not listen yet: {}", running.err())
    socket.create_connection(("127.0.0.1", int(listens[1]))).close()
    manager.wait_for_status("2 records since the start")
    result = running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(manager.states(), ["READY", "STOPPING"], "the states")
    check("WATCHDOG=1" not in manager.read(), "it pets a watchdog that is not there")
    result.says(r"\Atidemill: version \d\S+ starts job.lua\n",
                r"\ntidemill: ended with exit code 0: stopped by SIGTERM\n\Z")


def test_a_service_that_cannot_listen_is_never_ready(place):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        jobs.script(place, f"job:listen('tcp://127.0.0.1:{taken.getsockname()[1]}')"
                           ":union(lines):to_files('out')")
        place.write("in/a", "")
        manager = Manager(place)
        result = manager.start("run", "job.lua").wait()
    check(result.code != 0, "{}", result.describe())
    check_equal(manager.states(), [], "the states")
    check("in use" in manager.status(), "the status: {}", manager.status())
    result.says(rf"\ntidemill: ended with exit code {result.code}: .*in use.*\n\Z")


def test_a_service_with_once_is_ready_even_if_there_is_nothing_to_do(place):
    jobs.script(place, COPY)
    place.write("in/a", "tide\n")
    for _ in range(2):
        manager = Manager(place)
        manager.start("run", "--once", "job.lua").wait().exits(0).says(
            r"ended with exit code 0: the input has ended\n\Z")
        check_equal(manager.states(), ["READY", "STOPPING"], "the states")


def test_text_from_outside_stays_text_in_the_status_of_a_service(place):
    place.write("job.lua", r"error('a\27b\255c\194\155d é\nREADY=1', 0)")
    manager = Manager(place)
    manager.start("run", "job.lua").wait().exits(2)
    check_equal(manager.states(), [], "the states")
    check(re.fullmatch(r"ended with exit code 2: .*a\?b\?c\?d é", manager.status()),
          "the status: {}", manager.status())


def test_a_service_says_when_it_reloads_also_if_that_is_refused(place):
    body = "local n = mill.arg('n')\nlines:map(function(line) return {} .. n .. line end)" \
           ":to_files('out', {{format = 'text'}})"
    jobs.script(place, body.format("'a'"), FAST)
    place.write("in/1", "")
    manager = Manager(place)
    running = manager.start("run", "--set", "n=7", "job.lua")
    manager.wait_for_states("READY")
    place.run("reload", "--check", "job").exits(0)
    jobs.script(place, "nonsense(", FAST)
    place.run("reload", "job").exits(2).says("job.lua:", "The previous script keeps running")
    check_equal(manager.states(), ["READY", "RELOADING", "READY"], "the states")
    jobs.script(place, body.format("'b'"), FAST)
    place.run("reload", "job").exits(0)
    check_equal(manager.states(), ["READY"] + ["RELOADING", "READY"] * 2, "the states")
    place.write("in/2", "x\n")
    wait_until(lambda: jobs.lines_out(place) == [b"b7x"], "the row is there")
    place.start("stop", "job")
    running.wait().exits(0).says(r"exit code 0: stopped by `tidemill stop`\n\Z")


def test_a_service_goes_on_through_a_repair(place):
    body = "lines:map(function(line) return '{}' .. line end):to_files('out', {{format = 'text'}})"
    jobs.script(place, body.format("a"), FAST)
    place.write("in/1", "x\n")
    manager = Manager(place, WATCHDOG_S)
    manager.start("run", "job.lua")
    wait_until(lambda: jobs.lines_out(place) == [b"ax"], "the row is there")
    jobs.script(place, body.format("b"), FAST)
    place.run("reload", "--since", "batch:1", "--yes", "job").exits(0)
    manager.wait_for_pets(12)
    check("STOPPING" not in manager.states() and manager.states()[-1] == "READY",
          "the states: {}", manager.states())


def test_programs_of_a_service_cannot_speak_for_it(place):
    place.write("job.lua", "local job = require('tidemill').job('job', {allow = {'os'}})\n"
                           "job:program{'env'}:to_stdout()\nreturn job\n")
    manager = Manager(place, 60)
    out = manager.start("run", "--once", "job.lua").wait().exits(0).out.decode()
    check("TMPDIR=" in out, "no environment: {}", out)
    check_equal(re.findall("NOTIFY_SOCKET|WATCHDOG|TIDEMILL_SERVICE=", out), [], "variables")


@pytest.mark.quick
def test_a_service_runs_if_nobody_hears_it(place):
    jobs.script(place, COPY)
    place.write("in/a", "tide\n")
    for name, text in ((str(place / "none"), "cannot tell systemd"), ("none", "is ignored")):
        result = jobs.run_once(place, env={"NOTIFY_SOCKET": name}).exits(0)
        check_equal(result.err.count(text), 1, "warnings")


def test_a_service_gets_more_time_while_its_start_computes(place):
    jobs.script(place, "while not io.open('go') do end\n" + COPY, "allow = {'io'}")
    place.write("in/a", "")
    manager = Manager(place, WATCHDOG_S)
    manager.start("run", "--allow", "io", "job.lua")
    wait_until(lambda: any("EXTEND_TIMEOUT_USEC=" in line for line in manager.read()), "it asks")
    check_equal(manager.states(), [], "the states")


@pytest.mark.parametrize("script", ("job.lua", "."))
def test_a_service_gets_more_time_while_its_last_batch_gets_on(place, script):
    jobs.script(place, "lines:map(function(line) os.execute('touch began; sleep 0.1') end)"
                       ":to_files('out')", FAST + ", allow = {'os'}")
    place.write("in/a", "x\n" * 36000)
    manager = Manager(place, 4)
    running = manager.start("run", "--allow", "os", script)
    wait_until(lambda: (place / "began").exists(), "the batch has begun")
    running.signal(signal.SIGTERM)
    manager.wait_for_states("READY", "STOPPING")
    stop = manager.read().index("STOPPING=1")
    wait_until(lambda: sum("EXTEND_TIMEOUT" in line for line in manager.read()[stop:]) >= 3,
               "it asks again and again")
    running.signal(signal.SIGTERM).wait().exits(1).says("a second signal has ended it")


# --- the log --------------------------------------------------------------------------------------

def test_the_log_of_a_job_that_is_no_service_has_no_first_and_last_line(place):
    jobs.script(place, COPY)
    place.write("in/a", "tide\n")
    check_equal(jobs.run_once(place, env={"JOURNAL_STREAM": "1:1"}).exits(0).err, "", "the log")
    result = jobs.run_once(place, "job.lua", "--log-format", "json", env={"TIDEMILL_SERVICE": "1"})
    lines = [json.loads(line)["message"] for line in result.exits(0).err.splitlines()]
    check("starts job.lua" in lines[0] and "input has ended" in lines[-1], "the log: {}", lines)


@pytest.mark.gate
def test_lines_of_a_service_have_their_priority_in_the_journal(place):
    jobs.script(place, "print('<0>data')\nerror('one\\ntwo')")
    with open(place / "journal", "wb") as journal:
        jobs.run_once(place, stderr=journal, env=journal_of(journal)).exits(2)
    text = (place / "journal").read_text()
    check(re.fullmatch(r"<6>tidemill: version .*\n<6>tidemill: <0>data\n<3>tidemill: .*one\n"
                       r"<3>two\n(<3>.*\n)+", text), "the journal: {}", text)


# --- the watchdog ---------------------------------------------------------------------------------

def check_hangs(manager, running, what):
    """It has said so, and is silent from then on."""
    manager.wait_for_status(f"hangs: {what} has made no progress")
    running.wait_for_text(f"warning: batch \\d+ hangs: {what} has made no progress for \\d+ s; "
                          "unless it recovers, the watchdog ends the job")
    pets = manager.read().count("WATCHDOG=1")
    status = manager.status()
    wait_until(lambda: manager.status() != status, "a second has passed")
    return manager.read().count("WATCHDOG=1") == pets


def wait_for_silence(manager, running, what):
    """On a busy machine something else may seem to hang first, for a moment."""
    wait_until(lambda: check_hangs(manager, running, what), "it stops petting")


def test_the_watchdog_of_a_service_fails_while_a_worker_hangs(place):
    os.mkfifo(place / "fifo")
    jobs.script(place, "lines:map(function(line) return io.open('fifo'):read() end)"
                       ":to_files('out', {format = 'text'})", FAST + ", allow = {'io'}")
    (place / "in").mkdir()
    manager = Manager(place, WATCHDOG_S)
    running = manager.start("run", "--allow", "io", "--http", 0, "job.lua")
    port = http_port(running)
    manager.wait_for_states("READY")
    place.write("in/a", "tide\n")
    wait_for_silence(manager, running, "a worker")
    answer = health(place, "--timeout", "60")
    check(answer["state"] == "hangs" and "a worker" in answer["reason"], "health: {}", answer)
    code, text = get_health(port)
    check(code == 503 and "a worker has made no progress" in text, "/health: {} {}", code, text)
    (place / "fifo").write_text("mill\n")
    manager.wait_for_pets(4)
    wait_until(lambda: health(place)["healthy"], "it is healthy")
    wait_until(lambda: get_health(port) == (200, "ok\n"), "/health says so")
    running.signal(signal.SIGTERM).wait().exits(0).says("does not hang any more")
    check_equal(jobs.lines_out(place), [b"mill"], "the rows")


def test_the_watchdog_of_a_service_fails_when_a_commit_hangs(place):
    jobs.script(place, COPY, FAST)
    place.write("in/a", "tide\n")
    manager = Manager(place, WATCHDOG_S)
    running = manager.start("run", "job.lua", program=DEBUG,
                            env={"TIDEMILL_FAILPOINT": "commit_before_write:hang@1"})
    wait_for_silence(manager, running, "the commit")


def test_the_watchdog_of_a_service_fails_when_its_loop_hangs(place):
    jobs.script(place, COPY, FAST)
    place.write("in/a", "tide\n")
    manager = Manager(place, WATCHDOG_S)
    running = manager.start("run", "job.lua", program=DEBUG,
                            env={"TIDEMILL_FAILPOINT": "handover_after_open:hang@1"})
    manager.wait_for_states("READY")
    place.start("reload", "job")
    wait_for_silence(manager, running, "the event loop")
    wait_until(lambda: health(place, "--timeout", "0.2")["state"] == "silent",
               "it is silent")


def test_the_watchdog_of_a_service_fails_when_it_hangs_after_a_failure(place):
    """Closing the Lua state of the output waits for the program."""
    os.mkfifo(place / "fifo")
    jobs.script(place, "local kept = {}\nlines:for_each_batch(function() kept[1] = kept[1] or "
                       "io.popen('touch began; timeout 240 cat fifo') end)\n"
                       "lines:filter(function(line) return assert(line == 'tide', 'no tide') end)"
                       ":to_files('out')",
                FAST + ", allow = {'io'}, on_error = 'fail'")
    place.write("in/a", "tide\n")
    manager = Manager(place, WATCHDOG_S)
    running = manager.start("run", "--allow", "io", "job.lua")
    wait_until(lambda: (place / "began").exists(), "the output is called")
    place.write("in/b", "mill\n")
    wait_for_silence(manager, running, "the event loop")
    running.wait_for_text("the job had failed before: .*no tide")
    (place / "fifo").write_text("")
    running.wait().exits(1)


def idle(place):
    jobs.script(place, COPY, FAST)


def long_interval(place):
    jobs.script(place, COPY, "batch = '1h'")


def paused(place):
    jobs.script(place, COPY, FAST)
    return {"then": ("pause", "job"), "status": "paused: it is paused"}


def slow_backlog(place):
    """One task of an hour, which uses no processor."""
    jobs.script(place, "lines:map(function(line) os.execute('sleep 0.1') return line end)"
                       ":to_files('out')", FAST + ", allow = {'os'}")
    place.write("in/b", "x\n" * 36000)
    return {"options": ("--allow", "os")}


def full_disk(place):
    jobs.script(place, COPY, FAST)
    return {"failpoint": "commit_before_write:enospc@1+", "status": "the disk is full"}


def server_down(place):
    closed = socket.socket()  # it does not listen, but keeps other tests off the port
    closed.bind(("127.0.0.1", 0))
    url = "http://%s:%d/{key}" % closed.getsockname()
    jobs.script(place, "lines:map(function(line) return {id = line} end)"
                       f":lookup('id', {{url = '{url}'}}):to_files('out')", FAST)
    return {"status": "trouble", "keeps": closed}


@pytest.mark.parametrize("prepare", (idle, long_interval, paused, slow_backlog, full_disk, server_down))
def test_the_watchdog_of_a_service_is_petted_in_spite_of(place, prepare):
    place.write("in/a", "tide\n")
    case = prepare(place) or {}
    manager = Manager(place, WATCHDOG_S)
    manager.start("run", *case.get("options", ()), "job.lua", program=DEBUG,
                  env={"TIDEMILL_FAILPOINT": case.get("failpoint", "")})
    manager.wait_for_states("READY")
    if "then" in case:
        place.start(*case["then"]).wait().exits(0)
    manager.wait_for_status(case.get("status", "batch"))
    manager.wait_for_pets(12)


def test_a_job_of_a_folder_service_that_hangs_is_started_again(place):
    jobs.script(place, COPY, FAST, path="jobs/job.lua")
    place.write("jobs/bad.lua", "nonsense(")
    place.write("in/a", "tide\n")
    manager = Manager(place, 1)
    running = manager.start("run", "jobs", program=DEBUG,
                            env={"TIDEMILL_FAILPOINT": "commit_before_write:hang@1"})
    manager.wait_for_states("READY")
    manager.wait_for_status("1 running, 1 failed")
    wait_until(lambda: re.search(
        r"job.lua: batch \d+ hangs: .*; the watchdog ends the job.*\n(.*\n)*"
        r"tidemill: warning: job.lua has failed; it restarts", running.err()), "it is restarted")
    manager.wait_for_pets(4)
    (place / "jobs/job.lua").unlink()
    running.signal(signal.SIGTERM).wait().exits(0, 1)
    check_equal(manager.states(), ["READY", "STOPPING"], "the states")


def test_health_says_whether_a_service_runs(place):
    jobs.script(place, COPY, FAST)
    place.write("in/a", "tide\n")
    check_equal(health(place)["state"], "stopped", "before the first start")
    running = place.start("run", "job.lua", program=DEBUG,
                          env={"TIDEMILL_FAILPOINT": "store_after_create:hang@1"})
    wait_until(lambda: health(place)["state"] == "starting", "it starts")
    running.kill()
    running = place.start("run", "job.lua")
    wait_until(lambda: health(place) == {"healthy": True, "state": "healthy"}, "it is healthy")
    check_equal(place.run("health", "--timeout", "1m", "job").exits(0).out, b"healthy\n", "text")
    place.run("health", "--timeout", "0", "job").exits(2).says("--timeout must be above 0")
    running.kill()
    check(b"not healthy: no job runs" in place.run("health", "job").exits(1).out, "after a kill")
