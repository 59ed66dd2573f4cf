"""How lookup asks a web server."""
import collections
import gzip
import json
import signal
import threading
import time
import urllib.parse
import zlib

import pytest

from harness import WAIT_S, Place, check, check_cost, check_equal, wait_until
from web_server import Request, serve

ONCE = ("run", "--once", "job.lua")


def write_job(place, keys, options):
    place.write("in/1.json", "".join(json.dumps({"k": key}) + "\n" for key in keys))
    place.write("job.lua", "local mill = require 'tidemill' local job = mill.job('job')\n"
                           "job:file_stream('in', {format = 'json'})\n"
                           f":lookup('k', {{{options}}}):to_stdout() return job")


def answers(result):
    return [json.loads(line).get("answer") for line in result.exits(0).out.splitlines()]


def key_of(request):
    return urllib.parse.unquote(request.path.removeprefix("/x/"))


def echo(request):
    request.answer(200, json.dumps({"key": key_of(request)}, indent=1))


def test_lookup_keeps_keys_text_in_a_url(place):
    keys = ["a/b", "../a", "a?b=c#d", "@h", "a\r\nX: y", "\0", "%41 +é", "${secret:T}", 2**53 + 1]
    with serve(echo) as server:
        write_job(place, [*keys, ".", ".."], f"url = '{server.url}/{{key}}', on_error = 'nil', "
                  "timeout = '1h', token = mill.secret('T'), headers = {['X-Team'] = 'a'}")
        check_equal(answers(place.run(*ONCE, env={"T": "sesame"})),
                    [{"key": str(key)} for key in keys] + [None, None], "the answers")
    check_equal(sorted(request.path for request in server.requests),
                sorted("/x/" + urllib.parse.quote(str(key), safe="") for key in keys), "the paths")
    check_equal({(r.headers["Authorization"], r.headers["X-Team"], r.headers["X"])
                 for r in server.requests}, {("Bearer sesame", "a", None)}, "the headers")


def test_lookup_asks_side_by_side_and_keeps_its_connections(place):
    together = threading.Barrier(4)

    def answer(request):
        ports.add(request.client_address[1])
        together.wait(WAIT_S)
        request.protocol_version = "HTTP/1.1"
        request.answer(200, "1", Content_Length=1, Connection="keep-alive")
    ports = set()
    with serve(answer) as server:
        write_job(place, range(8), f"url = '{server.url}/{{key}}', concurrency = 4, timeout = '1h'")
        running = place.start("run", "job.lua")
        wait_until(lambda: running.out().count(b"\n") == 8, "the first keys have answers")
        place.write("in/.2", "".join(f'{{"k":{n}}}\n' for n in range(8, 16))).rename(place / "in/2")
        wait_until(lambda: running.out().count(b"\n") == 16, "the other keys have answers")
        running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(len(ports), 4, "the connections")


def test_lookup_gives_another_origin_no_credentials(place):
    with serve(echo) as other:
        with serve(lambda r: r.answer(302, Location=f"{other.url}/moved")) as server:
            write_job(place, ["a"], f"url = '{server.url}/{{key}}', token = mill.secret('T')")
            check_equal(answers(place.run(*ONCE, env={"T": "sesame"})), [{"key": "moved"}], "moved")
    check_equal([r.headers["Authorization"] for r in server.requests + other.requests],
                ["Bearer sesame", None], "the tokens")


@pytest.mark.gate
def test_lookup_shows_no_secret_of_a_url(place):
    with serve(lambda request: request.answer(401, f"no {request.path}")) as server:
        write_job(place, range(100), "url = mill.secret('U'), concurrency = 1")
        place.run(*ONCE, env={"U": "http://127.0.0.1:{key}/sesame"}).exits(1, 2).says(
            "choose the server").says_not("sesame")
        place.run(*ONCE, env={"U": server.url + "/sesame/{key}"}).exits(1).says(
            "status 401").says_not("sesame")
    check(len(server.requests) < 10, "{} keys were asked after a 401", len(server.requests))


@pytest.mark.quick
def test_lookup_does_not_wait_for_each_key_of_a_silent_server(place):
    end = threading.Event()
    with serve(lambda request: end.wait(WAIT_S)) as server:
        write_job(place, range(5000), f"url = '{server.url}/{{key}}', concurrency = 4, "
                  "timeout = '200ms', on_error = 'nil'")
        check_equal(answers(place.run(*ONCE)), [None] * 5000, "the answers")
        end.set()
    check(len(server.requests) < 100, "{} keys were asked", len(server.requests))


def test_lookup_stops_while_a_request_hangs(place):
    end = threading.Event()
    with serve(lambda request: end.wait()) as server:
        write_job(place, ["a"], f"url = '{server.url}/{{key}}', timeout = '1h'")
        running = place.start("run", "job.lua")
        wait_until(lambda: server.requests, "the key is asked")
        running.signal(signal.SIGTERM).wait().exits(0)
        end.set()


@pytest.mark.gate
def test_lookup_unpacks_answers_up_to_its_limit(place: Place) -> None:
    text = b"Berlin " * 5000
    packed = gzip.compress(text)
    good = [("gzip", packed), ("X-GZIP", packed), ("deflate", zlib.compress(text)),
            ("deflate", zlib.compress(text)[2:-4]), ("gzip, deflate", zlib.compress(packed)),
            ("zstd", b"\x28\xb5\x2f\xfd\0\x58" + (len(text) * 8 + 1).to_bytes(3, "little") + text),
            ("identity", text), ("UTF-8", text)]
    bad = [("gzip", packed[:-4]), ("gzip", text), ("deflate", zlib.compress(text)[:-9]),
           ("br", text), ("gzip", gzip.compress(text + b"!" * 10)),
           ("deflate", zlib.compress(text * 99))]

    def answer(request: Request) -> None:
        coding, body = (good + bad)[int(key_of(request))]
        request.answer(200, body, Content_Type="text/plain", Content_Encoding=coding)
    with serve(answer) as server:
        write_job(place, range(len(good + bad)), f"url = '{server.url}/{{key}}', on_error = 'nil', "
                  f"max_answer_bytes = '{len(text) + 9}B', concurrency = 2")
        check_equal(answers(place.run(*ONCE)), [text.decode()] * len(good) + [None] * len(bad),
                    "the answers")


@pytest.mark.gate("auto")
@pytest.mark.parametrize("form", ["auto", "text"])
def test_lookup_takes_a_page_only_as_text(place: Place, form: str) -> None:
    pages = [("text/html", "<h1>Sign in</h1>"), ("text/html", "Please <a>sign in</a>"),
             ("application/json", "\n<!-- a -->\n<!DOCTYPE html><p>"),
             ("text/plain", '<?xml version="1.0"?><HTML lang="en">')]
    data = [("text/html", "Berlin"), ("text/html", '{"a":"</b>"}'), ("text/xml", "<a>1</a>")]

    def answer(request: Request) -> None:
        kind, body = (pages + data)[int(key_of(request))]
        request.answer(200, body, Content_Type=kind)
    with serve(answer) as server:
        write_job(place, range(7), f"url = '{server.url}/{{key}}', on_error = 'nil', "
                  f"format = '{form}'")
        check_equal(answers(place.run(*ONCE)), [body for _, body in pages + data] if form == "text"
                    else [None] * 4 + ["Berlin", {"a": "</b>"}, "<a>1</a>"], "the answers")


@pytest.mark.parametrize("count", [1, 30])
def test_lookup_loses_no_record_to_a_login_page(place: Place, count: int) -> None:
    def ask_to_log_in(request: Request) -> None:
        if request.path == "/login":
            return request.answer(200, "<html>Sign in</html>", Content_Type="text/html")
        return request.answer(303, Location="/login")
    with serve(ask_to_log_in) as server:
        write_job(place, range(count), f"url = '{server.url}/{{key}}', concurrency = 2")
        place.run(*ONCE).exits(1).says("page of HTML after a redirect")
        running = place.start("run", "job.lua")
        running.wait_for_text("page of HTML.*the batch waits")
        server.function = echo
        wait_until(lambda: running.out().count(b"\n") == count, "the keys have answers")
        check_equal(answers(running.signal(signal.SIGTERM).wait()),
                    [{"key": str(n)} for n in range(count)], "the answers")


@pytest.mark.slow
@pytest.mark.parametrize("connection", ("close", "keep-alive"))
def test_lookup_asks_5000_keys_of_a_slow_server_once_each(place, connection):
    def answer(request):
        time.sleep(0.05)
        asked[request.path] += 1
        request.protocol_version = "HTTP/1.1"
        request.answer(200, "1", Content_Length=1, Connection=connection)
    asked = collections.Counter()
    with serve(answer) as server:
        write_job(place, (n % 5000 for n in range(100000)), f"url = '{server.url}/{{key}}'")
        since = time.monotonic()
        result = place.run(*ONCE)
        seconds = time.monotonic() - since
    check_equal(answers(result), [1] * 100000, "the answers")
    check_equal((len(asked), set(asked.values())), (5000, {1}), "the requests")
    check_cost(seconds < 10, "it took {:.1f} s", seconds)
