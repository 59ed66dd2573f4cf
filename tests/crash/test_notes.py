"""What a receiver log keeps beside its lines survives a kill together with them: the headers of a
webhook's request, and the id from which http_stream goes on."""
import itertools
import signal

import pytest

import inlet
import oracle
from harness import DEBUG, check, check_equal, wait_until
from test_webhooks import post
from web_server import serve

KILLS = ["received_after_remove:kill@2", "received_write:kill@9", "received_after_roll:kill@3",
         "received_before_sync:kill@3", "received_after_sync:kill@3", "commit_before_write:kill@4",
         "commit_after_write:kill@4"]
SMALL = {"TIDEMILL_TEST_LOG_FILE_BYTES": "300"}


@pytest.mark.parametrize("failpoint", KILLS)
def test_a_killed_stream_of_events_loses_and_doubles_nothing(place, failpoint):
    """The stream has no end until the job was killed twice."""
    sent, last = [0], []

    def answer(request):
        after = int(request.headers.get("Last-Event-ID", 0))
        numbers = [n for n in range(after + 1, after + 4) if not last or n <= last[0]]
        sent.extend(numbers)
        events = "".join(f'id: {n}\ndata: {{"n":{n}}}\n\n' for n in numbers)
        request.answer(200 if numbers else 204, numbers and f"retry: 2\n{events}id: 0\ndata" or "",
                       Content_Type="text/event-stream")
    with serve(answer) as server:
        inlet.write(place, f"http_stream{{url = '{server.url}'}}:map(function(e) return e.n end)")
        for _ in range(2):
            place.start("run", "job.lua", program=DEBUG,
                        env={**SMALL, "TIDEMILL_FAILPOINT": failpoint}) \
                .wait(may_die=True).exits(-signal.SIGKILL)
        last.append(max(sent) + 10)
        running = place.start("run", "job.lua", program=DEBUG, env=SMALL)
        running.wait_for_text("status 204")
        wait_until(lambda: last[0] in inlet.rows(place), "the last event")
        inlet.finish(place, running, 0)
    check_equal(inlet.rows(place), list(range(1, last[0] + 1)), "rows")
    check_equal(oracle.dead_letters(place / ".tidemill/job"), [], "dead letters")


@pytest.mark.parametrize("failpoint", KILLS)
def test_a_killed_webhook_keeps_each_record_with_its_headers(place, failpoint):
    inlet.write(place, "listen('http://127.0.0.1:0/hooks'):map(function(e) local o = mill.origin() "
                       "return {e.n, o.headers['x-n'], o.query.n} end)")
    running = inlet.start(place, program=DEBUG, env={**SMALL, "TIDEMILL_FAILPOINT": failpoint})
    answered = next(n for n in itertools.count()
                    if post(running, f'{{"n":{n}}}' * 2, f"/hooks?n={n}", X_N=n) != 200)
    running.wait(may_die=True).exits(-signal.SIGKILL)
    place.run("run", "--once", "job.lua").exits(0)
    rows = inlet.rows(place)
    check(len(rows) in (2 * answered, 2 * answered + 2), "{} rows of {}", len(rows), answered)
    check_equal(rows, [[n // 2, str(n // 2), str(n // 2)] for n in range(len(rows))], "rows")
