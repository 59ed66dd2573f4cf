"""http_stream, with servers that stall, break off and refuse."""
import time

import inlet
import jobs
from harness import check_equal
from web_server import serve


def write_job(place, server, options=""):
    inlet.write(place, f"http_stream{{url = '{server.url}', {options}}}"
                       ":map(function(e) return e.n end)")


def test_an_http_stream_connects_again_after_a_break(place):
    def answer(request):
        if request.number == 1:
            request.answer(200, '{"n":1}\r\n\r\n{"n"', Content_Length=99)
        elif request.number == 3:
            request.answer(200, '\r\n{"n":2}\r\n')
            request.rfile.read()
    with serve(answer) as server:
        write_job(place, server, "token = mill.secret('T')")
        running = place.start("run", "job.lua", env={"T": "sesame"})
        inlet.finish(place, running, 2).says("connecting again in", "connected")
    check_equal(inlet.rows(place), [1, 2], "rows")
    check_equal([letter["record"] for letter in jobs.letters_of(place)], [b'{"n"'], "dead letters")
    check_equal(server.requests[2].headers["Authorization"], "Bearer sesame", "the token")


def test_an_http_stream_of_events_goes_on_after_the_last_id_when_it_stalls(place):
    def answer(request):
        n = int(request.headers.get("Last-Event-ID", 0)) + 1
        request.answer(200, f'retry: 1\n\nid: {n}\ndata: {{"n":\ndata: {n}}}\n\nid: 99\ndata: {{\n',
                       Content_Type="text/event-stream; charset=utf-8")
        request.rfile.read()
    with serve(answer) as server:
        write_job(place, server, "timeout = '300ms'")
        inlet.finish(place, place.start("run", "job.lua"), 3).says("Timeout")
    check_equal(inlet.rows(place)[:3], [1, 2, 3], "rows")


def test_an_http_stream_that_is_limited_waits_and_can_be_stopped(place):
    with serve(lambda request: request.answer(429, "slow down", Retry_After=900)) as server:
        write_job(place, server)
        running = place.start("run", "job.lua")
        running.wait_for_text("429: slow down; connecting again in 900 s")
        inlet.finish(place, running.wait_for_handler(), 0)
    check_equal(len(server.requests), 1, "requests")


def test_an_http_stream_makes_one_request_with_once(place):
    once = ("run", "--once", "--option", "batch=1h", "job.lua")
    with serve(lambda r: r.answer(401 if r.number == 1 else 200, '{"n":1}')) as server:
        write_job(place, server)
        place.run(*once).exits(1).says("/x: HTTP status 401")
        place.run(*once).exits(0)
    check_equal(inlet.rows(place), [1], "rows")


def test_a_server_that_is_polled_and_has_nothing_is_quiet_and_not_down(place):
    def answer(request):
        time.sleep(0.5)
        request.answer(200, 'retry: 1\n\ndata: {"t":1700000040000}\n\n' if request.number == 1 else "",
                       Content_Type="text/event-stream")
    with serve(answer) as server:
        inlet.write(place, f"http_stream{{url = '{server.url}'}}:event_time('t', {{idle = '1s'}})"
                           ":key_by('t'):tumbling('1s'):count():values()")
        inlet.finish(place, place.start("run", "job.lua"), 1)
    check_equal(inlet.rows(place), [1], "rows")
