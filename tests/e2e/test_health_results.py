"""`tidemill health --results` fails while results are not getting out; the plain form does not."""
import json
import os
import signal
import socket

import pytest

import stepping
from harness import check, check_equal, wait_until


def start(place, body):
    (place / "in").mkdir()
    place.write("job.lua", 'local mill = require "tidemill.v2"\nlocal job = mill.job("job")\n'
                           f"{body}\nreturn job\n")
    return stepping.start(place, "job.lua")


def results(place):
    result = place.run("health", "--results", "--json", "job")
    answer = json.loads(result.out)
    check_equal(result.code, 0 if answer["healthy"] else 1, "the exit code")
    return answer


def check_stalled(place, reason):
    wait_until(lambda: not results(place)["healthy"], "it is stalled")
    answer = results(place)
    check(answer["state"] == "stalled" and reason in answer["reason"], "health: {}", answer)
    check_equal(place.run("health", "job").exits(0).out, b"healthy\n", "the plain form")


@pytest.fixture
def closed_port():
    """Bound, so nobody else takes it; it refuses connections until it listens."""
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        yield server


@pytest.mark.gate
def test_a_paused_job_is_stalled_and_dead_letters_do_not_count(place):
    job = start(place, 'job:file_stream("in", { format = "json" }):to_files("out")')
    job.feed("in/a", '{"a":1}\n' * 200 + "{\n")
    check_equal(place.run("health", "--results", "job").exits(0).out, b"healthy\n", "at first")
    place.run("pause", "job").exits(0)
    check_stalled(place, "paused")
    place.run("resume", "job").exits(0)
    check(results(place)["healthy"], "it is still stalled")
    job.stop()
    check_equal(results(place)["state"], "stopped", "the state")


def test_an_output_that_is_down_while_its_backlog_has_room(place, closed_port):
    job = start(place, 'job:text_file_stream("in"):map(function(l) return { l = l } end)'
                       f':to_http {{ url = "http://127.0.0.1:{closed_port.getsockname()[1]}/" }}')
    place.write("in/a", "tide\n")
    job.try_advance()
    check_stalled(place, "to_http at job.lua:3: 1 row waits")
    check(not any(t["hinders"] for t in job.ask("stats")["troubles"]), "/ready fails too")
    job.kill()


def test_a_source_that_is_down_and_comes_back(place, closed_port):
    job = start(place, f'job:socket_text_stream("127.0.0.1", {closed_port.getsockname()[1]})'
                       ':to_files("out")')
    job.advance()
    check_stalled(place, "socket_text_stream at job.lua:3")
    closed_port.listen()
    with closed_port.accept()[0] as peer:
        peer.sendall(b"tide\n")
        wait_until(lambda: results(place)["healthy"], "it is healthy")
    job.stop()


def test_a_job_of_a_folder_that_keeps_failing_is_named(place):
    """Without a name the command sees the jobs of other tests too, so only our script counts."""
    name = f"fails_{os.getpid()}.lua"
    text = 'local job = require("tidemill.v2").job("job")\n%s\nreturn job\n'

    def is_named(*words):
        result = place.run("health", "--timeout", "0.2", *words)
        return name.encode() in result.out and result.exits(1) is not None
    place.write(f"jobs/{name}", text % 'io_error()')
    running = place.start("run", "jobs")
    running.wait_for_text(r"(?s)has failed.*has failed")
    check(is_named("--results"), "the job is not named")
    check(not is_named(), "the plain form fails too")
    place.write(f"jobs/{name}", text % 'job:rate_stream { rows_per_second = 1 }:to_files("out")')
    wait_until(lambda: not is_named("--results"), "the mended job is no longer named")
    running.signal(signal.SIGTERM).wait().exits(0)
