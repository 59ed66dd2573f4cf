"""`tidemill retry` together with other features, and what is said of a retry."""
import http.client
import json

import pytest

import inlet
import jobs
from harness import check, check_equal, wait_until
from past_jobs import Job, lines_of
from retrying import rows, waiting
from watched import Watched
from web_server import serve

LAX = 'batch = "20ms", max_error_ratio = 1'
T = 1700000040
TIMED = 'events:event_time("t", {unit = "s", max_delay = "1m", idle = "never"})'


def retry(place, *names):
    answer = json.loads(place.run("retry", "job", "--json").exits(0).out)
    return tuple(answer.get(name) for name in names)


def test_a_letter_of_a_webhook_keeps_its_request(place):
    source = ('listen("http://127.0.0.1:0/in"):map(function(e) assert(%s or e.n == 1) '
              'local o = mill.origin() return {e.n, o.headers["X-Kind"], o.query.q} end)')
    inlet.write(place, source % "false", "max_error_ratio = 1")
    running = inlet.start(place)
    connection = http.client.HTTPConnection("127.0.0.1", running.port)
    for body, kind in (('[{"n": 1},\n {"n":\n 2}]', "array"), ('{"n": 3}', "object")):
        connection.request("POST", f"/in?q={len(kind)}", body, {"X-Kind": kind})
        with connection.getresponse() as response:
            check_equal(response.status, 200, response.read().decode())
    connection.close()
    wait_until(lambda: len(waiting(place)) == 2, "the letters")
    check_equal(retry(place, "fed", "failed"), (2, 2), "the running job, without a fix")
    inlet.finish(place, running, 1)
    inlet.write(place, source % "true", "max_error_ratio = 1")
    check_equal(retry(place, "fed", "failed"), (2, 0), "the stopped job")
    check_equal(rows(place, "out"), [[1, "array", "5"], [2, "array", "5"], [3, "object", "6"]], "rows")
    place.run("history", "job", "--check").exits(0)


@pytest.mark.gate("key")
@pytest.mark.parametrize("fault", ("key", "server", "after"))
def test_a_letter_of_a_lookup_gets_its_answer(place, fault):
    is_mended = False

    def answer(request):
        key = request.path.rpartition("/")[2]
        fails = fault == "server" and key == "b" and not is_mended
        request.answer(400 if fails else 200, json.dumps({"v": key.upper()}),
                       Content_Type="application/json")

    def body(bug):
        return (TIMED + f':lookup(function(e) assert("{bug}" ~= "key" or e.k ~= "b") return e.k end, '
                f'{{url = "{server.url}/{{key}}", on_error = "dead_letter"}})\n'
                f':map(function(e) assert("{bug}" ~= "after" or e.k ~= "b") return e end)\n'
                ':key_by(function(e) return e.answer.v end):tumbling("1m"):count()\n'
                ':map(function(k, n, w) return {k, n, w.start_ms / 1000} end):to_files("out")')

    with serve(answer) as server:
        job = Job(place, body(fault), LAX)
        job.once([{"k": k, "t": T + 1} for k in "abb"], "--keep-open")
        check_equal(retry(place, "fed", "failed"), (2, 2), "a retry without a fix")
        is_mended = True
        job.save(body(""))
        check_equal(retry(place, "fed", "failed", "late"), (2, 0, 0), "the retry")
        job.once([])
    check_equal(sorted(rows(place, "out")), [["A", 1, T], ["B", 2, T]], "the windows")
    job.ask("history", "--check").exits(0)


ORDERED = {
    "alert": ('alert{when = function(e) BUG(e, "in") return e.n > 1 end}'
              ':map(function(a) BUG(a, "after") return a.key end)'),
    "match": ('match({{"one", function(e) return e.n == 1 end}, {"two", function(e) BUG(e, "in") '
              'return e.n == 2 end}}, {within = "1h"}):map(function(m) BUG(m, "after") return m.key end)'),
}


@pytest.mark.parametrize(
    "case",
    tuple(f"{kind} {at}" for kind in ORDERED for at in ("before", "in", "after")))
def test_letters_of_alert_and_match_are_fed_or_repaired(place, case):
    kind, at = case.split()

    def body(bug):
        return (f'local function BUG(e, at) assert(at ~= "{bug}" or e.n == 1 or e.n == 0) end\n'
                f'{TIMED}:map(function(e) BUG(e, "before") return e end):key_by("k")'
                f':{ORDERED[kind]}:to_files("out")')

    job = Job(place, body(at), LAX)
    events = [{"k": "a", "n": 1, "t": T}, {"k": "a", "n": 2, "t": T + 1}]
    job.once(events + [{"k": "z", "n": 0, "t": T + 500}] * (at != "before"), "--keep-open")
    check_equal((len(waiting(place)), rows(place, "out")), (1, []), "with the bug")
    job.save(body(""))
    check_equal(retry(place, "fed", "failed", "passed", "since"),
                (0, 0, 1, "batch:1") if at == "in" else (1, 0, 0, None), "the retry")
    if at == "in":
        job.ask("reload", "--since", "batch:1", "--yes").exits(0)
    job.once([])
    check_equal((waiting(place), rows(place, "out")), ([], ["a"]), "without the bug")
    job.ask("history", "--check").exits(0)


def test_a_running_job_counts_retries_and_says_that_its_file_has_changed(place):
    body = ('job:file_stream("in", {format = "json"}):map(function(e) assert(e.n < %d) return e end)'
            ':to_files("out")')
    job = Watched(place, body % 1, options="max_error_ratio = 1")
    place.write(".new", lines_of({"n": n} for n in range(4))).rename(place / "in" / "1")
    wait_until(lambda: sum(len(path.read_text().splitlines())
                           for path in (place / "data").glob("dead_letters/part-*")) == 3, "the letters")
    job.write(body % 3)
    job.command("retry").exits(0).says("job.lua has changed.*tidemill reload")
    job.command("reload").exits(0)
    job.command("retry", "--check").exits(0)
    check("has changed" not in job.command("retry").exits(0).err, "after the reload")
    wait_until(lambda: job.metric("retried_dead_letters_total") == [6], "all are counted")
    check_equal(job.metric("retried_failures_total"), [4], "those that failed again")


def test_diff_counts_a_record_once_however_often_it_fails(place):
    body = 'events:map(function(e) assert(e.n < %d) return e.n end):to_files("out")'
    job = Job(place, body % 1, LAX)
    job.once([{"n": n} for n in range(4)])
    retry(place)

    def failed(limit, since):
        end = job.ask("diff", job.save(body % limit, "new.lua"), "--since", since, "--json")
        return [json.loads(end.out)["failed"][name] for name in ("before", "after", "new", "gone")]

    check_equal(failed(1, "all"), [3, 3, 0, 0], "the same script")
    check_equal(failed(3, "all"), [3, 1, 0, 2], "a better one")
    check_equal(failed(3, "batch:2"), [3, 1, 0, 2], "only the retry")


@pytest.mark.gate
def test_late_letters_come_with_the_repair_that_helps(place):
    body = (TIMED + ':map(function(e) assert(%s or not e.bad) return e end):key_by("k")\n'
            ':tumbling("1m"):count():values():to_files("out")')
    job = Job(place, body % "false", LAX)
    job.once([{"k": "a", "t": T}], "--keep-open")
    job.once([{"k": "a", "t": T + 1, "bad": True}] * 2, "--keep-open")
    job.once([{"k": "a", "t": T + 500}], "--keep-open")
    job.save(body % "true")
    end = job.ask("retry").exits(0).says("2 records were late")
    check(b"`tidemill reload job --since batch:2`" in end.out, "it says {}", end.out)
    check("max_jump" not in end.err and "--reset-time" not in end.err, "it warns {}", end.err)
    for padding in ("", "--"):
        job.save(body % "true" + padding)
        job.ask("reload", "--since", "batch:2", "--yes").exits(0)
        check_equal([e["text"] for e in job.past()["entries"] if e["kind"] == "retry"],
                    ["2 dead letters were retried; after a repair, 2 needed no retry"], "history")
    check_equal(rows(place, "out"), [1, 3], "the window, and its correction")
    check_equal(list(jobs.data_of(place).glob("late/part-*")), [], "late records")
