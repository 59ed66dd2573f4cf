"""to_http, with servers that act as a webhook, as Loki and as Elasticsearch."""
import json
import random
import signal
import time

import pytest

from harness import SLOW, check, check_equal, wait_until
from web_server import serve

ONCE = ("run", "--once", "job.lua")


def write_job(place, server, options="", stream="queue_stream{{1, 2, 3, 4, 5}}"):
    place.write("job.lua", "local mill = require 'tidemill' local job = mill.job('job')\n"
                           f"job:{stream}:to_http{{url = '{server.url}', {options}}} return job")


def bodies(server):
    return [json.loads(request.body) for request in server.requests]


def keys(server):
    return [request.headers["Idempotency-Key"] for request in server.requests]


def test_to_http_repeats_only_the_failed_request_with_its_key(place):
    def answer(request):
        request.time = time.monotonic()
        if request.number == 2:
            request.answer(429, Retry_After=1)
        elif request.number != 3:  # that answer is lost
            request.answer(200)
    with serve(answer) as server:
        write_job(place, server, "max_rows_per_request = 2, token = mill.secret('T')")
        place.run(*ONCE).exits(2).says("has no value")
        place.run(*ONCE, env={"T": "sesame"}).exits(0).says("429; the job waits", "works again")
    check_equal(bodies(server), [[1, 2], [3, 4], [3, 4], [3, 4], [5]], "bodies")
    check_equal([keys(server).index(key) for key in keys(server)], [0, 1, 1, 1, 4], "keys")
    check(server.requests[2].time - server.requests[1].time >= 1, "Retry-After was ignored")
    check_equal(server.requests[0].headers["Authorization"], "Bearer sesame", "the token")


def test_to_http_sends_refused_rows_as_the_corrected_script_says(place):
    def answer(request):
        request.answer(200 if request.body in b"1245" else 400, "invalid_payload")
    with serve(answer) as server:
        write_job(place, server)
        place.run(*ONCE).exits(1).says(
            r"batch \d+ cannot be published: .*status 400: invalid_payload.*\nTo give .*--skip-epoch")
        write_job(place, server, "format = 'single', skip_refused = true")
        place.run(*ONCE).exits(0).says("refused.*invalid_payload")
    check_equal(bodies(server), [[1, 2, 3, 4, 5], 1, 2, 3, 4, 3, 5], "bodies")


def test_to_http_stops_on_a_signal_while_the_server_is_silent(place):
    with serve(lambda r: r.rfile.read() if r.number == 1 else r.answer(200)) as server:
        write_job(place, server, "timeout = '1h'")
        running = place.start(*ONCE)
        wait_until(lambda: server.requests, "a request")
        running.signal(signal.SIGINT).wait()
        place.run(*ONCE).exits(0)
    check_equal(keys(server), keys(server)[:1] * 2, "keys")


@pytest.mark.gate
def test_to_http_gives_loki_streams_in_which_equal_lines_differ(place):
    with serve() as server:
        write_job(place, server, "format = 'loki', labels = function(e) return {app = e.app} end,"
                                 "time = function() return 1700000000000 end",
                  "queue_stream{{{app = 'a'}, {app = 'a'}, {app = 5}, {app = 'b'}}}")
        place.run(*ONCE).says("the label app must be a string")
    check_equal(bodies(server), [{"streams": [
        {"stream": {"app": "a"}, "values": [["1700000000000000000", '{"app":"a"}'],
                                            ["1700000000000000001", '{"app":"a"}']]},
        {"stream": {"app": "b"}, "values": [["1700000000000000002", '{"app":"b"}']]}]}], "bodies")


def test_to_http_fills_a_busy_elasticsearch_once(place):
    index = {}

    def bulk(request):
        lines, items = [json.loads(line) for line in request.body.splitlines()], []
        for action, document in zip(lines[::2], lines[1::2]):
            name = action["create"]["_id"]
            status = 409 if name in index else 429 if len(index) >= 2 * request.number else 201
            index.update({name: document} if status == 201 else {})
            items.append({"create": {"_id": name, "status": status}})
        request.answer(200, json.dumps({"errors": True, "items": items}))
    with serve(bulk) as server:
        write_job(place, server, "format = 'elastic'")
        place.run(*ONCE).exits(0).says("did not store 3 of the documents")
    check_equal(list(index.values()), [{"value": n} for n in range(1, 6)], "documents")


def test_to_http_gives_each_row_one_key_despite_kills(place):
    kills, chance = 30 if SLOW else 3, random.Random(1)
    lines = [str(n) for n in range(200 * kills)]
    place.write("in/a", "\n".join(lines) + "\n")
    with serve(lambda r: r.rfile.read() if r.number == last else r.answer(200)) as server:
        write_job(place, server, "max_rows_per_request = 7",
                  "text_file_stream('in', {max_records_per_batch = 30})")
        for _ in range(kills):
            last = len(server.requests) + chance.randint(1, 25)
            running = place.start(*ONCE)
            wait_until(lambda: len(server.requests) == last, "a request waits for its answer")
            running.kill()
        place.run(*ONCE).exits(0)
    check_equal(sum(dict(zip(keys(server), bodies(server))).values(), []), lines, "rows")


@pytest.mark.quick
def test_to_http_hides_the_path_of_a_secret_url_that_the_server_quotes(place):
    def answer(request):
        request.answer(404, f"Cannot POST {request.path.partition('?')[0]} ({request.path})")
    with serve(answer) as server:
        write_job(place, server, "url = mill.secret('HOOK')")
        result = place.run(*ONCE, env={"HOOK": server.url + "/sesame?key=sesame"})
    result.exits(1).says("Cannot POST").says_not("sesame")


def test_the_log_ends_a_servers_answer_before_the_advice(place):
    with serve(lambda request: request.answer(400, "no")) as server:
        write_job(place, server)
        place.start("run", "job.lua").wait_for_text(r"status 400: no\.\sTo give its rows up")
