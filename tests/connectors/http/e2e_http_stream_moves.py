"""http_stream goes on where it was: after a restart, and behind redirects."""
import base64
import signal

import pytest

import inlet
import jobs
from harness import check, check_equal, wait_until
from web_server import serve

ONCE = ("run", "--once", "--option", "batch=1h", "job.lua")
EVENTS = "text/event-stream"


def write_job(place, url, options=""):
    inlet.write(place, f"http_stream{{url = {url}, {options}}}:map(function(e) return e.n end)")


def answer_next(request):
    n = int(request.headers.get("Last-Event-ID", 0)) + 1
    request.answer(200, f'id: {n}\ndata: {{"n":{n}}}\n\nid: 99\ndata: {{', Content_Type=EVENTS)


def ids_of(server):
    return [request.headers["Last-Event-ID"] for request in server.requests]


def test_a_restart_goes_on_after_the_last_id_unless_the_url_has_changed(place):
    with serve(answer_next) as server:
        def run(query="", options=""):
            write_job(place, "mill.secret('U')", options)
            return place.run(*ONCE, env={"U": server.url + query}).exits(0)
        run()
        run()
        run()
        run("?other").says("the URL has changed")
        run("?other")
        run("?other", "resume = false")
        run("?other")
    check_equal(ids_of(server), [None, "1", "2", None, "1", None, "1"], "ids")
    check_equal(inlet.rows(place), [1, 2, 3, 1, 2, 1, 2], "rows")


@pytest.mark.gate
def test_an_id_is_kept_without_a_record_and_can_be_taken_back(place):
    bodies = ["id: 7\n\n", None, 'id: 8\ndata: "%s"\n\n' % ("x" * (16 << 20)), "id\n\n", ":\n"]

    def answer(request):
        body = bodies[request.number - 1]
        request.answer(200 if body else 410, body or "", Content_Type=EVENTS)
    with serve(answer) as server:
        write_job(place, f"'{server.url}'")
        results = [place.run(*ONCE) for _ in bodies]
    results[1].exits(1).says("resume = false")
    check_equal(ids_of(server), [None, "7", "7", "8", None], "ids")
    check_equal(len(jobs.letters_of(place)), 1, "dead letters")


@pytest.mark.gate
def test_credentials_follow_a_redirect_only_within_their_origin(place):
    def at_home(request):
        if request.path == "/back":
            answer_next(request)
        else:
            request.answer(*((301, "moved") if request.path == "/x" else (307,)),
                           Location="y" if request.path == "/x" else other.url + "?${secret:T}")
    with serve(at_home) as home, \
            serve(lambda r: r.answer(302, Location=home.url[:-1] + "back")) as other:
        write_job(place, f"'{home.url}'",
                  "format = 'sse', token = mill.secret('T'), headers = {Key = 'k'}")
        for _ in range(2):
            place.run(*ONCE, env={"T": "sesame"}).exits(0)
    check_equal([(r.path, r.headers["Authorization"], r.headers["Key"]) for r in home.requests[:3]],
                [("/x", "Bearer sesame", "k"), ("/y", "Bearer sesame", "k"), ("/back", None, None)],
                "requests")
    seen = other.requests[0]
    check("sesame" not in seen.path + str(seen.headers) and seen.headers["Key"] is None,
          "another origin got credentials")
    check_equal(seen.headers["Accept"], EVENTS, "Accept")
    check_equal(inlet.rows(place), [1, 2], "rows")


def test_a_redirect_to_a_file_or_in_a_circle_is_not_followed(place):
    place.write("records", '{"n":1}\n')
    with serve(lambda r: r.answer(302, Location=f"file://{place / 'records'}"
                                  if r.number == 1 else "/x")) as server:
        write_job(place, f"'{server.url}'")
        place.run(*ONCE).exits(1).says("only to http:// or https://")
        place.run(*ONCE).exits(1).says("more than 10 redirects")
    check_equal(len(server.requests), 12, "requests")


def test_status_204_ends_a_stream(place):
    with serve() as server:
        write_job(place, f"'{server.url}'", "format = 'sse'")
        running = place.start("run", "job.lua")
        running.wait_for_text("has ended the stream with status 204")
        running.wait_for_handler().signal(signal.SIGTERM).wait().exits(0).says_not("again in")
    check_equal(len(server.requests), 1, "requests")


def test_status_204_does_not_end_a_stream_of_lines(place):
    """A server for long polling answers so while it has nothing."""
    with serve(lambda r: r.answer(*((200, '{"n":1}\n') if r.number == 2 else (204,)))) as server:
        write_job(place, f"'{server.url}'")
        place.start("run", "job.lua")
        wait_until(lambda: inlet.rows(place) == [1], "the row after 204")


@pytest.mark.gate("http")
@pytest.mark.parametrize("start", ["http://", "//"])
def test_the_login_in_a_url_follows_a_redirect_only_within_its_origin(place, start):
    def at_home(request):
        to = home.url[:-1] + "y" if request.path == "/x" else other.url
        request.answer(302, Location=to.replace("http://", start))
    with serve(at_home) as home, serve(answer_next) as other:
        write_job(place, "mill.secret('U')")
        place.run(*ONCE, env={"U": home.url.replace("//", "//ann:p%40ss@")}).exits(0)
    login = "Basic " + base64.b64encode(b"ann:p@ss").decode()
    check_equal([r.headers["Authorization"] for r in home.requests + other.requests],
                [login, login, None], "logins")
