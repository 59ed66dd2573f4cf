"""to_http, with servers that refuse rows, sizes and repeats, and with what Loki and Elasticsearch
do in such cases."""
import collections
import json
import re
import signal
import time
import urllib.request

import pytest

from harness import check, check_equal, wait_until
from web_server import serve

ONCE = ("run", "--once", "job.lua")


def write_job(place, server, options="", per_batch=100000, job=""):
    place.write("job.lua", f"""local mill = require 'tidemill'
        local job = mill.job('job', {{{job}}})
        job:text_file_stream('in', {{max_records_per_batch = {per_batch}}})
           :to_http{{url = '{server.url}', {options}}} return job""")


def write_lines(place, lines, name="a"):
    lines = [str(line) for line in lines]
    place.write(f"in/{name}", "".join(line + "\n" for line in lines))
    return lines


def kept(place):
    return [json.loads(line) for path in sorted((place / ".tidemill/job/refused").glob("*.json"))
            for line in path.read_text().splitlines()]


class Hook:
    """Takes a request whole or not at all, and each key once."""

    def __init__(self, is_bad=lambda row: False, bytes_max=1 << 30, refusal=400):
        self.is_bad, self.bytes_max, self.refusal = is_bad, bytes_max, refusal
        self.rows, self.bodies, self.taken, self.statuses = [], {}, set(), []
        self.silent_at = 0

    def __call__(self, request):
        key, rows = request.headers["Idempotency-Key"], json.loads(request.body)
        self.bodies.setdefault(key, set()).add(request.body)
        status = (413 if len(request.body) > self.bytes_max else
                  self.refusal if any(map(self.is_bad, rows)) else 200)
        if status == 200 and key not in self.taken:
            self.taken.add(key)
            self.rows += rows
        self.statuses.append(status)
        if request.number == self.silent_at:
            request.rfile.read()
        else:
            request.answer(status, "" if status == 200 else "no good")


def test_to_http_ends_a_request_before_the_row_that_passes_its_limit(place):
    lines = write_lines(place, ["a" * 30] * 7 + ["b" * 200] + ["c" * 30] * 2)
    with serve() as server:
        write_job(place, server, "max_bytes_per_request = '100B'")
        place.run(*ONCE).exits(0)
    check_equal([len(r.body) for r in server.requests], [100, 100, 34, 204, 67], "sizes")
    check_equal([row for r in server.requests for row in json.loads(r.body)], lines, "rows")


def test_to_http_shrinks_its_requests_after_413_and_they_stay_small(place):
    lines, hook = write_lines(place, (f"{n:0200}" for n in range(3000))), Hook(bytes_max=10000)
    with serve(hook) as server:
        write_job(place, server, per_batch=300)
        place.run(*ONCE).exits(0)
    check_equal(hook.rows, lines, "rows")
    check(0 < hook.statuses.count(413) <= 12 and len(hook.statuses) < 150, "{}", hook.statuses)


def test_to_http_keeps_only_the_rows_at_fault(place):
    def is_bad(row):
        return row in ("0", "500", "2999") or 1200 <= int(row) < 1230
    lines, hook = write_lines(place, range(3000)), Hook(is_bad)
    with serve(hook) as server:
        write_job(place, server)
        place.run(*ONCE).exits(1).says("skip_refused = true.*no good")
        write_job(place, server, "skip_refused = true")
        place.run(*ONCE).exits(0).says("has refused 33 rows, which are in .*refused")
    check_equal(sorted(hook.rows, key=int), [row for row in lines if not is_bad(row)], "rows")
    check_equal([(json.loads(row["data"]), row["reason"]) for row in kept(place)],
                [([row], "HTTP status 400: no good") for row in lines if is_bad(row)], "kept")


@pytest.mark.parametrize("status", [403, 404])
def test_to_http_keeps_a_row_that_is_denied_while_others_are_taken(place, status):
    lines, hook = write_lines(place, range(300)), Hook(lambda row: row in ("0", "170"))
    hook.refusal = status
    with serve(hook) as server:
        write_job(place, server, "skip_refused = true")
        place.run(*ONCE).exits(0).says("has refused 2 rows")
    check_equal(sorted(hook.rows, key=int), [row for row in lines if not hook.is_bad(row)], "rows")
    check_equal([row["data"] for row in kept(place)], ['["0"]', '["170"]'], "kept")


@pytest.mark.parametrize("status", [401, 403])
def test_to_http_keeps_no_row_when_its_rights_end_before_the_last(place, status):
    lines, hook = write_lines(place, range(3)), Hook(lambda _: len(hook.rows) == 2, refusal=status)
    with serve(hook) as server:
        write_job(place, server, "skip_refused = true, max_rows_per_request = 1")
        place.run(*ONCE).exits(1).says(f"HTTP status {status}")
        hook.is_bad = lambda row: False
        place.run(*ONCE).exits(0)
    check_equal((hook.rows, kept(place)), (lines, []), "rows")


@pytest.mark.quick
def test_to_http_keeps_a_row_that_is_too_large_alone(place):
    lines, hook = write_lines(place, [1, 2, "x" * 5000, 4, 5]), Hook(bytes_max=1000)
    with serve(hook) as server:
        write_job(place, server, "skip_refused = true")
        place.run(*ONCE).exits(0)
    check_equal(hook.rows, lines[:2] + lines[3:], "rows")
    check_equal([row["reason"] for row in kept(place)], ["HTTP status 413: no good"], "kept")


def test_to_http_repeats_halves_and_shrunk_requests_with_their_keys(place):
    lines = write_lines(place, (f"{n:0{20 + n % 50}}" for n in range(2000)))
    hook = Hook(lambda row: int(row) % 190 == 77, bytes_max=3000)
    with serve(hook) as server:
        write_job(place, server, "skip_refused = true", per_batch=400)
        for more in (9, 21, 33, 40):
            hook.silent_at = len(server.requests) + more
            running = place.start(*ONCE)
            wait_until(lambda: len(hook.statuses) == hook.silent_at, "a request without an answer")
            running.kill()
        place.run(*ONCE).exits(0)
    check_equal(hook.rows, [row for row in lines if not hook.is_bad(row)], "rows")
    check_equal([json.loads(row["data"])[0] for row in kept(place)],
                list(filter(hook.is_bad, lines)), "kept")
    check_equal({len(bodies) for bodies in hook.bodies.values()}, {1}, "bodies of a key")


def test_to_http_skips_nothing_while_the_server_refuses_all(place):
    lines, hook = write_lines(place, range(900)), Hook(lambda row: True)
    with serve(hook) as server:
        write_job(place, server, "skip_refused = true", per_batch=300)
        place.run(*ONCE).exits(1).says("none is skipped; correct the server.*no good\n.*--skip-epoch")
        hook.is_bad = lambda row: False
        place.run(*ONCE).exits(0)
    check_equal((hook.rows, kept(place)), (lines, []), "rows")


def test_to_http_passes_batches_of_bad_rows_when_a_later_row_is_taken(place):
    lines, hook = write_lines(place, range(20)), Hook(lambda row: int(row) < 6)
    with serve(hook) as server:
        write_job(place, server, "skip_refused = true", per_batch=2, job="batch = '50ms'")
        running = place.start("run", "job.lua")
        wait_until(lambda: len(hook.rows) >= 14, "the good rows")
        running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(sorted(hook.rows, key=int), lines[6:], "rows")
    check_equal(len(kept(place)), 6, "kept")


@pytest.mark.gate
def test_to_http_does_not_wait_for_good_with_a_lone_bad_row(place):
    write_lines(place, ["bad"])
    with serve(Hook(lambda row: True)) as server:
        write_job(place, server, "skip_refused = true")
        place.run(*ONCE).exits(0).says("has refused 1 row")
    check_equal([row["data"] for row in kept(place)], ['["bad"]'], "kept")


@pytest.mark.gate("Retry-After", "conflict")
@pytest.mark.parametrize("cause", ["lost answer", "Retry-After", "crash", "conflict"])
def test_to_http_waits_after_409_unless_it_is_a_conflict(place, cause):
    def answer(request):
        if request.number == 1 and cause in ("lost answer", "crash"):
            return request.rfile.read() if cause == "crash" else None
        if request.number < 3:
            return request.answer(409, **({"Retry_After": 1} if cause == "Retry-After" else {}))
        return request.answer(200)
    write_lines(place, range(3))
    with serve(answer) as server:
        write_job(place, server)
        if cause == "crash":
            running = place.start(*ONCE)
            wait_until(lambda: server.requests, "a request")
            running.kill()
        place.run(*ONCE).exits(1 if cause == "conflict" else 0)
    check_equal(list(collections.Counter(r.headers["Idempotency-Key"] for r in server.requests)
                     .values()), [1 if cause == "conflict" else 3], "requests of each key")


@pytest.mark.parametrize("at", [1, 2])
def test_to_http_bounds_a_pause_and_says_how_long_it_is(place, at):
    write_lines(place, ["a"])
    with serve(lambda r: r.answer(503, **({"Retry_After": 1800000000} if r.number == at else {}))
               ) as server:
        write_job(place, server)
        running = place.start(*ONCE)
        running.wait_for_text(r"a pause of 1800000000 s \(Retry-After\), but the job waits only 300 s")
        running.signal(signal.SIGINT).wait()
    check_equal(len(server.requests), at, "requests")


class Index:
    """@param fail: gives the status and the type of an item's error, or None"""

    def __init__(self, fail):
        self.fail, self.documents, self.requests = fail, {}, []

    def __call__(self, request):
        lines, items = [json.loads(line) for line in request.body.splitlines()], []
        self.requests.append([document["value"] for document in lines[1::2]])
        for action, value in zip(lines[::2], self.requests[-1]):
            (verb, target), = action.items()
            status, kind = self.fail(request.number, value) or (201, None)
            if status == 201:
                self.documents[target["_id"]] = value
            items.append({verb: {"status": status, "error": {"type": kind}}})
        request.answer(200, json.dumps({"errors": True, "items": items}))


def test_to_http_sends_elasticsearch_only_the_failed_items_again(place):
    def fail(number, value):
        if number == 1:
            return 400, "index_closed_exception"
        return {"busy": (429, "es_rejected_execution_exception") if number == 2 else None,
                "wrong": (400, "document_parsing_exception"),
                "odd": (400, "illegal_argument_exception")}.get(value)
    lines, index = write_lines(place, ["a", "busy", "wrong", "odd", "b"]), Index(fail)
    with serve(index) as server:
        write_job(place, server, "format = 'elastic', skip_refused = true")
        place.run(*ONCE).exits(0).says("index_closed_exception.*waits")
    check_equal(index.requests, [lines, lines, ["busy"]], "requests")
    check_equal([(row["row"], json.loads(row["reason"])["create"]["error"]["type"])
                 for row in kept(place)],
                [(3, "document_parsing_exception"), (4, "illegal_argument_exception")], "kept")


@pytest.mark.gate
def test_to_http_keeps_a_document_that_a_pipeline_fails(place):
    write_lines(place, ["a", "b", "c"])
    index = Index(lambda _, value: (500, "fail_processor_exception") if value == "b" else None)
    with serve(index) as server:
        write_job(place, server, "format = 'elastic', skip_refused = true")
        place.run(*ONCE).exits(0).says("has refused 1 row.*fail_processor_exception")
    check_equal(sorted(index.documents.values()), ["a", "c"], "documents")
    check_equal([row["row"] for row in kept(place)], [2], "kept")


@pytest.mark.quick
def test_to_http_does_not_overwrite_a_document_with_an_older_one(place):
    write_lines(place, ["a1", "b1", "a2", "b2"])
    index = Index(lambda number, value: (429, "busy") if number == 1 and value != "a2" else None)
    with serve(index) as server:
        write_job(place, server, "format = 'elastic', key = function(l) return l:sub(1, 1) end")
        place.run(*ONCE).exits(0)
    check_equal(index.documents, {"a": "a2", "b": "b2"}, "documents")
    check_equal(index.requests[1:], [["b1", "b2"]], "repeats")


@pytest.mark.parametrize("has_key", [True, False])
@pytest.mark.parametrize("end", [signal.SIGTERM, signal.SIGKILL])
def test_a_busy_document_holds_back_only_its_key(place, has_key, end):
    def fail(_, value):
        if value in busy:
            return 503, "unavailable_shards_exception"
        return stored.append(value)

    def unpublished():
        url = re.search(r"http://[\d.:]+", running.err())[0] + "/metrics"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as answer:
            return int(re.search(rb"\ntidemill_unpublished_epochs\S* (\d+)", answer.read())[1])
    busy, stored = {"a1"}, []
    index, lines = Index(fail), write_lines(place, ["a1", "b1", "a2", *(f"c{n}" for n in range(9))])
    with serve(index) as server:
        key = ", key = function(l) return l:sub(1, 1) end" * has_key
        write_job(place, server, "format = 'elastic'" + key, 2, "batch = '20ms'")
        running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
        wait_until(lambda: "c8" in stored, "the last batch")
        wait_until(lambda: unpublished() == 1 + has_key, "only batches with waiting rows count")
        check(b"unavailable_shards_exception" in place.run("why", "job").out, "why is silent")
        running.signal(end).wait(may_die=True).says("the others go on")
        busy.clear()
        place.run(*ONCE).exits(0)
    check_equal(sorted(index.documents.values()), ["a2", "b1", "c8"] if has_key else sorted(lines),
                "documents")
    check(end == signal.SIGKILL or sorted(stored) == sorted(lines), "repeats: {}", stored)


def loki_times(server):
    return [int(entry[0]) for request in server.requests
            for stream in json.loads(request.body)["streams"] for entry in stream["values"]]


def test_to_http_keeps_equal_lines_apart_for_loki_over_batches_and_restarts(place):
    with serve(lambda r: r.rfile.read() if r.number == 2 else r.answer(204)) as server:
        write_job(place, server, "format = 'loki', time = function() return 1700000000000 end", 3)
        write_lines(place, ["same"] * 9)
        running = place.start(*ONCE)
        wait_until(lambda: len(server.requests) == 2, "a request without an answer")
        running.kill()
        place.run(*ONCE).exits(0)
        write_lines(place, ["same"] * 4, "b")
        place.run(*ONCE).exits(0)
    check_equal(sorted(set(loki_times(server))), [1700000000000000000 + n for n in range(13)],
                "times")


def test_to_http_gives_loki_no_time_in_the_future(place):
    write_lines(place, range(30))
    with serve() as server:
        write_job(place, server, "format = 'loki'", 1, "batch = '1m'")
        place.run(*ONCE).exits(0)
    times = loki_times(server)
    check_equal(sorted(set(times)), times, "the order")
    check(len(times) == 30 and times[-1] <= time.time_ns(), "times: {}", times)


def test_in_v2_a_bad_row_stops_no_other_by_default(place):
    hook = Hook(lambda row: "3" in row)
    with serve(hook) as server:
        write_job(place, server)
        place.write("job.lua", (place / "job.lua").read_text().replace("tidemill", "tidemill.v2"))
        lines = write_lines(place, range(6))
        place.run(*ONCE).exits(0).says("refused 1 row")
    check_equal((hook.rows, len(kept(place))), ([n for n in lines if n != "3"], 1), "the rows")
