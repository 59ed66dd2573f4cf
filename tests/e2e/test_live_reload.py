"""`tidemill reload` while data flows: nothing is lost, nothing comes twice, states go on, and each
batch is the work of one script."""
import collections
import copy
import json
import os
import signal
import socket
import subprocess

import pytest

import control
import jobs
import oracle
import reloading
import stepping
import windows_oracle
from harness import check, check_equal, wait_until
from reloading import COUNTED, Live, PAIRS, check_totals, totals

RELOADS = 4


class Steps(reloading.Flow):
    """Lines that come only when they are asked for."""

    def run(self):
        pass

    def step(self):
        lines = self.make(700)  # each key, and more than two windows
        self.lines += lines
        self.put(b"".join(line + b"\n" for line in lines))


class Stepped(Live):
    """With a manual clock: each script runs one batch of 200 ms, whose lines wait at its reload."""

    def start(self):
        self.flow = Steps(self.feed.write, 0)
        self.running = stepping.start(self.place, "--option", "batch=200ms", "job.lua")
        self.flow.step()
        self.running.advance()

    def reload(self):
        self.flow.step()
        super().reload()
        self.running.advance(ms=0)  # all outputs have the batch


def reloaded(place, body="", options="", feed=reloading.Files, kind=Live):
    """A job that got new scripts while lines came, and was stopped."""
    with kind(place, body, options, feed) as job:
        for _ in range(RELOADS):
            job.reload()
        job.stop()
    return job


# --- sources --------------------------------------------------------------------------------------

FEEDS = {
    "files that grow": reloading.Files,
    "a log that is rotated": reloading.Log,
    "a client of listen that stays": reloading.Client,
    "a server": reloading.Server,
    "standard input": reloading.Pipe,
    "a program": reloading.Program,
}


@pytest.mark.parametrize("source", FEEDS)
def test_each_line_comes_once_while_scripts_take_over(place, source):
    job = reloaded(place, options=FEEDS[source].options, feed=FEEDS[source])
    batches = job.check()
    if source != "files that grow" and source != "a log that is rotated":
        came = [line for _, lines in batches.values() for line in lines]
        check(came == job.flow.lines, "the order of lines differs")
    check_equal(jobs.letters_of(place), [], "dead letters")


def test_a_job_whose_input_has_ended_listens(place):
    """The source has the same name: only what it reads is another."""
    script = """local mill = require "tidemill"
    local job = mill.job("job", {batch = "20ms"})
    job:SOURCE:named("lines"):to_files("out")
    MORE
    return job"""
    (place / "in").mkdir()
    place.write("job.lua", script.replace("SOURCE", "stdin()")
                .replace("MORE", "job:text_file_stream('in'):to_files('more')"))
    running = place.start("run", "job.lua", stdin=subprocess.DEVNULL)
    control.wait_for_job(jobs.data_of(place))
    place.write("job.lua", script.replace("SOURCE", "listen('unix://in.sock')")
                .replace("MORE", ""))
    place.run("reload", "job").exits(0)
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(os.path.relpath(place / "in.sock"))
        client.sendall(b"tide\n")
        wait_until(lambda: oracle.part_rows(place / "out") == [b"tide"], "the client's line")
    running.signal(signal.SIGTERM).wait().exits(0)


# --- states ---------------------------------------------------------------------------------------
# A state's rows say which script made them, and an independent computation over what each batch had
# says what the rest must be.

UPDATED = PAIRS + """:update_state_by_key(function(values, s)
   s = s or {n = 0, sum = 0}
   for _, value in ipairs(values) do s.n, s.sum = s.n + 1, s.sum + value end
   return s
end, {emit = "changed"}):map(function(key, s) return {NUMBER, key, s.n, s.sum} end):to_files("out")"""


@pytest.mark.parametrize("operator", ["map_with_state", "update_state_by_key"])
def test_a_state_of_keys_goes_on(place, operator):
    is_each = operator == "map_with_state"
    job = reloaded(place, COUNTED if is_each else UPDATED)
    check_totals(place, job.check(), is_each)


def test_a_key_times_out_once_while_scripts_take_over(place):
    body = PAIRS + """:map_with_state(function(key, _, state)
       if state.timing_out then return key end
       state:update(1)
    end, {timeout = "700ms"}):to_files("out", {format = "text"})"""
    place.write("in/0.txt", "gone 0 0\n")
    with Stepped(place, body) as job:
        for came in (b"", b"", b"", b"gone\n", b"gone\n"):
            job.reload()
            check_equal(oracle.part_bytes(place / "out"), came, f"keys by script {job.runs}")
        job.flow.lines.append(b"gone 0 0")
        job.stop()
    job.check()
    check_equal(oracle.part_bytes(place / "out"), b"gone\n", "keys that timed out")


TIMED = PAIRS.replace("lines:", """lines:event_time(function(line)
   return tonumber(line:match("^%S+ (%d+)"))
end):""") + """:WINDOW:map_values(function(value)
   return {NUMBER, value}
end):to_files("out")"""

WINDOWS = {
    "tumbling sum": ("tumbling('300ms'):sum()", windows_oracle.Aligned(300, 300)),
    "tumbling top": ("tumbling('300ms'):top(3)", windows_oracle.Aligned(300, 300)),
    "sliding distinct": ("sliding('200ms', '100ms'):distinct()", windows_oracle.Aligned(200, 100)),
    "session count": ("session('40ms'):count()", windows_oracle.Sessions(40)),
    "session list": ("session('40ms'):list()", windows_oracle.Sessions(40)),
}


def check_open_windows(place, name, kind):
    """@return the job, and the numbers of the scripts that have closed windows"""
    text, windows = copy.deepcopy(WINDOWS[name])  # two tests at a time would fill the same ones
    job = reloaded(place, TIMED.replace("WINDOW", text), feed=reloading.File, kind=kind)
    job.check()
    jobs.run_once(place).exits(0)  # closes those that are open
    rows = oracle.part_rows(place / "out")
    numbers = [value[0] for _, value, _ in rows]
    check_equal(numbers, sorted(numbers), "scripts, in order")
    wanted, late = windows_oracle.run([[line + b"\n" for line in job.flow.lines]], windows,
                                      name.split()[1], 0, 4096)
    check_equal(late, [], "late lines")
    oracle.check_same_counts(collections.Counter(repr([key, value[1], at]) for key, value, at in rows),
                             collections.Counter(map(repr, wanted)), "windows")
    return job, set(numbers)


@pytest.mark.parametrize("name", WINDOWS)
def test_open_windows_go_on(place, name):
    job, numbers = check_open_windows(place, name, Stepped)
    check_equal(numbers, set(range(1, job.saved + 1)), "scripts")


@pytest.mark.parametrize("name", WINDOWS)
def test_open_windows_go_on_while_lines_flow(place, name):
    """On the machine's clock, where workers fill batches ahead. A script may close no window."""
    check_open_windows(place, name, Live)


QUIET = reloading.WINDOW.replace("(%d+)')) end)", "(%d+)')) end, {idle = '1s'})")


@pytest.mark.gate
def test_a_file_gets_idle_while_scripts_take_over(place):
    """It holds no window up, although no script runs for as long as that takes."""
    (place / "in").mkdir()
    place.write("in/old", "k0 0 0\n")
    with Stepped(place, QUIET, feed=reloading.File) as job:
        for _ in range(4):
            job.reload()
        check_equal(oracle.part_rows(place / "windows"), [], "windows after 800 ms")
        for _ in range(2):
            job.reload()
        check(oracle.part_rows(place / "windows"), "no window has closed after 1200 ms")
        job.stop()


# --- outputs --------------------------------------------------------------------------------------

def rolled(place, _):
    return oracle.part_bytes(place / "out").splitlines()


def printed(_, end):
    return end.out.splitlines()


def handed_over(place, _):
    return (place / "batches").read_bytes().splitlines()


ROWS = 'lines:map(function(line) return "NUMBER " .. line end)'
OUTPUTS = {
    "to_files with roll by size": (ROWS + ":to_files('out', {format = 'text', roll = '20KiB'})",
                                   rolled),
    "to_files with roll by time": (ROWS + ":to_files('out', {format = 'text', roll = '100ms'})",
                                   rolled),
    "to_stdout": (ROWS + ":to_stdout({format = 'text'})", printed),
    "for_each_batch": (ROWS + """:for_each_batch(function(rows)
        local file = io.open("batches", "a")
        for row in rows:each() do file:write(row, "\\n") end
        file:close()
    end)""", handed_over),
}


@pytest.mark.parametrize("name", OUTPUTS)
def test_an_output_has_each_row_once(place, name):
    body, read = OUTPUTS[name]
    with Live(place, body, "allow = {'io'}") as job:
        for _ in range(RELOADS):
            job.reload()
        end = job.stop()
    job.check()
    came, wanted = read(place, end), [row for rows in job.copy.read().values() for row in rows]
    reloading.check_lines(came, wanted)
    check(came == wanted, "the order of rows differs")
    oracle.check_nothing_temporary(jobs.data_of(place), place / "copy",
                                   *([place / "out"] if read == rolled else []))


SLOW = """lines:for_each_batch(function()
   local file = io.open("calls", "a")
   file:write("NUMBER\\n")
   file:close()
   while NUMBER == 1 and not io.open("go") do end
   local begun = os.clock()
   while NUMBER == 1 and os.clock() - begun < 0.2 do end
end)"""


def test_a_function_that_was_too_slow_gets_no_more_batches(place):
    """Those that wait go to the next script's."""
    with Live(place, SLOW, 'allow = {"io", "os"}, deadline = "200s"', words=jobs.DEBUG_LOG) as job:
        job.running.wait_for_text("16 batches are not published yet")
        job.save()
        asked = place.start("reload", "job")
        job.running.wait_for_text(jobs.SCRIPT_WAITS)
        place.write("go", "")
        job.takes_over(asked.wait())
        job.stop()
    calls = (place / "calls").read_text().split()
    check(calls.count("1") < 8, "it was called {} times", calls.count("1"))
    job.check()


def test_dead_letters_are_kept_once(place):
    body = """lines:filter(function(line)
       if line:find("77$") then error("seven for NUMBER") end
       return false
    end):to_files("out")"""
    batches = reloaded(place, body, "max_error_ratio = 1").check()
    wanted = [(number, line) for number, lines in batches.values() for line in lines
              if line.endswith(b"77")]
    letters = [(int(letter["reason"].rsplit(b" ", 1)[1]), letter["record"])
               for letter in jobs.letters_of(place)]
    check_equal(len(letters), len(wanted), "dead letters")
    check(letters == wanted, "they differ: {} {}", letters[:3], wanted[:3])


# --- what the user sees ---------------------------------------------------------------------------

def test_an_output_that_moves_begins_with_the_new_script(place):
    """What the old script made is in the old folder, to its last row."""
    out = ROWS + ":to_files('FOLDER', {format = 'text', roll = '1GiB'})"
    with Live(place, out.replace("FOLDER", "one")) as job:
        job.reload(out.replace("FOLDER", "two")).says_not("warning")
        job.stop()
    batches = job.check()
    for number, folder in (1, "one"), (2, "two"):
        wanted = [b"%d %s" % (n, line) for n, lines in batches.values() for line in lines
                  if n == number]
        check(oracle.part_bytes(place / folder).splitlines() == wanted, "rows of {}", folder)


def test_an_operator_is_added_and_counts_from_then_on(place):
    with Live(place) as job:
        end = job.reload(COUNTED)
        check("map_with_state" in end.out.decode(), "the changes: {}", end.out)
        job.stop()
    batches = {epoch: batch for epoch, batch in job.check().items() if batch[0] == 2}
    wanted = [row for _, rows in totals(batches) for row in rows]
    check_equal(sorted(oracle.part_rows(place / "out")), sorted(wanted), "rows")


def test_check_changes_nothing(place):
    with Live(place) as job:
        job.save(COUNTED)
        end = job.ask("--check").exits(0)
        check("map_with_state" in end.out.decode(), "the changes: {}", end.out)
        job.goes_on()
        job.stop()
    job.check([1])


def test_a_restart_after_a_reload_runs_the_new_script(place):
    """Its `--set` and `--option` values, too."""
    with Live(place, ROWS.replace("NUMBER", "' .. mill.arg('x', 'none') .. '").replace('"', "'")
              + ":to_files('out', {format = 'text'})") as job:
        job.reload(None, "--set", "x=tide")
        job.stop()
    job.check()
    rows = oracle.part_bytes(place / "out").splitlines()
    check_equal({row.split()[0] for row in rows}, {b"none", b"tide"}, "values of x")
    versions = [json.loads(line) for line in
                place.run("history", "job", "--json").exits(0).out.decode().splitlines()]
    check_equal([version.get("set") for version in versions], [{"x": "tide"}, {}], "the history")
    place.write("in/last", "k0 0 0\n")
    running = place.start("run", "--stored", "job")
    job.running = running
    job.wait(lambda: b"tide k0 0 0" in oracle.part_bytes(place / "out").splitlines(), "the last row")
    running.signal(signal.SIGTERM).wait().exits(0)
