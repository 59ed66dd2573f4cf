"""An advance moves the waits between attempts, and no limit on work in progress.

Real time cannot pass these tests: their waits are longer than the tests' time limit, or they count
the attempts when an advance returns.
"""
import contextlib
import json
import socket
import sqlite3
import threading
import time

import pytest

from harness import WAIT_S, check, check_equal, wait_until
from test_advance import COPY, batches, in_background, script, start
from web_server import serve

pytestmark = pytest.mark.gate

MINUTE, HOUR = 60000, 3600000
LONG_BACKOFFS = {"TIDEMILL_TEST_BACKOFF_MS": str(HOUR)}
NET = "allow = {'net'}"
OUTPUTS = {
    "to_http": 'lines:to_http{url = "URL", backlog = "1KiB"}',
    "a connector": """lines:to(mill.connector{name = "posts", effect = "acts",
       send = function(_, _, _, net) net.http{url = "URL", body = "x"} end}, {backlog = "1KiB"})""",
}
BUCKET = 'text_file_stream("s3://shop/in", {endpoint = "URL", anonymous = true, poll = "1h"})'
CLIENTS = {
    "socket": 'socket_text_stream("127.0.0.1", PORT)',
    "mqtt": 'mqtt{url = "mqtt://127.0.0.1:PORT", topics = "a"}',
    "postgres": 'postgres{url = "postgres://ann@127.0.0.1:PORT/shop"}:table("t")',
    "s3": BUCKET.replace("URL", "http://127.0.0.1:PORT"),
}


def pause_first(request, seconds=300):
    if request.number == 1:
        request.answer(503, Retry_After=seconds)
    else:
        request.answer(200, json.dumps({"n": request.number}) + "\n")


def fail_to_publish(place, job, text="a\n"):
    place.write("in/a", text)
    label, _, reason = job.try_advance().get("unpublished", "").partition(": ")
    check(reason, "the output has not failed")
    check(not reason.startswith(label), "the output is named twice: {}", reason)


# --- outputs --------------------------------------------------------------------------------------

@pytest.mark.parametrize("batch", ["1s", "1d"])
@pytest.mark.parametrize("output", OUTPUTS)
def test_advances_add_up_to_the_pause_that_a_server_asks_for(place, output, batch):
    with serve(pause_first) as server:
        job = start(place, OUTPUTS[output].replace("URL", server.url), NET, batch=batch)
        fail_to_publish(place, job)
        check("unpublished" in job.try_advance(ms=2 * MINUTE), "the pause has ended early")
        check_equal(len(server.requests), 1, "requests during the pause")
        job.advance(ms=3 * MINUTE)
        check_equal(len(server.requests), 2, "requests")


def test_one_advance_empties_a_full_backlog(place):
    with serve(pause_first) as server:
        job = start(place, OUTPUTS["to_http"].replace("URL", server.url), batch="1m")
        fail_to_publish(place, job, "".join(f"{n}\n" for n in range(5000)))
        check("no room" in job.try_advance().get("error", ""), "the backlog is not full")
        check_equal(job.advance(5)["batches"], 5, "batches")


def test_an_output_is_tried_again_before_each_batch(place):
    with serve(lambda request: request.answer(503 if request.number <= 20 else 204)) as server:
        job = start(place, f'lines:to_http{{url = "{server.url}"}}', batch="1m")
        job.feed("in/a", "a\n", 21)


def test_an_output_on_a_full_disk_is_tried_again_before_each_batch(place):
    job = start(place, COPY, batch="1m", test_env={"TIDEMILL_FAILPOINT": "publish_before:enospc@1+"})
    fail_to_publish(place, job)
    job.try_advance(10)
    check(job.err().count("waiting for space") > 10, "too few attempts:\n{}", job.err())


def test_a_retry_that_hangs_is_not_timed_out_and_holds_up_no_advance(place):
    may_answer = threading.Event()

    def answer(request):
        if request.number == 2:
            may_answer.wait(WAIT_S)
        pause_first(request)
    with serve(answer) as server:
        job = start(place, f'lines:to_http{{url = "{server.url}", timeout = "10m"}}', batch="1h")
        fail_to_publish(place, job)
        check("unpublished" in job.try_advance(100), "the server has answered")
        check_equal(len(server.requests), 2, "requests")
        trouble, = job.ask("stats")["troubles"]
        check(trouble["age"] < HOUR, "not in real time: {}", trouble)
        may_answer.set()
        wait_until(lambda: "unpublished" not in job.try_advance(0), "the row is published")
        check_equal(len(server.requests), 2, "requests in the end")


def test_an_advance_leaves_the_last_try_of_a_function_to_real_time(place):
    job = start(place, 'lines:for_each_batch(function() error("no tide") end)', batch="1h")
    place.write("in/a", "a\n")
    begun = time.monotonic()
    job.try_advance(10)
    job.wait().exits(1).says("no tide")
    check(time.monotonic() - begun >= 3.2, "the advance has ended the job")


# --- batches that wait ----------------------------------------------------------------------------

def test_an_advance_ends_the_pause_of_a_lookup(place):
    """A pause lasts a minute at most, so there are several."""
    def answer(request):
        request.answer(429, Retry_After=60) if request.number % 2 else request.answer(200, "{}")
    with serve(answer) as server:
        job = start(place, 'lines:map(function(l) return {k = l} end)'
                           f':lookup("k", {{url = "{server.url}/{{key}}"}}):to_files("out")', batch="1m")
        in_background(lambda: [job.feed("in/a", f"{n}\n", 2) for n in range(3)]).result(WAIT_S)
        check_equal(len(batches(place)), 3, "batches")


# --- sources and tables ---------------------------------------------------------------------------

def test_a_batch_reads_the_poll_that_was_due_before_it(place):
    with serve(lambda request: request.answer(200, str(request.number))) as server:
        job = start(place, 'lines:map(function(r) return r.n end):to_files("out", {format = "text"})',
                    NET, batch="1h", source=f"""from(mill.connector{{name = "polls",
           read = function(_, _, net, give)
              give({{{{n = net.http{{url = "{server.url}"}}.body}}}})
              net.sleep("2h")
           end}})""")
        job.advance(2, lines=1)
        wait_until(lambda: len(server.requests) == 2, "the job knows that the source polls")
        job.advance()
        check_equal([job.advance()["records"] for _ in range(4)], [1, 0, 1, 0], "records")
        check_equal(sum(batches(place), []), list("1234"), "rows")


@pytest.mark.parametrize("source", ['http_stream{url = "URL"}', 'poll_http{url = "URL"}'],
                         ids=["http_stream", "poll_http"])
def test_an_advance_ends_the_pause_of_a_source(place, source):
    with serve(lambda request: pause_first(request, 900)) as server:
        job = start(place, 'lines:to_files("out")', source=source.replace("URL", server.url), batch="1d")
        job.wait_for_text("again in 900")
        job.advance(ms=15 * MINUTE)
        check(job.advance(lines=1)["records"] > 0, "no record came")


@pytest.mark.parametrize("source", ["http_stream", "poll_http"])
def test_an_advance_does_not_shorten_a_pause_that_begins_after_it(place, source):
    advanced = threading.Event()
    with serve(lambda request: advanced.wait(WAIT_S) and pause_first(request, 900)) as server:
        job = start(place, 'lines:to_files("out")', source=f'{source}{{url = "{server.url}"}}', batch="1d")
        wait_until(lambda: server.requests, "the request comes")
        job.advance(ms=HOUR)
        advanced.set()
        job.wait_for_text("again in 900")
        for _ in range(12):  # real time counts too, so the rest of the pause is longer than WAIT_S
            job.advance(ms=MINUTE)
        job.stop()
        check_equal(len(server.requests), 1, "requests")


def test_an_advance_lists_a_bucket_again(place):
    empty = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"
    with serve(lambda request: request.answer(200, empty)) as server:
        job = start(place, COPY, source=BUCKET.replace("URL", server.url), batch="1h")
        wait_until(lambda: job.advance() and len(server.requests) >= 5, "five listings")


@pytest.mark.parametrize("source", CLIENTS)
def test_advances_connect_a_source_again(place, source):
    """There are more connections than S3 has lanes, so some follow a back-off."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        job = start(place, 'lines:to_files("out")', batch="1h", test_env=LONG_BACKOFFS,
                    source=CLIENTS[source].replace("PORT", str(port)))
        server.setblocking(False)
        peers = []

        def hang_up():
            job.advance()
            with contextlib.suppress(BlockingIOError):
                peers.append(server.accept()[0].close())
            return len(peers) == 20
        wait_until(hang_up, "20 connections")


def test_advances_start_a_program_again(place):
    job = start(place, COPY, "allow = {'os'}", batch="1h", test_env=LONG_BACKOFFS,
                source='program{"echo", "a"}')
    wait_until(lambda: job.advance() and len(sum(batches(place), [])) >= 5, "five runs")


@pytest.mark.parametrize("batch", ["30m", "1d"])
def test_a_batch_sees_the_refresh_that_was_due_before_it(place, batch):
    with contextlib.closing(sqlite3.connect(place / "db", isolation_level=None)) as db:
        db.execute("CREATE TABLE t AS SELECT 'a' AS k, 'old' AS v")
        job = start(place, 'local t = mill.table("db", {query = "SELECT * FROM t", refresh = "1h"})\n'
                    + COPY.replace("lines", "lines:map(function(l) return t[l].v end)"), batch=batch)
        job.feed("in/a", "a\n", 2)
        db.execute("UPDATE t SET v = 'next'")
        job.advance(ms=HOUR)
        db.execute("UPDATE t SET v = 'new'")
    job.feed("in/a", "a\n")
    job.feed("in/a", "a\n")
    check_equal(batches(place), [["old"], ["next" if batch == "30m" else "new"], ["new"]], "rows")


# --- what stays in real time ----------------------------------------------------------------------

def test_no_advance_ends_the_first_minute_of_a_script(place):
    job = start(place, COPY, "on_error = 'fail'", batch="1h")
    job.advance()
    script(place, COPY.replace("lines", 'lines:map(function() error("no tide") end)'),
           "on_error = 'fail'", batch="1h")
    place.run("reload", "job").exits(0)
    job.advance(3)
    job.feed("in/a", "a\n")
    job.stop().says("withdrawn")
