"""The control socket of a running job: who asks gets an answer, and nobody who asks is in the way."""
import concurrent.futures
import os
import re
import shutil
import subprocess
import time

import pytest

import control
import jobs
import oracle
from harness import SLOW, check, check_equal, wait_until


def start(place, *options, data=None):
    """A job that always has something to do."""
    place.write("job.lua", """local job = require("tidemill").job("job", {batch = "50ms"})
job:rate_stream({rows_per_second = 1000}):count():print()
return job
""")
    running = place.start("run", *options, *(["--data", data] if data else []), "job.lua")
    data = place / data if data else jobs.data_of(place)
    control.wait_for_job(data)
    return running, data


def status(data):
    with control.Client(data) as client:
        return client.ask("status")


def test_a_job_tells_its_status(place):
    running, data = start(place)
    wait_until(lambda: status(data)["epoch"] >= 2, "two epochs are committed")
    with control.Client(data) as one, control.Client(data) as two:
        first, second = one.ask("status"), two.ask("status")
    check_equal((first["pid"], first["job"], first["script"]),
                (running.pid, "job", str((place / "job.lua").resolve())), "the job")
    check(first["epoch"] <= second["epoch"], "epochs go back: {} {}", first, second)
    check(first["batch_time"] % 50 == 0 and first["records"] > 0, "status: {}", first)
    check("paused" not in first, "status: {}", first)
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
    oracle.check_nothing_temporary(data)


def test_a_job_tells_why_it_is_paused(place):
    place.write("job.lua", """local job = require("tidemill").job("job", {batch = "20ms", allow = {"io"}})
job:rate_stream({rows_per_second = 1000}):for_each_batch(function()
   while not io.open("go") do end
end, {backlog = "1KiB"})
return job
""")
    running = place.start("run", "job.lua")
    control.wait_for_job(jobs.data_of(place))
    wait_until(lambda: status(jobs.data_of(place)).get("paused") == "an output's backlog is full",
               "it is paused")
    place.write("go", "")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)


def test_a_job_pauses_and_goes_on(place):
    running, data = start(place)
    wait_until(lambda: status(data)["epoch"] >= 2, "two epochs are committed")
    place.run("pause", "job").exits(0).says("takes no more input")
    place.run("pause", "job").exits(0).says("already paused")
    held = status(data)
    check("is paused until" in held["paused"], "status: {}", held)
    time.sleep(0.6)
    check(status(data)["epoch"] <= held["epoch"] + 1, "more than the running epoch has ended")
    place.write("job.lua", (place / "job.lua").read_text().replace("1000", "2000"))
    first = int(re.search(r"from batch (\d+) on", place.run("reload", "job").exits(0).err)[1])
    check(first <= held["epoch"] + 2, "the new script begins at {}, after {}", first, held)
    wait_until(lambda: status(data)["epoch"] >= first, "the new script runs one epoch")
    time.sleep(0.3)
    check_equal(status(data)["epoch"], first, "the epoch of a paused job")
    place.run("resume", "job").exits(0).says("has resumed")
    place.run("resume", "job").exits(0).says("was not paused")
    wait_until(lambda: status(data)["epoch"] > first + 1, "it goes on")
    place.run("pause", "job").exits(0)
    place.run("stop", "job").exits(0)
    running.wait().exits(0)


def test_the_data_directory_may_have_a_long_path(place):
    """A socket's own path may have 107 bytes."""
    running, data = start(place, data="/".join(["a" * 100] * 3))
    check_equal(status(data)["pid"], running.pid, "the process")
    check_equal(control.socket_of(data).stat().st_mode & 0o777, 0o600, "the mode")
    place.run("stop", "--data", data).exits(0).says(f"process {running.pid} has ended")
    running.wait().exits(0)


def test_two_may_stop_a_job_at_once(place):
    """A second signal would end it at once, with another exit code."""
    running, data = start(place)
    with control.Client(data) as client:
        stops = [place.start("stop", "job") for _ in range(2)]
        ends = [one.wait().exits(0, 1).says("has ended|no job runs") for one in stops]
        check(0 in [end.code for end in ends], "none has stopped it")  # the other may come too late
        running.wait().exits(0)
        check_equal(client.socket.recv(1), b"", "what a client gets at the end")


def test_a_job_without_a_socket_is_stopped_by_a_signal(place):
    """As one of an older version is."""
    running, data = start(place)
    control.socket_of(data).unlink()
    place.run("stop", "job").exits(0).says(f"process {running.pid} has ended")
    running.wait().exits(0)


def test_a_job_runs_where_no_socket_can_be(place):
    place.write("in/a", "1\n")
    jobs.copy_lines(place)
    (control.socket_of(jobs.data_of(place)) / "folder").mkdir(parents=True)
    running = place.start("run", "job.lua")
    running.wait_for_text("cannot make .*control.sock.*only signals control this job")
    running.wait_for_handler()
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
    check_equal(jobs.lines_out(place), [b"1"], "lines")


@pytest.mark.parametrize("how", ["go on", "--fresh", "copy"])
def test_a_socket_that_a_killed_job_left_does_no_harm(place, how):
    running, data = start(place)
    wait_until(lambda: status(data)["epoch"] >= 2, "two epochs are committed")
    running.kill()
    check(control.socket_of(data).is_socket(), "the socket is not there")
    place.run("stop", "job").exits(1).says("no job runs in")
    if how == "copy":
        subprocess.run(["cp", "-r", data, place / "copy"], check=True)
        shutil.rmtree(data)
        os.rename(place / "copy", data)
    running, data = start(place, *(["--fresh"] if how == "--fresh" else []))
    check_equal(status(data)["pid"], running.pid, "the process")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
    oracle.check_nothing_temporary(data)


def test_clients_that_hang_do_not_delay_epochs(place):
    """Half a request, none at all, answers that nobody reads, and more clients than are served."""
    running, data = start(place)
    for _ in range(100):  # nobody is there for the answer
        with control.Client(data) as client:
            client.socket.sendall(control.frame({"verb": "status"}))
    clients = [control.Client(data) for _ in range(40)]
    clients[0].socket.sendall(control.frame({"verb": "status"})[:7])
    clients[1].socket.sendall(b"GET / HTTP/1.1\r\n\r\n")
    clients[2].socket.sendall(control.frame({"verb": "status"}))
    times = []

    def read_times():
        times[:] = map(int, re.findall(rb"Time: (\d+) ms", running.out()))
        return len(times) >= 120
    wait_until(read_times, "120 epochs are committed")
    gaps = [after - before for before, after in zip(times, times[1:])]
    # To wait for a client would take its timeout, 10 s.
    check(max(gaps) < (2000 if SLOW else 9000), "an epoch came {} ms after the one before", max(gaps))
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
    for client in clients:
        client.socket.close()


def test_many_ask_at_once(place):
    running, data = start(place)
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        pids = set(pool.map(lambda _: status(data)["pid"], range(500)))
    check_equal(pids, {running.pid}, "processes")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
