"""listen("http://..."): what was answered with 200 counts once, and nothing that was refused."""
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import random
import re
import socket

import pytest

import inlet
from harness import DEBUG, SLOW, check, check_equal, wait_until

URL = "'http://127.0.0.1:0/hooks'"


def post(running, body, path="/hooks", method="POST", **headers):
    """@return the status; None if there is no answer"""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", running.port)) as client:
        with contextlib.suppress(OSError, http.client.HTTPException):
            client.request(method, path, body, {k.replace("_", "-"): v for k, v in headers.items()})
            return client.getresponse().status


def test_a_webhook_takes_objects_and_refuses_the_rest(place):
    inlet.write(place, f"listen({URL}):map(function(e) return e.n end)")
    running = inlet.start(place)
    for body in ('{\n "n": 1\n}', '[{"n":2}, {"n":3}]', '{"n":4}\r\n{"n":5}', "", "[]"):
        check_equal(post(running, body), 200, body)
    check_equal([post(running, '{"n":0} {'), post(running, "", "/other"),
                 post(running, "", method="GET"), post(running, "", Origin="null"),
                 post(running, "", Content_Encoding="br"),
                 post(running, "", Content_Length=1 << 25)],
                [400, 404, 405, 403, 415, 413], "statuses")
    inlet.finish(place, running, 5).says("does not consist of JSON objects", "refused 6 times")
    check_equal(inlet.rows(place), [1, 2, 3, 4, 5], "rows")


def test_a_webhook_has_its_token_in_a_header_or_the_url(place):
    inlet.write(place, f"listen({URL}, {{format = 'text', token = mill.secret('T')}})")
    running = inlet.start(place, env={"T": "a/b+c"})
    check_equal([post(running, ""), post(running, "", "/hooks?token=a"),
                 post(running, "1\n2", Authorization="Bearer a/b+c"),
                 post(running, "3\n", "/hooks?token=a%2Fb%2Bc")], [401, 401, 200, 200], "statuses")
    for spelling in "a/b+c", "a/b%2Bc", "a%2fb%2bc":
        check_equal(post(running, "", "/hooks?token=" + spelling), 200, spelling)
    inlet.finish(place, running, 3)
    check_equal(inlet.rows(place), ["1", "2", "3"], "rows")


@pytest.mark.parametrize("failpoint", ["received_write:kill@1", "received_write:eio@1"])
def test_a_webhook_that_is_not_stored_is_not_acknowledged(place, failpoint):
    inlet.write(place, f"listen({URL})")
    running = inlet.start(place, program=DEBUG, env={"TIDEMILL_FAILPOINT": failpoint})
    check(post(running, "{}") in (None, 503), "it was acknowledged")
    running.wait(may_die=True).exits(1, -9)


def test_a_reload_changes_and_removes_sources_that_listen(place):
    def write_job(token):
        inlet.write(place, f"listen({URL}, {{token = '{token}'}}):union("
                           f"job:listen('syslog://127.0.0.1:0', {{token = '{token}'}}),"
                           f"job:flume{{port = 0, token = '{token}'}})")
    write_job("a")
    running = inlet.start(place)
    running.wait_for_text("listening on flume")
    write_job("b")
    place.run("reload", "job").exits(0)
    running.wait_for_text("(?s)listening on flume.*listening on flume")
    running.port = int(re.findall(r"listening on http\S+:(\d+)", running.err())[-1])
    check_equal([post(running, "", "/hooks?token=" + t) for t in "ab"], [401, 200], "statuses")
    inlet.write(place, "rate_stream()")
    place.run("reload", "job").exits(0)
    inlet.finish(place, running, 1)


def test_a_reload_changes_the_protocol_of_a_port(place):
    with socket.socket() as reserved:  # it does not listen, but keeps other tests off the port
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        address = "%s:%d" % reserved.getsockname()
        inlet.write(place, f"listen('tcp://{address}')")
        running = inlet.start(place)
        inlet.write(place, f"listen('http://{address}/hooks')")
        place.run("reload", "job").exits(0)
    check_equal(post(running, "{}"), 200, "the status")
    inlet.finish(place, running, 1)


def test_acknowledged_webhooks_survive_kills_and_reloads(place):
    numbers, acknowledged, chance = itertools.count(), [], random.Random(2)

    def send(running):
        for n in numbers:
            if post(running, json.dumps([{"n": n}] * 3)) != 200:
                return
            acknowledged.append(n)
    source = f"listen({URL}):map(function(e) return e.n + %d * 0 end)"
    for turn in range(30 if SLOW else 3):
        inlet.write(place, source % 0)
        running = inlet.start(place)
        with concurrent.futures.ThreadPoolExecutor(4) as pool, contextlib.ExitStack() as stack:
            stack.callback(running.kill)
            pool.map(send, [running] * 4)
            if turn % 3 == 0:
                inlet.write(place, source % 1)
                place.run("reload", "job").exits(0)
            wanted = len(acknowledged) + chance.randint(5, 100)
            wait_until(lambda: len(acknowledged) >= wanted, "more answers")
    place.run("run", "--once", "job.lua").exits(0)
    counts = collections.Counter(inlet.rows(place))
    check_equal(set(acknowledged) - set(counts), set(), "lost requests")
    check_equal(set(counts.values()), {3}, "records of each request")
