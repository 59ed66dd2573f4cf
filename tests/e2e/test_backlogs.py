"""Each output goes at its own pace: one that is down, hangs or fails holds up nothing else."""
import contextlib
import json
import re
import shutil
import signal
import threading
import time

import pytest

import control
import jobs
import oracle
import stepping
from harness import DEBUG, WAIT_S, check, check_equal, wait_until
from web_server import serve

ONE_LINE_A_BATCH = 'job:text_file_stream("in", {max_records_per_batch = 1})'


class Job:
    """Numbers go to files, one in each batch, and to the outputs of a test."""

    def __init__(self, place, body):
        self.place, self.count = place, 0
        (place / "in").mkdir()
        self.script(body)

    def script(self, body):
        self.place.write("job.new", f"""local mill = require "tidemill"
local job = mill.job("job", {{batch = "5ms", workers = 1, allow = {{"io"}}}})
local numbers = {ONE_LINE_A_BATCH}:map(tonumber)
numbers:to_files("out")
{body}
return job
""").rename(self.place / "job.lua")

    def add(self, count):
        text = "".join(f"{self.count + n}\n" for n in range(count))
        self.count += count
        self.place.write("in/.new", text).rename(self.place / f"in/{self.count:09}")
        return self

    def start(self, *arguments, **options):
        self.running = self.place.start("run", "job.lua", *arguments, **options)
        return self.running

    def start_stepped(self):
        """A batch interval is longer than any back-off."""
        self.running = stepping.start(self.place, "job.lua", "--option", "batch=1m")
        return self.running

    def files(self):
        return oracle.part_rows(self.place / "out")

    def wait_for(self, condition, what):
        def is_so():
            is_running = self.running.is_running()
            check(condition() or is_running, "the job has ended:\n{}", self.running.err())
            return condition()
        wait_until(is_so, what)

    def wait_for_files(self):
        self.wait_for(lambda: len(self.files()) == self.count, "the files have all rows")

    def outputs_that_wait(self):
        """A stop gives an answer that is under way only five seconds."""
        stats = json.loads(self.place.run("stats", "job", "--json").exits(0).out)
        return sum(output["batches"] > 0 for output in stats["outputs"])

    def reload(self):
        control.wait_for_job(jobs.data_of(self.place))
        self.place.run("reload", "job").exits(0)


@contextlib.contextmanager
def hook(how="up"):
    """A web server that is "up", "down" or "silent". `rows` are those that it has taken."""
    ended = threading.Event()

    def answer(request):
        if server.how == "silent":
            ended.wait()
        elif server.how == "down":
            request.answer(503)
        else:
            server.rows += json.loads(request.body)
            request.answer(204)
    with serve(answer) as server:
        server.how, server.rows = how, []
        server.to = lambda options="": f"numbers:to_http{{url = '{server.url}', {options}}}"
        try:
            yield server
        finally:
            ended.set()


@pytest.mark.gate
def test_once_does_all_its_input_and_then_waits_for_an_output_that_is_down(place):
    with hook("down") as server:
        job = Job(place, server.to()).add(30)
        job.start("--once").wait_for_text("rows wait for it.*all input is done")
        job.wait_for_files()
        server.how = "up"
        job.running.wait().exits(0)
    check_equal(server.rows, list(range(30)), "the server's rows")


@pytest.mark.quick
def test_one_waiting_row_is_named_in_the_singular(place):
    with hook("down") as server:
        job = Job(place, server.to()).add(1)
        job.start("--once").wait_for_text("1 row waits for it")
        job.running.signal(signal.SIGTERM).wait().exits(1).says("1 row is not published yet")


def test_outputs_that_hang_hold_up_no_commit_no_reload_and_no_stop(place):
    """They are more than libuv's pool has threads."""
    with hook("silent") as silent, hook() as working:
        body = "\n".join(silent.to(f"id = 'h{n}', timeout = '1h'") for n in range(6))
        job = Job(place, f"{body}\n{working.to()}").add(30)
        job.start()
        job.wait_for_files()
        job.wait_for(lambda: 29 in working.rows, "the other server has all rows")
        job.script(f"{body}\n{working.to()} -- changed")
        job.reload()
        job.add(5).wait_for_files()
        job.wait_for(lambda: 34 in working.rows, "it has those of the new script")
        job.wait_for(lambda: job.outputs_that_wait() == 6, "the job has its answer")
        job.running.signal(signal.SIGTERM).wait().exits(1).says("210 rows are not published yet")
        silent.how = "up"
        job.start("--once").wait().exits(0)
    check_equal(sorted(silent.rows), sorted(list(range(35)) * 6), "the rows that came late")
    check_equal(list(dict.fromkeys(working.rows)), list(range(35)), "the other server's rows")


def test_once_keeps_pace_with_an_output_that_is_only_slow(place):
    allowed, ahead, times = threading.Semaphore(0), [], [time.monotonic()]

    def answer(request):
        if request.number == 1:
            allowed.acquire(timeout=WAIT_S)
        ahead.append(len(job.files()) - request.number)
        times.append(time.monotonic())
        request.answer(204)
    with serve(answer) as server:
        job = Job(place, f"numbers:to_http{{url = '{server.url}'}}").add(40)
        job.start("--once").wait_for_text("16 batches are not published yet")
        allowed.release()
        job.running.wait().exits(0)
    check_equal(len(server.requests), 40, "requests")
    # A machine that stalls for 5 s makes the server one that hangs.
    has_hung = any(late - early > 5 for early, late in zip(times, times[2:]))
    check(max(ahead) <= 16 or has_hung, "{} batches were ahead", max(ahead))


def test_a_full_backlog_pauses_the_job_until_a_reload_raises_it(place):
    with hook("down") as server:
        job = Job(place, server.to("backlog = '2KiB'")).add(40)
        job.start_stepped().try_advance(40)
        job.running.wait_for_text("job.lua:5: its backlog is full.*raise the option backlog")
        check(b"backlog is full" in place.run("why", "job").exits(0).out, "why does not say it")
        check(len(job.files()) < 20, "the job went on: {} rows", len(job.files()))
        job.script(server.to("backlog = '1MiB'"))
        job.reload()
        job.running.try_advance(40)
        check_equal(len(job.files()), 40, "rows in the files")
        server.how = "up"
        job.running.advance()
        check_equal(job.outputs_that_wait(), 0, "outputs that wait")
        job.running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(server.rows, list(range(40)), "the server's rows")


def test_a_job_that_is_paused_commits_what_other_outputs_publish(place):
    allowed = threading.Event()

    def answer(request):
        allowed.wait(WAIT_S)
        request.answer(204)

    def stats():
        return json.loads(place.run("stats", "job", "--json").exits(0).out)

    def has_published():
        return [o["batches"] for o in stats()["outputs"] if o["output"].endswith(":6")] == [0]
    with hook("down") as full, serve(answer) as slow:
        job = Job(place, full.to("backlog = '2KiB'")
                  + "\nnumbers:map(function() return ('x'):rep(70000) end)"
                  + f":to_http{{url = '{slow.url}', id = 'b', timeout = '1h'}}")
        job.add(40)
        job.start().wait_for_text("its backlog is full")
        control.wait_for_job(jobs.data_of(place))
        allowed.set()
        job.wait_for(has_published, "the other output has published")
        # Large rows have a file, which is removed once the store knows that they are published.
        outbox = jobs.data_of(place) / "outbox"
        job.wait_for(lambda: not list(outbox.iterdir()), "that is committed")
        count = len(slow.requests)
        job.running.kill()
        job.start().wait_for_text("its backlog is full")
        control.wait_for_job(jobs.data_of(place))
        job.wait_for(has_published, "nothing waits for the other output")
        check_equal(len(slow.requests), count, "requests")


def test_the_command_stop_says_that_rows_are_not_published(place):
    with hook("down") as server:
        job = Job(place, server.to()).add(3)
        job.start()
        job.wait_for_files()
        control.wait_for_job(jobs.data_of(place))
        place.run("stop", "job").exits(0).says("has ended", "3 rows are not published yet")


def test_stats_names_the_last_batch_after_a_start_with_a_full_backlog(place):
    with hook("down") as server:
        job = Job(place, server.to("backlog = '2KiB'")).add(40)
        job.start().wait_for_text("its backlog is full")
        control.wait_for_job(jobs.data_of(place))
        last = place.run("stats", "job").exits(0).out.decode().split(": ")[0]
        job.running.kill()
        job.start().wait_for_text("its backlog is full")
        control.wait_for_job(jobs.data_of(place))
        check_equal(place.run("stats", "job").exits(0).out.decode().splitlines()[0],
                    f"{last} is the last; none has run since the start", "the first line")


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write"])
def test_the_oldest_rows_are_dropped_and_counted_through_a_crash(place, failpoint):
    with hook("down") as server:
        job = Job(place, server.to("backlog = '4KiB', when_full = 'drop_oldest'")).add(60)
        killed = job.start(program=DEBUG, env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@40"})
        killed.wait(may_die=True).exits(-signal.SIGKILL)
        job.start("--once").wait_for_text("all input is done")
        server.how = "up"
        end = job.running.wait().exits(0)
    dropped = int(re.findall(r"(?:row was|rows were) dropped \((\d+) in all\)", end.err)[-1])
    end.says_not("oldest 1 rows")
    check(30 < dropped < 60, "{} rows were dropped", dropped)
    check_equal(len(server.rows), 60 - dropped, "rows that arrived")
    # The oldest may have been under way whenever a commit could have dropped it.
    check_equal(server.rows[1:], list(range(dropped + 1, 60)), "they")
    check_equal(job.files(), list(range(60)), "the files")


FUNCTION = """numbers:for_each_batch(function(rows)
   if rows:count() == 0 then return end
   assert(io.open("NAME.ready")):close()
   local file = io.open("NAME", "a")
   for n in rows:each() do file:write(n, " ") end
   file:close()
end, OPTIONS)
"""


def function(name, options="{}"):
    return FUNCTION.replace("NAME", name).replace("OPTIONS", options)


def given_to(place, name):
    return [int(n) for n in (place / name).read_text().split()] if (place / name).exists() else []


def test_a_function_with_a_backlog_is_waited_for_while_another_goes_on(place):
    place.write("b.ready", "")
    job = Job(place, function("a", "{backlog = '1GiB'}") + function("b")).add(30)
    job.start_stepped().try_advance(30)
    job.running.wait_for_text("its rows wait in the data directory")
    check_equal(len(job.files()), 30, "rows in the files")
    check_equal(given_to(place, "b"), list(range(30)), "the rows of the other")
    place.write("a.ready", "")
    job.running.advance()
    check_equal(given_to(place, "a"), list(range(30)), "the rows of the first")
    job.running.kill()


def test_a_function_without_one_ends_the_job_and_names_the_option(place):
    job = Job(place, function("a") + "numbers:to_stdout()").add(3)
    end = job.start().wait().exits(1).says("with the option backlog", "--skip-epoch")
    place.write("a.ready", "")
    again = job.start("--once").wait().exits(0)
    check_equal(end.out + again.out, b"0\n1\n2\n", "standard output")
    check_equal(given_to(place, "a"), [0, 1, 2], "the function's rows")


def test_rows_for_an_old_target_that_is_down_hold_up_no_new_one(place):
    with hook("down") as old, hook() as new:
        job = Job(place, old.to("id = 'old'")).add(20)
        job.start()
        job.wait_for_files()
        job.running.kill()
        job.script(new.to("id = 'new'"))
        job.add(20).start("--once").wait_for_text("20 rows wait for it")
        job.wait_for(lambda: len(new.rows) == 20, "the new target has its rows")
        old.how = "up"
        job.running.wait().exits(0)
    check_equal(old.rows + new.rows, list(range(40)), "the rows")


def test_a_long_backlog_that_is_given_up_is_kept_in_few_files(place):
    job = Job(place, function("a", "{backlog = '1GiB'}")).add(40)
    job.start()
    job.wait_for_files()
    job.running.kill()
    job.script("")
    name = re.search(r"--drop-output (\S+)", job.start("--once").wait().exits(3).err)[1]
    end = job.start("--once", "--drop-output", name.strip("'")).wait().exits(0)
    end.says(r"batches \d+ to \d+, are given up")
    kept = sorted((jobs.data_of(place) / "given_up").iterdir())
    check_equal(len(kept), 17, "files")
    check_equal([int(n) for path in kept for n in path.read_text().split()], list(range(40)), "rows")


@pytest.mark.parametrize("option", ["", "skip_refused = true"])
def test_a_running_job_outlives_a_server_that_refuses_every_row(place, option):
    with serve(lambda request: request.answer(400)) as server:
        job = Job(place, f"numbers:to_http{{url = '{server.url}', {option}}}").add(5)
        job.start().wait_for_text("keeps running, and tries again in a minute")
        job.add(5).wait_for_files()
        job.running.signal(signal.SIGTERM).wait().exits(1).says("rows are not published yet")


def test_a_data_directory_that_is_deleted_is_named_as_the_cause(place):
    job = Job(place, "").add(1)
    job.start()
    job.wait_for_files()
    (place / ".tidemill").rename(place / "gone")
    shutil.rmtree(place / "gone", ignore_errors=True)
    job.add(1).running.wait().exits(1).says("data directory .* was removed").says_not("skip-epoch")


@pytest.mark.quick
def test_a_backlog_that_each_batch_fills_is_not_warned_of_each_time(place):
    with hook() as server:
        job = Job(place, "numbers:map(function(n) return ('x'):rep(2000) end)"
                  f":to_http{{url = '{server.url}', backlog = '1KiB'}}")
        began = time.monotonic()
        end = job.add(20).start("--once").wait().exits(0)
    count = end.err.count("its backlog is full")
    check(count <= 1 + (time.monotonic() - began) // 60, "{} warnings", count)
    check_equal(len(server.rows), 20, "the server's rows")
