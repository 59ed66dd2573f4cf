"""--clock manual and `tidemill advance`: batches run when they are asked for, and only then."""
import concurrent.futures
import datetime
import json
import re
import signal
import socket
import subprocess
import threading
import time
import urllib.request

import pytest

import control
import jobs
import oracle
import stepping
from harness import DEBUG, WAIT_S, check, check_equal, wait_until
from manager import Manager
from web_server import serve

COPY = 'lines:to_files("out", {format = "text"})'
TOTALS = ('lines:map_to_pair(function(l) return l, 1 end):running():sum():named("total")'
          ':to_files("out")')


def script(place, body, options="", source='text_file_stream("in")', batch="1s"):
    (place / "in").mkdir(exist_ok=True)
    place.write("job.lua", f'local mill = require "tidemill"\n'
                           f'local job = mill.job("job", {{batch = "{batch}", {options}}})\n'
                           f'local lines = job:{source}\n{body}\nreturn job\n')


def start(place, *given, test_env=None, **more):
    """@param test_env: variables that only the debug build reads"""
    script(place, *given, **more)
    options = {"program": DEBUG, "env": test_env} if test_env else {}
    return stepping.start(place, "job.lua", **options)


def batches(place):
    """The lines of each part of `out`."""
    return [path.read_text().split() for _, path in oracle.parts_of(place / "out")]


def rows(place):
    return [json.loads(line) for line in jobs.lines_out(place)]


class Gate:
    """A web server's function that answers only when it is open."""

    def __init__(self):
        self.reached, self.open = threading.Event(), threading.Event()

    def __call__(self, request):
        self.reached.set()
        self.open.wait(WAIT_S)
        request.answer(204)


def ms_of(text):
    return round(datetime.datetime.fromisoformat(text).timestamp() * 1000)


def in_background(function, *arguments):
    return concurrent.futures.ThreadPoolExecutor(1).submit(function, *arguments)


# --- batches --------------------------------------------------------------------------------------

def test_an_advance_runs_the_batches_that_are_due(place):
    job = start(place, 'lines:count():map(function(n) return {os.time(), n} end):to_files("out")')
    begin = job.now_ms()
    place.write("in/a", "x\ny\n")
    for ms, at, count in [(0, 0, 0), (999, 999, 0), (1, 1000, 1), (3500, 4500, 3), (500, 5000, 1)]:
        answer = job.advance(ms=ms)
        check_equal((answer["time"] - begin, answer["batches"]), (at, count), f"after {ms} ms")
    job.advance(ms=300)
    check_equal(job.advance(2)["time"] - begin, 7000, "the clock after two more batches")
    check_equal(rows(place), [[begin // 1000 + n, 2 * (n == 1)] for n in range(1, 8)], "the rows")
    job.stop()
    check_equal(len(rows(place)), 7, "the rows after the stop")


def test_an_advance_sees_the_files_that_were_written_before(place):
    job = start(place, COPY)
    for n in range(1500):  # a large folder is otherwise listed only after an event
        place.write(f"in/empty{n}", "")
    for n in range(20):
        job.feed(f"in/{n % 3}", f"a{n}\nb{n}\n")
    check_equal(batches(place), [[f"a{n}", f"b{n}"] for n in range(20)], "the batches")


def test_an_advance_leaves_a_backlog_to_the_next_batches(place):
    job = start(place, COPY, "batch_bytes = '4KiB'")
    lines = [str(n) * 2047 for n in range(7)]
    answer = job.feed("in/a", "\n".join(lines[:5]) + "\n")
    check_equal(answer["unread"], 3 * 2048, "the bytes that are left")
    job.feed("in/b", "\n".join(lines[5:]) + "\n")
    job.drain()
    check_equal(batches(place), [lines[n:n + 2] for n in (0, 2, 4, 6)], "the batches")


def test_an_advance_waits_for_lines_of_a_socket(place):
    job = start(place, COPY, source="listen('tcp://127.0.0.1:0')")
    job.wait_for_text(r"listening on \S+\n")
    port = int(re.search(r"listening on \S+:(\d+)", job.err())[1])
    with socket.create_connection(("127.0.0.1", port)) as peer:
        job.feed(peer, "a\nb\nhal")
        job.feed(peer, "f\n")
        with control.Client(job.data) as client:  # the request comes before its lines
            client.socket.sendall(control.frame({"verb": "advance", "lines": 2}))
            client.receive()
            peer.sendall(b"c\n")
            wait_until(lambda: b"c\n" in oracle.received_lines(job.data), "the line has come")
            check_equal(job.ask("status")["records"], 3, "the records before the second line")
            peer.sendall(b"d\n")
            check_equal(client.receive()["answer"]["records"], 2, "the records of the advance")
    check_equal(batches(place), [["a", "b"], ["half"], ["c", "d"]], "the batches")


@pytest.mark.gate
def test_an_advance_does_not_count_lines_that_a_batch_has_seen(place):
    script(place, COPY, source="stdin{max_records_per_batch = 1}")
    job = stepping.start(place, "job.lua", stdin=subprocess.PIPE)
    job.feed(job.process.stdin, "a\nb\nc\n")
    with control.Client(job.data) as client:
        client.socket.sendall(control.frame({"verb": "advance", "lines": 2, "ms": 0}))
        client.receive()
        check("under way" in job.try_advance(0).get("error", ""), "it has not waited")
        job.process.stdin.write(b"d\ne\n")
        job.process.stdin.flush()
        check_equal(client.receive()["answer"]["unread"], 8, "the bytes that are unread")


@pytest.mark.gate
def test_an_advance_does_not_wait_for_lines_that_have_no_room(place):
    script(place, COPY, source="stdin()")
    lines = b"".join(b"%09d\n" % n for n in range(100_000))
    with open(place.write("lines", lines)) as given:
        job = stepping.start(place, "job.lua", program=DEBUG, stdin=given,
                             env={"TIDEMILL_TEST_RECEIVED_BYTES": "600000",
                                  "TIDEMILL_TEST_LOG_FILE_BYTES": "100000"})
    place.run("advance", "job", "--lines", 100_000).exits(0).says("no room for so many lines")
    while not job.advance(lines=100_000)["ended"]:
        pass
    check(oracle.part_bytes(place / "out") == lines, "the lines are not what was sent")


def test_an_advance_takes_what_a_webhook_has_accepted(place):
    job = start(place, COPY, source="listen('http://127.0.0.1:0/in', {format = 'text'})")
    job.wait_for_text(r"listening on \S+\n")
    port = int(re.search(r"listening on \S+:(\d+)", job.err())[1])
    for body in (b"a\nb\n", b"c\n"):
        urllib.request.urlopen(f"http://127.0.0.1:{port}/in", body).close()
        job.advance()
    check_equal(batches(place), [["a", "b"], ["c"]], "the batches")


@pytest.mark.gate
def test_an_advance_past_the_end_of_standard_input_ends_the_job(place):
    script(place, COPY, source="stdin()")
    job = stepping.start(place, "job.lua", stdin=subprocess.PIPE)
    job.feed(job.process.stdin, "a\nb\nlast")
    job.end_input().exits(0)
    check_equal(batches(place), [["a", "b"], ["last"]], "the batches")


# --- where the clock starts -----------------------------------------------------------------------

def test_a_manual_clock_starts_at_the_minute_of_the_machine(place):
    script(place, COPY)
    before = time.time() // 60 * 60_000
    begin = stepping.start(place, "job.lua", at=None).now_ms()
    check(begin % 60_000 == 0 and before <= begin <= time.time() * 1000, "it begins at {}", begin)


@pytest.mark.parametrize("at", [
    "2001-02-03T04:57:30+02:00", "1970-01-01T00:57:30+00:00", "2999-12-31T23:57:30+00:00"])
def test_a_manual_clock_starts_where_it_is_told(place, at):
    """150 s before a window ends, in the third batch."""
    script(place, 'local loaded = os.time()\nlines:window("5m", "5m"):count()'
                  ':map(function(n) return {loaded, mill.now(), n} end):to_files("out")', batch="1m")
    job = stepping.start(place, "job.lua", at=at)
    check_equal(job.now_ms(), ms_of(at), "the clock")
    job.feed("in/a", "a\nb\n", 2)
    check_equal(rows(place), [], "the rows after two batches")
    job.advance()
    check_equal(rows(place), [[ms_of(at) // 1000, ms_of(at) + 150_000, 2]], "the rows")


@pytest.mark.gate
def test_a_manual_clock_can_start_at_zero(place):
    script(place, 'lines:map(function(l) return {mill.now(), l} end):to_files("out")')
    job = stepping.start(place, "job.lua", at="1970-01-01", env={"TZ": "Asia/Tokyo"})
    check_equal(job.advance(0)["time"], 0, "the clock")
    job.feed("in/a", "a\n")
    check_equal(rows(place), [[1000, "a"]], "the rows")


def test_the_start_of_a_manual_clock_takes_a_job_ahead_but_not_back(place):
    script(place, """lines:map_to_pair(function(l) return l, 1 end)
        :map_with_state(function(key, _, state)
           if state.timing_out then return {key, mill.now()} end
           state:update(1)
        end, {timeout = "1h"}):to_files("out")""")
    first, later = "2026-01-01T00:00:00+00:00", "2026-01-02T00:00:00+00:00"
    job = stepping.start(place, "job.lua", at=first)
    job.feed("in/a", "ann\n", 5)
    job.stop().says_not("goes on from")
    job = stepping.start(place, "job.lua", at=first)
    check_equal(job.now_ms(), ms_of(first) + 5000, "the clock after the same command")
    job.stop().says("last batch is after --clock-start, so the clock goes on from.*--fresh")
    job = stepping.start(place, "job.lua", at=later)
    check_equal(job.advance()["batches"], 1, "the batches after a day")
    check_equal(rows(place), [["ann", ms_of(later) + 1000]], "the rows")
    job.stop().says_not("goes on from")
    job = stepping.start(place, "job.lua", "--fresh", at=first)
    check_equal(job.now_ms(), ms_of(first), "the clock after --fresh")


@pytest.mark.gate
def test_a_wrong_start_of_the_clock_is_refused(place):
    script(place, COPY)
    for words in ([], ["--clock", "virtual"]):
        jobs.run_once(place, "job.lua", "--clock-start", stepping.START, *words).exits(2).says(
            "--clock-start needs --clock manual")
    place.run("run", "--clock-start", stepping.START, ".").exits(2).says("--clock-start")
    for at in ("", "noon", "14:30", "5", "2026-02-30T00:00:00Z", "1969-12-31T23:59:59Z"):
        place.run("run", "--clock", "manual", "--clock-start", at, "job.lua").exits(2).says(
            f"takes a time from 1970 on, such as 2026-01-01T00:00:00Z, not '{at}'")
    for shell in ("bash", "zsh", "fish"):
        check(b"clock-start" in place.run("completion", shell).exits(0).out, shell)


# --- what follows the clock -----------------------------------------------------------------------

def test_a_manual_clock_moves_timeouts(place):
    job = start(place, """lines:map_to_pair(function(l) return l, 1 end)
        :map_with_state(function(key, _, state)
           if state.timing_out then return key end
           state:update(1)
        end, {timeout = "10m"}):to_files("out")""", batch="1m")
    job.feed("in/a", "ann\n")
    job.advance(9)
    check_equal(rows(place), [], "the rows after 9 minutes")
    job.advance(2)
    check_equal(rows(place), ["ann"], "the rows after 11 minutes")


def test_a_manual_clock_moves_idle_event_time(place):
    job = start(place, """lines:event_time(tonumber, {max_delay = "0s", idle = "1m"})
        :key_by(function() return "k" end):tumbling("10s"):count():to_files("out")""", batch="10s")
    job.feed("in/a", f"{job.now_ms() + 5000}\n")
    job.advance(ms=50_000)
    check_equal(rows(place), [], "the rows before the source is idle")
    job.advance(ms=30_000)
    check_equal([row[1] for row in rows(place)], [1], "the rows after that")


def test_a_manual_clock_moves_a_rate_and_rolls_files(place):
    job = start(place, 'lines:map("value"):to_files("out", {roll = "3s"})',
                source="rate_stream{rows_per_second = 2}")
    job.advance(4)  # the first is empty, and the second opens a file
    check_equal(batches(place), [], "the parts after 2 s of a file")
    job.advance()
    check_equal(rows(place), list(range(8)), "the rows after 3 s")
    job.advance()
    job.stop()
    check_equal(rows(place), list(range(10)), "the rows after a stop")


def test_a_manual_clock_times_the_wait_for_a_last_line(place):
    job = start(place, COPY)
    job.advance(ms=120_000)  # by this clock, each new file is old
    job.feed("in/a", "a\nhal")
    job.feed("in/a", "f\nlast")
    check_equal(batches(place), [["a"], ["half"]], "the batches while the file grows")
    job.advance()
    check_equal(batches(place)[2:], [["last"]], "the batch after it has stood still")


@pytest.mark.quick
def test_a_manual_clock_times_the_wait_for_a_received_record_of_several_lines(place):
    script(place, 'lines:to_files("out")', batch="1m",
           source="stdin{record_begins = '^[a-z]', record_wait = '2m'}")
    job = stepping.start(place, "job.lua", stdin=subprocess.PIPE)
    job.feed(job.process.stdin, "a\n b\n", 2)
    check_equal(rows(place), [], "the rows after a minute")
    job.advance()
    check_equal(rows(place), ["a\n b"], "the rows after two")


def test_a_manual_clock_goes_on_after_a_restart(place):
    script(place, COPY, batch="1h")
    job = stepping.start(place, "job.lua", at=None)
    job.feed("in/a", "a\n")
    before = job.advance(5)["time"]
    job.kill()
    job = stepping.start(place, "job.lua", at=None)
    check_equal(job.now_ms(), before, "the clock after a kill")
    job.feed("in/a", "b\n")
    job.stop()
    place.append("in/a", "c\n")
    jobs.run_once(place, "job.lua", "--clock", "virtual").exits(0)
    job = stepping.start(place, "job.lua", at=None)
    check_equal(job.now_ms(), before + 2 * 3600_000, "the clock after a virtual batch")
    job.stop()
    place.append("in/a", "d\n")
    jobs.run_once(place).exits(0).says("the machine's clock has jumped .* back")
    job = stepping.start(place, "job.lua", at=None)
    job.feed("in/a", "e\n")
    check_equal(batches(place), [[line] for line in "abcde"], "the batches")


# --- outputs, and ends ----------------------------------------------------------------------------

def test_an_advance_answers_when_rows_are_published(place):
    gate = Gate()
    with serve(gate) as server:
        job = start(place, f'{COPY}\nlines:to_http{{url = "{server.url}"}}')
        first = in_background(job.feed, "in/a", "a\n", 2)
        check(gate.reached.wait(WAIT_S), "no request came")
        place.run("advance", "job").exits(3).says("another advance of this job is under way")
        check_equal((first.done(), job.ask("status")["epoch"]), (False, 1), "while the server waits")
        gate.open.set()
        check_equal(first.result()["batches"], 2, "the batches")


@pytest.mark.gate
def test_an_advance_names_an_output_that_fails(place):
    """Real time alone must end the back-off too."""
    status = [503]
    with serve(lambda request: request.answer(status[0])) as server:
        job = start(place, f'{COPY}\nlines:to_http{{url = "{server.url}"}}')
        place.write("in/a", "a\n")
        place.run("advance", "job", "3s").exits(1).says("3 batches ran", "to_http.*503", "rows wait")
        check_equal(batches(place), [["a"]], "the files")
        status[0] = 204
        wait_until(lambda: "unpublished" not in job.try_advance(0), "the rows are published")


def test_an_advance_ends_at_a_full_backlog(place):
    with serve(lambda request: request.answer(503)) as server:
        start(place, f'lines:to_http{{url = "{server.url}", backlog = "1KiB"}}')
        place.write("in/a", "".join(f"{n}\n" for n in range(5000)))
        place.run("advance", "job", "3s").exits(3).says("after batch 1: an output fails")


@pytest.mark.gate
def test_an_advance_does_not_wait_for_a_failing_output_at_the_end_of_the_input(place):
    with serve(lambda request: request.answer(503)) as server:
        script(place, f'lines:to_http{{url = "{server.url}"}}', source="stdin()")
        job = stepping.start(place, "job.lua", stdin=subprocess.PIPE)
        job.process.stdin.write(b"a\n")
        job.process.stdin.close()
        place.run("advance", "job", "--lines", "2", timeout=WAIT_S).exits(1).says("to_http.*503")


@pytest.mark.parametrize("time_left", [[], ["1999ms"]], ids=["no time left", "time left"])
def test_an_advance_waits_for_space_on_a_full_disk(place, time_left):
    script(place, COPY)
    job = stepping.start(place, "job.lua", program=DEBUG,
                         env={"TIDEMILL_FAILPOINT": "commit_before_write:enospc@1"})
    place.write("in/a", "a\n")
    place.run("advance", "job", *time_left).exits(0).says(
        "the advance waits: the disk is full", "1 batch ran")
    job.feed("in/a", "b\n")
    check_equal(batches(place), [["a"], ["b"]], "the batches")


def test_an_advance_goes_on_when_a_script_is_withdrawn(place):
    job = start(place, COPY, "on_error = 'fail'")
    job.feed("in/a", "a\n")
    script(place, COPY.replace("lines", 'lines:map(function(l) return assert(l ~= "b" and l) end)'),
           "on_error = 'fail'")
    place.run("reload", "job").exits(0)
    now = job.now_ms()
    check_equal(job.feed("in/a", "b\n", 3)["time"], now + 3000, "the clock")
    check_equal(batches(place), [["a"], ["b"]], "the batches")


def test_an_advance_tells_that_the_job_has_failed(place):
    job = start(place, 'lines:map(function() error("no good") end):to_files("out")',
                "on_error = 'fail'")
    place.write("in/a", "a\n")
    place.run("advance", "job", "5s").exits(1).says("the job has failed: .*no good")
    job.wait().exits(1)


@pytest.mark.gate("a_pause")
@pytest.mark.parametrize("how", ["a stop", "a signal to the command", "a pause"])
def test_a_long_advance_keeps_its_time_when_it_is_ended_by(place, how):
    """Its batches are empty, so they are not stored."""
    job = start(place, COPY, batch="1ms")
    begin = job.advance()["time"]
    command = place.start("advance", "job", "1000d")
    wait_until(lambda: job.now_ms() > begin + 10, "batches run")
    reached = job.now_ms()
    if how == "a stop":
        job.stop()
        command.wait().exits(1).says("ended early.*the job was stopped")
    elif how == "a pause":
        job.ask("pause")
        command.wait().exits(3).says("ended early.*the job is paused")
    else:
        command.signal(signal.SIGTERM).wait(may_die=True)
    if how != "a stop":
        reached = job.advance(0)["time"]
        check_equal(job.advance(0)["time"], reached, "the clock, which stands")
        job.kill()
    job = stepping.start(place, "job.lua")
    stands = job.now_ms()
    check(stands >= reached, "the clock has gone back by {} ms", reached - stands)
    check_equal(job.feed("in/a", "a\n")["time"], stands + 1, "the clock after one more batch")


@pytest.mark.gate
def test_an_advance_says_that_it_waits_for_a_lookup(place):
    status = [503]
    with serve(lambda request: request.answer(status[0], "{}")) as server:
        start(place, "lines:map(function(l) return {id = l} end)"
                     f':lookup("id", {{url = "{server.url}/{{key}}"}}):to_files("out")')
        place.write("in/a", "a\n")
        command = place.start("advance", "job")
        command.wait_for_text("the advance waits: a lookup's server is down")
        status[0] = 200
        command.wait().exits(0).says("1 batch ran, with 1 record")


@pytest.mark.gate
def test_an_advance_does_not_wait_for_the_retry_of_a_paused_job(place):
    job = start(place, """lines:map(function(l)
           assert(io.open("retries", "r"))
           io.open("runs", "w"):close()
           while not io.open("go") do end
           return l
        end):to_files("out")""", "max_error_ratio = 1, allow = {'io'}, deadline = '10m'")
    job.feed("in/a", "a\n")
    place.write("retries", "")
    retry = place.start("retry", "job")
    wait_until((place / "runs").exists, "the retry runs")
    job.ask("pause")
    place.write("go", "")
    place.run("advance", "job", timeout=WAIT_S).exits(3).says("tidemill resume")
    job.ask("resume")
    retry.wait().exits(0)


# --- other commands -------------------------------------------------------------------------------

@pytest.mark.gate
def test_commands_work_while_a_manual_clock_stands(place):
    job = start(place, TOTALS)
    place.run("state", "job", "total", "a", "--set", "5").exits(3).says("`tidemill advance` first")
    now = job.feed("in/a", "a\n")["time"]
    place.run("state", "job", "total", "a", "--set", "5").exits(0)
    place.run("backup", "job", "copy").exits(0)
    place.run("health", "job").exits(0)
    place.run("attach", "job", "-e", "stats()").exits(0)
    for command in ("stats", "why"):
        check(b"the clock is manual" in place.run(command, "job").exits(0).out, command)
    check("paused" not in job.ask("status"), "the job counts as paused")
    place.run("pause", "job").exits(0)
    place.run("advance", "job").exits(3).says("tidemill resume")
    place.run("resume", "job").exits(0)
    check_equal(job.now_ms(), now, "the clock")
    job.feed("in/a", "a\n")
    check_equal(rows(place), [["a", 1], ["a", 6]], "the rows")
    place.run("stop", "job").exits(0)
    job.wait().exits(0)


def test_the_watchdog_takes_a_manual_clock_for_no_hang(place):
    script(place, COPY, batch="10ms")
    manager = Manager(place, 1)
    job = stepping.Stepped(place, manager.start("run", "--clock", "manual", "job.lua"))
    manager.wait_for_states("READY")
    job.feed("in/a", "a\n")
    manager.wait_for_pets(12)
    job.stop()


@pytest.mark.gate
def test_a_reload_and_a_retry_run_one_batch_of_a_manual_clock(place):
    job = start(place, 'lines:map(function(l) return l + 0 end):named("n"):to_files("out")',
                "max_error_ratio = 1")
    place.run("reload", "job").exits(3).says("`tidemill advance` first")
    now = job.feed("in/a", "1\nx\n")["time"]
    script(place, 'lines:map(function(l) return #l * 7 end):named("n"):to_files("out")')
    place.run("reload", "job").exits(0)
    check_equal(job.now_ms(), now + 1000, "the clock after a reload")
    place.append("in/a", "yy\n")
    place.run("retry", "job").exits(0)
    check_equal((job.advance(0)["time"], rows(place)), (now + 2000, [1, 7]), "after a retry")
    job.advance()
    check_equal(rows(place), [1, 7, 14], "the rows")


def test_a_reload_to_a_shorter_interval_goes_on_from_a_manual_clock(place):
    job = start(place, COPY, batch="1m")
    job.advance()
    now = job.advance(ms=50_000)["time"]
    place.run("reload", "job", "--option", "batch=1s").exits(0)
    check_equal(job.ask("status")["batch_time"], now + 1000, "the time of the reload's batch")
    check_equal(job.advance(0)["batches"], 0, "the batches that are due")


def test_the_past_of_a_manual_clock_runs_again(place):
    job = start(place, TOTALS, batch="1m")
    for _ in range(3):
        job.feed("in/a", "a\n", 5)
    place.run("history", "job", "--check").exits(0)
    script(place, TOTALS.replace("l, 1", "l, 10"), batch="1m")
    found = json.loads(place.run("diff", "job", "--since", "5m", "--json").exits(1).out)
    check_equal(found["records"], 1, "the records of the last 5 minutes")
    place.run("reload", "job", "--since", "batch:1", "--yes").exits(0)
    job.kill()
    job = stepping.start(place, "job.lua")
    place.run("undo", "job", "--check").exits(0)
    place.run("reload", "job", "--since", "batch:1", "--yes").exits(0)
    job.feed("in/a", "a\n")
    check_equal(rows(place)[-1], ["a", 40], "the row after a repair")


@pytest.mark.gate
def test_the_command_advance_says_what_it_did(place):
    job = start(place, COPY)
    job.wait_for_text("the clock is manual")
    place.write("in/a", "a\nb\n")
    place.run("advance", "job").exits(0).says("the clock is at .*; 1 batch ran, with 2 records")
    place.run("advance", "--data", job.data, "10ms").exits(0).says("no batch was due")
    answer = json.loads(place.run("advance", "job", "--batches", "3", "--json").exits(0).out)
    check_equal((answer["batches"], answer["time"]), (3, job.now_ms()), "the answer")
    for words, message in [(["soon"], "not a duration"), (["1s", "--batches", "2"], "not both"),
                           (["--batches", "1.5"], "a whole number"),
                           (["--batches", "1e12"], "the year 9999"),
                           (["--lines", "1"], "leave out --lines")]:
        place.run("advance", "job", *words).exits(2).says(message)


def test_the_command_advance_tells_of_records_that_were_left_out(place):
    job = start(place, """lines:map(function(l) return l + 0 end)
        :event_time(function(t) return t end, {max_delay = "0s", unit = "ms"})
        :key_by(function() return "k" end):tumbling("1s"):count():to_files("out")""",
                "max_error_ratio = 1")
    now = job.now_ms()
    place.write("in/a", f"{now}\nx\ny\n")
    place.run("advance", "job", "3s").exits(0).says("2 records failed; `tidemill errors` says why")
    place.append("in/a", f"z\n{now - 5000}\n")
    place.run("advance", "job").exits(0).says("1 record failed, and 1 record was late")
    place.run("advance", "job").exits(0).says_not("failed|late")
    answer = job.feed("in/a", f"z\n{now - 5000}\n{now - 6000}\n")
    check_equal((answer["records"], answer["failed"], answer["late"]), (3, 1, 2), "the answer")


@pytest.mark.gate
def test_the_command_advance_names_the_input_that_is_not_read(place):
    script(place, f'{COPY}\njob:stdin{{max_records_per_batch = 1}}:to_files("other")')
    job = stepping.start(place, "job.lua", stdin=subprocess.PIPE)
    place.write("in/a", "whole\n")
    place.write("in/b", "whole\nhal")
    place.run("advance", "job").exits(0).says("3 B of in/b are not read yet")
    answer = job.feed(job.process.stdin, "x\ny\n")
    check_equal([name.split()[0] for name in answer["unread_in"]], ["stdin"], "what is unread")
    for n in range(7):
        place.write(f"in/c{n}", "hal")
    place.run("advance", "job").exits(0).says("21 B of in/c0, in/c1, in/c2, in/c3 and more are")


def test_what_cannot_have_a_manual_clock_is_refused(place):
    script(place, COPY)
    place.run("advance", "job").exits(1, 2).says("job")
    jobs.run_once(place, "job.lua", "--clock", "manual").exits(2).says("use --clock virtual")
    place.run("run", "--clock", "manual", ".").exits(2).says("--clock")
    running = place.start("run", "job.lua")
    control.wait_for_job(jobs.data_of(place))
    place.run("advance", "job").exits(3).says("start the job with --clock manual")
    running.kill()
    script(place, COPY, "cluster = {brokers = '127.0.0.1:1'}",
           "kafka{brokers = '127.0.0.1:1', topics = 'a'}")
    place.run("run", "--clock", "manual", "job.lua").exits(2).says("does not work in a cluster")
