"""`tidemill run FOLDER`: a process for each script, and one job's end does not touch the others."""
import concurrent.futures
import json
import os
import pathlib
import re
import signal
import time

import pytest

import control
import jobs
import oracle
from harness import check, check_cost, check_equal, processor_s, wait_until


ENDLESS = """local job = require("tidemill").job("endless", {deadline = "1h"})
job:rate_stream({rows_per_second = 10}):map(function() while true do end end):print()
return job
"""


def counter(place, name, job=None):
    """A job that writes a row in each batch, into a folder of its own. The script appears whole."""
    (place / "jobs").mkdir(exist_ok=True)
    return place.write("next", f"""local mill = require "tidemill"
local job = mill.job("{job or name}", {{batch = "50ms"}})
job:rate_stream({{rows_per_second = 200}}):map(function(r) return r.value end)
   :to_files("out/{name}", {{format = "text", roll = "1GiB"}})
return job
""").rename(place / f"jobs/{name}.lua")


def status_of(place, name):
    """Empty while the job does not answer."""
    try:
        with control.Client(jobs.data_of(place, name)) as client:
            return client.ask("status")
    except (OSError, EOFError):
        return {}


def epoch_of(place, name):
    """The job's newest epoch; -1 while it does not answer."""
    return status_of(place, name).get("epoch", -1)


def wait_for_epochs(place, *names):
    """Until each job runs, and has committed something from now on."""
    for name in names:
        wait_until(lambda name=name: epoch_of(place, name) > 0, f"{name} runs")
        before = epoch_of(place, name)
        wait_until(lambda name=name, before=before: epoch_of(place, name) > before, f"{name} goes on")


def children(pid):
    """The processes of a parent."""
    path = f"/proc/{pid}/task/{pid}/children"
    return [int(child) for child in open(path, encoding="ascii").read().split()]


def is_there(pid):
    try:
        return open(f"/proc/{pid}/stat", encoding="ascii").read().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def check_rows(place, *names):
    """Each job has ended with its last epoch: its rows are complete, without a part that is left."""
    for name in names:
        rows = [int(row) for row in jobs.lines_out(place, f"out/{name}")]
        check(rows and rows == list(range(rows[0], rows[0] + len(rows))), "{}: {}", name, rows)
        oracle.check_nothing_temporary(jobs.data_of(place, name), place / f"out/{name}")


@pytest.mark.parametrize("how", ["SIGINT", "SIGTERM", "to all"])
def test_a_folder_s_jobs_end_cleanly_with_their_parent(place, how):
    """Ctrl-C and service managers signal all processes: the second signal that a job gets then must
    not end it at once."""
    counter(place, "a")
    counter(place, "b")
    running = place.start("run", "jobs/", start_new_session=True)
    wait_for_epochs(place, "a", "b")
    if how == "to all":
        os.killpg(running.pid, signal.SIGTERM)
    else:
        running.signal(getattr(signal, how))
    running.wait().exits(0)
    check_rows(place, "a", "b")


def test_a_second_signal_ends_a_folder_at_once(place):
    place.write("jobs/a.lua", ENDLESS)
    running = place.start("run", "jobs/")
    wait_until(lambda: epoch_of(place, "endless") >= 0, "the job runs")
    [job] = children(running.pid)
    wait_until(lambda: processor_s(job) > 0.5, "its function runs")
    running.signal(signal.SIGTERM)
    running.signal(signal.SIGINT)
    running.wait().exits(1)
    wait_until(lambda: not is_there(job), "the job has ended")


def test_a_job_that_hangs_outlives_its_killed_parent_by_seconds(place):
    """Nobody is left to send it a second signal."""
    place.write("jobs/a.lua", ENDLESS)
    running = place.start("run", "jobs")
    wait_until(lambda: epoch_of(place, "endless") >= 0, "the job runs")
    [job] = children(running.pid)
    wait_until(lambda: processor_s(job) > 0.5, "its function runs")
    running.kill()
    wait_until(lambda: not is_there(job), "the job has ended")


def test_a_folder_s_jobs_end_cleanly_when_their_parent_is_killed(place):
    counter(place, "a")
    running = place.start("run", "jobs")
    wait_for_epochs(place, "a")
    [job] = children(running.pid)
    running.kill()
    wait_until(lambda: not is_there(job), "the job has ended")
    check_rows(place, "a")


def test_scripts_come_and_go_while_a_folder_runs(place):
    (place / "jobs").mkdir()
    running = place.start("run", "jobs")
    running.wait_for_text("there are no scripts .* in jobs yet: waiting for the first one")
    counter(place, "a")
    wait_for_epochs(place, "a")
    counter(place, "b")
    wait_for_epochs(place, "a", "b")
    (place / "jobs/a.lua").rename(place / "jobs/a.off")
    running.wait_for_text("a.lua is gone: its job is stopped")
    wait_until(lambda: len(children(running.pid)) == 1, "a has ended")
    check_rows(place, "a")
    (place / "jobs/b.lua").rename(place / "jobs/c.lua")  # the same job, which knows its script
    (place / "jobs/a.off").rename(place / "jobs/a.lua")
    wait_until(lambda: status_of(place, "b").get("script", "").endswith("c.lua"), "c.lua runs b")
    wait_for_epochs(place, "a", "b")
    check_equal(len(children(running.pid)), 2, "processes")
    running.signal(signal.SIGTERM).wait().exits(0).says_not("in use", "failed", "reloaded")
    check_rows(place, "a", "b")


def test_a_job_that_fails_is_started_again_without_touching_others(place):
    counter(place, "a")
    place.write("jobs/bad.lua", "local x = \n")
    running = place.start("run", "jobs")
    wait_for_epochs(place, "a")
    job = status_of(place, "a")["pid"]
    running.wait_for_text(r"bad.lua: jobs/bad.lua:\d+: unexpected symbol")
    running.wait_for_text("bad.lua has failed; it restarts in 4 s, or when it is saved")
    counter(place, "bad")  # it is started at once, and its failures are forgotten
    wait_for_epochs(place, "a", "bad")
    check(job in children(running.pid), "the other job was started again")
    [bad] = set(children(running.pid)) - {job}
    os.kill(bad, signal.SIGKILL)
    running.wait_for_text("bad.lua was ended by signal 9; it restarts in 1 s")
    wait_for_epochs(place, "a", "bad")
    place.run("stop", "bad").exits(0)
    running.wait_for_text("bad.lua has ended; it restarts when it is saved")
    running.signal(signal.SIGTERM).wait().exits(0)
    check_rows(place, "a", "bad")


def test_a_script_that_is_saved_is_loaded_again_by_its_own_process(place):
    counter(place, "a")
    counter(place, "b")
    running = place.start("run", "jobs")
    wait_for_epochs(place, "a", "b")
    before = sorted(children(running.pid))
    script = (place / "jobs/a.lua").read_text()
    place.write("jobs/a.lua", script.replace("r.value", "-r.value"))
    wait_for_epochs(place, "a", "b")
    running.wait_for_text("a.lua: reloaded")
    place.write("jobs/a.lua", "local x = ")  # the old script goes on
    running.wait_for_text("a.lua: .*unexpected symbol")
    wait_for_epochs(place, "a", "b")
    check_equal(sorted(children(running.pid)), before, "processes")
    running.signal(signal.SIGTERM).wait().exits(0)
    rows = [int(row) for row in jobs.lines_out(place, "out/a")]
    check_equal([abs(row) for row in rows], list(range(len(rows))), "rows")
    check(rows[-1] < 0, "the new script did nothing")


def test_a_job_in_an_endless_loop_does_not_delay_others(place):
    place.write("jobs/endless.lua", ENDLESS)
    place.write("jobs/failing.lua", """local job = require("tidemill").job("failing", {on_error = "fail"})
job:rate_stream({rows_per_second = 10}):map(function() error("no") end):print()
return job
""")
    names = [f"job{i}" for i in range(6)]
    for name in names:
        counter(place, name)
    running = place.start("run", "jobs")
    running.wait_for_text("failing.lua has failed")
    wait_until(lambda: epoch_of(place, "endless") >= 0, "the endless job runs")
    wait_for_epochs(place, *names)
    before = {name: epoch_of(place, name) for name in names}
    wait_until(lambda: epoch_of(place, names[0]) >= before[names[0]] + 60, "60 batches")
    done = {name: epoch_of(place, name) - before[name] for name in names}
    check_cost(min(done.values()) >= 30, "batches while one of them did 60: {}", done)
    wait_until(lambda: all(epoch_of(place, name) >= before[name] + 60 for name in names),
               "60 batches of each")
    running.signal(signal.SIGTERM)
    running.signal(signal.SIGINT).wait()  # the endless one would go on for an hour


def test_idle_jobs_cost_nothing(place):
    """50 of them take at most 2 % of a core, and write nothing."""
    (place / "in").mkdir()
    for i in range(10):
        jobs.script(place, f"""lines:map_to_pair(function(s) return s, 1 end)
:update_state_by_key(function(values) return #values end):to_files("out{i}")
""", name=f"job{i}", path=f"jobs/job{i}.lua")
    running = place.start("run", "jobs")
    for i in range(10):
        jobs.wait_until_published(place, f"job{i}")  # they begin with an epoch that is stored
    with concurrent.futures.ThreadPoolExecutor(10) as pool:  # the next ones store what is published
        list(pool.map(lambda i: jobs.wait_for_batches(place, 2, f"job{i}"), range(10)))
    time.sleep(2)
    pids = [running.pid, *children(running.pid)]
    check_equal(len(pids), 11, "processes")

    def used():
        """Nanoseconds of processor time, and bytes that were written."""
        tasks = [task for pid in pids for task in pathlib.Path(f"/proc/{pid}/task").iterdir()]
        times = sum(int((task / "schedstat").read_text().split()[0]) for task in tasks)
        written = [re.search(r"wchar: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())[1]
                   for pid in pids]
        return times, sum(map(int, written))
    before = used()
    time.sleep(5)
    after = used()
    check_equal(after[1] - before[1], 0, "bytes that were written")
    check_cost(after[0] - before[0] <= 0.02 / 50 * 10 * 5e9, "they took {} ms of 5 s",
               (after[0] - before[0]) / 1e6)
    running.signal(signal.SIGTERM).wait().exits(0)


def test_two_scripts_of_one_job_are_named(place):
    first = counter(place, "a").resolve()
    running = place.start("run", "jobs")
    wait_for_epochs(place, "a")
    counter(place, "b", job="a")
    running.wait_for_text(rf"b.lua: \.tidemill/a is in use .*\(process \d+, {re.escape(str(first))}\)")
    running.signal(signal.SIGTERM).wait().exits(0)


def test_each_line_of_a_folder_s_log_names_its_script(place):
    place.write("jobs/a.lua", """local job = require("tidemill").job("a", {batch = "50ms"})
job:rate_stream({rows_per_second = 100}):map(function(r) print("hello") return r.value end):to_stdout()
return job
""")
    place.write("jobs/b.lua", "error('one\\ntwo')\n")
    running = place.start("run", "--log-format", "json", "jobs")
    for text in ("hello", "two", "b.lua has failed"):
        running.wait_for_text(text)
    running.signal(signal.SIGTERM).wait().exits(0)
    lines = [json.loads(line) for line in running.err().splitlines()]
    check_equal({line.get("script") for line in lines}, {"a.lua", "b.lua", None}, "scripts")
    check_equal({line["script"] for line in lines if "hello" in line["message"]}, {"a.lua"}, "hello")


def test_the_batches_of_a_folder_s_jobs_do_not_mix(place):
    """Each batch has many rows of one letter."""
    for name in "abc":
        place.write(f"jobs/{name}.lua", f"""local job = require("tidemill").job("{name}", {{batch = "50ms"}})
job:rate_stream({{rows_per_second = 200}}):flat_map(function()
   local rows = {{}}
   for i = 1, 500 do rows[i] = ("{name}"):rep(50) end
   return rows
end):to_stdout({{format = "text"}})
return job
""")
    running = place.start("run", "jobs")
    wait_until(lambda: all(running.out().count(name * 50) > 20000 for name in (b"a", b"b", b"c")),
               "each job has written many batches")
    running.signal(signal.SIGTERM).wait().exits(0)
    rows = running.out().decode()
    runs = re.findall(r"((?:(.)\2{49}\n)+?)(?!\2)", rows)
    check_equal("".join(run[0] for run in runs), rows, "rows")
    check(all(run[0].count("\n") % 500 == 0 for run in runs), "batches mix")


@pytest.mark.gate
def test_options_of_one_job_are_refused_for_a_folder(place):
    (place / "jobs").mkdir()
    place.run("run", "--once", "jobs").exits(2).says("--once is for one job, and jobs is a folder")
    place.run("run", "nowhere/").exits(2).says("nowhere")


def test_jobs_lists_what_runs_and_what_has_ended(place):
    place.run("jobs").exits(0).says("no job has its data in .tidemill")
    for name in ("a", "hung", "old"):
        counter(place, name)
    running = place.start("run", "jobs")
    wait_for_epochs(place, "a", "hung", "old")
    (place / "jobs/old.lua").unlink()
    wait_until(lambda: len(children(running.pid)) == 2, "the old job has ended")
    with control.Client(jobs.data_of(place, "hung")) as client:
        hung = client.ask("status")["pid"]
    os.kill(hung, signal.SIGSTOP)
    listed = [json.loads(line) for line in jobs.listing(place.run, "--json", frozen=1).splitlines()]
    table = jobs.listing(place.run, frozen=1)
    os.kill(hung, signal.SIGCONT)
    check_equal([(job["job"], job["state"]) for job in listed],
                [("a", "runs"), ("hung", "silent"), ("old", "ended")], "jobs")
    check(listed[0]["records"] > 0 and listed[0]["epoch"] > 0 and listed[1]["pid"] == hung,
          "{}", listed)
    check_equal([job["script"] for job in listed],
                [str((place / f"jobs/{name}.lua").resolve()) for name in ("a", "hung", "old")], "scripts")
    check(re.search(r"(?m)^hung  silent  .* jobs/hung.lua$", table), "{}", table)
    running.signal(signal.SIGTERM).wait().exits(0)
