"""What a webhook takes beside plain JSON: headers and query, gzip, forms and signatures."""
import base64
import gzip
import hashlib
import hmac
import json
import socket
import urllib.parse

import pytest

import inlet
import jobs
from harness import check, check_equal, wait_until
from test_webhooks import URL, post

FORM = "application/x-www-form-urlencoded"
ORIGIN = (":map(function(e) local o = mill.origin() assert(not e.bad, 'is bad') "
          "return {n = e.n, headers = o.headers, query = o.query, "
          "event = o.headers['X-Event']} end)")


def exchange(running, request, half_close=False):
    """@return the first line of the answer"""
    with socket.create_connection(("127.0.0.1", running.port)) as peer:
        peer.sendall(request)
        if half_close:
            peer.shutdown(socket.SHUT_WR)
        with peer.makefile("rb") as answer:
            return answer.readline().strip()


def raw(body, target=b"/hooks", headers=b""):
    return (b"POST %s HTTP/1.1\r\nHost: a\r\n%sContent-Length: %d\r\n\r\n%s"
            % (target, headers, len(body), body))


def stored(place):
    return b"".join(path.read_bytes() for path in jobs.data_of(place).rglob("*") if path.is_file())


@pytest.mark.quick
def test_headers_and_query_survive_a_kill_without_the_credentials(place):
    token = "open/sesame+1"
    inlet.write(place, f"listen({URL}, {{token = mill.secret('T')}}){ORIGIN}")
    running = place.start("run", "--clock", "manual", "job.lua", env={"T": token})
    running.wait_for_text(r"listening on \S+\n")
    running.port = int(running.err().split("127.0.0.1:")[-1].split("/")[0])
    quoted = urllib.parse.quote(token, safe="").encode()
    headers = (b"X-Event: push\r\nVia: 1\r\nvia: 2\r\nCookie: crumb=1\r\nX-Copy: %s\r\n"
               b"X-Original-URI: /hooks?token=%s\r\n" % (token.encode(), quoted))
    check_equal(exchange(running, raw(b'[{"n":1},{"n":2}]', b"/hooks?a=x+y%26&a=2&flag&token="
                                      + quoted, headers)), b"HTTP/1.1 200 OK", "the answer")
    bearer = b"Authorization: Bearer %s\r\nX-Event: ping\r\n" % token.encode()
    exchange(running, raw(b'{"n":3}{"bad":1}', headers=bearer))
    running.kill()
    check(b"sesame" not in stored(place) and b"crumb" not in stored(place), "credentials are kept")
    place.run("run", "--once", "job.lua", env={"T": token}).exits(0, 4)
    first = {"event": "push", "query": {"a": "x y&", "flag": ""},
             "headers": {"host": "a", "x-event": "push", "via": "1, 2", "content-length": "17"}}
    request = {"query": {}, "headers": {"host": "a", "x-event": "ping", "content-length": "16"}}
    check_equal(inlet.rows(place), [{"n": 1, **first}, {"n": 2, **first},
                                    {"n": 3, "event": "ping", **request}], "rows")
    letters = [json.loads(line) for path in (jobs.data_of(place) / "dead_letters").glob("[!.]*")
               for line in path.read_bytes().splitlines()]
    check_equal([letter["request"] for letter in letters], [request], "requests of dead letters")


def test_each_record_has_its_own_request_among_many_large_ones(place):
    inlet.write(place, f"listen({URL}, {{format = 'text'}}):flat_map(mill.words):map(function(w) "
                       "return {w, mill.origin().query.n, #mill.origin().headers.pad} end)")
    running = place.start("run", "--clock", "manual", "job.lua")
    running.wait_for_text(r"listening on \S+\n")
    running.port = int(running.err().split("127.0.0.1:")[-1].split("/")[0])
    for n in range(150):
        check_equal(post(running, f"{n} {n}\n{n}", f"/hooks?n={n}", Pad="x" * (20000 + n)), 200, n)
    running.kill()
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(inlet.rows(place), [[str(n), str(n), 20000 + n] for n in range(150)
                                    for _ in range(3)], "rows")


def test_headers_are_kept_once_a_script_asks_and_a_reload_is_tried_with_them(place):
    inlet.write(place, f"listen({URL})")
    running = inlet.start(place)

    def send(n):
        check_equal(post(running, json.dumps({"n": n}), X_Event=f"event{n}"), 200, "the status")
        wait_until(lambda: len(inlet.rows(place)) == n, "its row")
    send(1)
    check(b"event1" not in b"".join(log.read_bytes() for log in
                                    jobs.data_of(place).glob("received/*/*")), "a header is kept")
    for n, how in (2, ""), (3, ":upper()"):
        inlet.write(place, f"listen({URL}):map(function() "
                           f"return mill.origin().headers['x-event']{how} or 'none' end)")
        place.run("reload", "job").exits(0)
        send(n)  # to the same port
    inlet.write(place, f"listen({URL}):map(function() return #mill.origin().headers.other end)")
    place.run("reload", "job").exits(1, 2, 3).says("tried on the latest records")
    inlet.finish(place, running, 3)
    check_equal(inlet.rows(place), [{"n": 1}, "event2", "EVENT3"], "rows")


def test_a_test_gives_each_line_its_request_in_each_batch(place):
    place.write("job.lua", f"""local mill = require "tidemill"
        local job = mill.job("job")
        job:listen({URL}, {{format = "text"}})
           :map(function(s) return s .. (mill.origin().headers.a or "-") end):to_stdout()
        job:test("requests", function(t)
           for _ = 1, 4 do
              t:input(t:message {{value = "1", headers = {{A = "x"}}}}, "2",
                      t:message {{value = "3", headers = {{a = "y"}}}})
              t:advance()
              t:expect {{"1x", "2-", "3y"}}
           end
        end)
        return job""")
    place.run("test", "job.lua").exits(0)


def test_a_body_may_be_gzip_up_to_the_limit(place):
    inlet.write(place, f"listen({URL}):map(function(e) return e.n end)")
    running = inlet.start(place)
    one, full = gzip.compress(b'{"n":1}'), b'{"n":3}'.ljust(16 << 20)
    bodies = [one + gzip.compress(b'{"n":2}'), one[:-3], b'{"n":0}', one + b"rest",
              gzip.compress(full + b" ", 1), gzip.compress(full, 1)]
    check_equal([post(running, body, Content_Encoding="gzip") for body in bodies],
                [200, 400, 400, 400, 413, 200], "statuses")
    inlet.finish(place, running, 3).says("16 MiB when it is unpacked", "is not gzip")
    check_equal(inlet.rows(place), [1, 2, 3], "rows")


def test_a_form_is_a_record(place):
    inlet.write(place, f"listen({URL})")
    running = inlet.start(place)
    fields = {"text": 'søen "x"\n& more', "a b": "", "to": ["1", "2"]}
    payload = {"ref": "main", "size": 2}
    parts = ('--b 1\r\nContent-Disposition: form-data; filename="a;name=x"; name="f"\r\n'
             'Content-Type: text/plain\r\n\r\nl1\r\nl2\r\n'
             '--b 1\r\ncontent-disposition: form-data; name=g\r\n\r\n\r\n--b 1--\r\n')
    for body, kind, status in [
            (urllib.parse.urlencode(fields, doseq=True), FORM + "; charset=utf-8", 200),
            (urllib.parse.urlencode({"payload": json.dumps(payload, indent=1)}), FORM, 200),
            ("payload=text", FORM, 200), ('{"curl":"a=b+c"}', FORM, 200),
            (parts, 'multipart/form-data; boundary="b 1"', 200),
            (parts[:-8], 'multipart/form-data; boundary="b 1"', 400),
            ("payload=%7B", FORM, 400), ("a=%e9", FORM, 400), ("hello", FORM, 400),
            ("a=1", "text/plain", 400), ("a=1&" * 10001, FORM, 400)]:
        check_equal(post(running, body, Content_Type=kind), status, body[:40])
    inlet.finish(place, running, 5).says("more than 10000 fields")
    check_equal(inlet.rows(place), [fields, payload, {"payload": "text"}, {"curl": "a=b+c"},
                                    {"f": "l1\r\nl2", "g": ""}], "rows")


def test_a_form_is_in_the_encoding_of_its_source(place):
    inlet.write(place, f"listen({URL}, {{encoding = 'latin1'}})")
    running = inlet.start(place)
    check_equal(post(running, b"s%F8=\xe9", Content_Type=FORM), 200, "the status")
    inlet.finish(place, running, 1)
    check_equal(inlet.rows(place), [{"sø": "é"}], "rows")


def test_only_a_body_with_its_signature_counts(place):
    secret = "It's a secret"
    inlet.write(place, f"listen({URL}, {{signature = {{header = 'X-Sig', "
                       f"secret = mill.secret('S')}}}}){ORIGIN}")
    running = inlet.start(place, env={"S": secret})

    def sign(body, key=secret):
        return hmac.digest(key.encode(), body, hashlib.sha256)
    body, packed = b'{"n":1}', gzip.compress(b'{"n":2}')
    good = sign(body).hex()
    wrong = [sign(body, "other").hex(), sign(body + b" ").hex(), good[:-2], good + "00", "",
             good[:-1] + ("0" if good[-1] != "0" else "1")]
    check_equal({post(running, body, X_Sig="sha256=" + text) for text in wrong}
                | {post(running, body), post(running, packed, Content_Encoding="gzip",
                                             X_Sig=sign(b'{"n":2}').hex())}, {401}, "statuses")
    for text in "sha256=" + good, good.upper(), base64.b64encode(sign(body)).decode():
        check_equal(post(running, body, X_Sig=text), 200, text)
    check_equal(post(running, packed, Content_Encoding="gzip", X_Sig=sign(packed).hex()), 200,
                "the status of a packed body")
    stats = json.loads(place.run("stats", "job", "--json").exits(0).out)
    check_equal([source["refused"] for source in stats["sources"]], [8], "refusals")
    result = inlet.finish(place, running, 4).says("refused 8 times", "in the header X-Sig")
    result.says_not(secret)
    check_equal([(row["n"], "x-sig" in row["headers"]) for row in inlet.rows(place)],
                [(1, False)] * 3 + [(2, False)], "rows")
    check(secret.encode() not in stored(place), "the secret is kept")


def test_a_byte_order_mark_a_whole_url_and_a_half_closed_connection_are_taken(place):
    inlet.write(place, f"listen({URL}):map(function(e) return e.n end)")
    running = inlet.start(place)
    answers = [exchange(running, raw(b'\xef\xbb\xbf{"n":1}')),
               exchange(running, raw(b'{"n":2}', b"http://127.0.0.1:%d/hooks?a=/" % running.port))]
    answers += [exchange(running, raw(b'{"n":3}'), half_close=True) for _ in range(20)]
    check_equal(answers, [b"HTTP/1.1 200 OK"] * 22, "answers")
    inlet.finish(place, running, 22)
    check_equal(inlet.rows(place), [1, 2] + [3] * 20, "rows")
