"""lookup against a web server of the test: how often it asks, what it caches, and what it does when
the server fails."""
import collections
import contextlib
import json
import random
import re
import shutil
import signal
import subprocess
import threading

import pytest

import oracle
from harness import DEBUG, WAIT_S, check, check_equal, wait_until
from watched import Watched
from web_server import serve

FAST = {"program": DEBUG, "env": {"TIDEMILL_TEST_LOOKUP_WAIT_MS": "50"}}


def key_of(request):
    return request.path.rpartition("/")[2]


def answer_of(key):
    return None if int(key) % 10 == 0 else {"square": int(key) ** 2}


def answer(request):
    found = answer_of(key_of(request))
    request.answer(200 if found else 404, json.dumps(found), Content_Type="application/json")


@contextlib.contextmanager
def squares(function=answer):
    with serve(function) as server:
        server.socket.listen(256)
        yield server


def asked(server):
    return collections.Counter(key_of(r) for r in list(server.requests))


def body(server, options="", path="", after=""):
    """A request that ran out of time would be made again, and tests count them."""
    return (f'job:file_stream("in", {{ format = "json" }}):lookup("k", {{ url = "{server.url}{path}'
            f'/{{key}}", timeout = "1h", {options} }}){after}:to_files("out")')


def write_job(place, text, options=""):
    place.write("job.lua", 'local mill = require "tidemill"\n'
                f'local job = mill.job("j", {{ {options} }})\n{text}\nreturn job\n')


class Input:
    """Records with their numbers."""

    def __init__(self, place):
        self.place, self.records = place, []

    def add(self, keys):
        new = [{"n": n, "k": k} for n, k in enumerate(keys, len(self.records))]
        text = "".join(json.dumps(e) + "\n" for e in new)
        (self.place / "in").mkdir(exist_ok=True)
        self.place.write("new", text).rename(self.place / f"in/{len(self.records):07}.json")
        self.records += new
        return self

    def rows(self):
        return [json.loads(line) for line in oracle.part_bytes(self.place / "out").splitlines()]

    def wanted(self, without=(), unanswered=()):
        return [{**e, "answer": answer_of(e["k"])} if answer_of(e["k"]) and e["k"] not in unanswered
                else e for e in self.records if e["k"] not in without]

    def check(self, **how):
        wanted = self.wanted(**how)
        wait_until(lambda: len(self.rows()) >= len(wanted), "all rows have come")
        check_equal(self.rows(), wanted, "the rows")


def once(place, *more, **how):
    return place.run("run", "--once", "--data", "data", *more, "job.lua", **how)


def counts(job):
    lookup, = job.json("stats")["lookups"]
    return [lookup[name] for name in ("hits", "asked", "not_found", "failed")]


def cached(job):
    return job.command("state", "--json").exits(0).out.decode().count("asked_at")


# --- how often it asks

def test_a_lookup_asks_once_for_a_key_and_after_a_kill_only_for_the_last_batch(place):
    holds, killed = threading.Event(), threading.Event()

    def function(request):
        if key_of(request) == "77" and not killed.is_set():
            holds.set()
            killed.wait(WAIT_S)
        answer(request)
    with squares(function) as server:
        write_job(place, body(server), "workers = 2")
        given = Input(place).add(n % 40 for n in range(1000))
        running = place.start("run", "--data", "data", "job.lua")
        given.check()
        given.add(n % 80 for n in range(1000))
        wait_until(holds.is_set, "the server holds a request")
        running.kill()
        killed.set()
        once(place).exits(0)
        given.check()
        times = asked(server)
        check_equal([times[str(k)] for k in range(40)], [1] * 40, "requests for committed keys")
        check_equal((times["77"], max(times.values())), (2, 2), "requests for the others")


@pytest.mark.gate
def test_concurrency_holds_for_the_whole_lookup(place):
    lock, running, most, together = threading.Lock(), [0], [0], threading.Barrier(5)

    def function(request):
        with lock:
            running[0] += 1
            most[0] = max(most[0], running[0])
        together.wait(WAIT_S)
        with lock:
            running[0] -= 1
        answer(request)
    with squares(function) as server:
        write_job(place, body(server, "concurrency = 5"), "workers = 4")
        given = Input(place).add(range(50))
        once(place).exits(0)
        given.check()
        check_equal(most[0], 5, "requests at a time")


@pytest.mark.quick("keys")
@pytest.mark.parametrize("what", ("keys", "answers"))
def test_a_lookup_has_more_than_fits_in_memory(place, what):
    def function(request):
        if what == "keys":
            return answer(request)
        found = {**(answer_of(key_of(request)) or {}), "text": "x" * 30000}
        return request.answer(200, json.dumps(found), Content_Type="application/json")
    with squares(function) as server:
        after = ":map(function(e) return { e.n, e.answer and e.answer.square or 0 } end)"
        write_job(place, body(server, after=after), 'workers = 2, shuffle_memory = "1MiB"')
        chance = random.Random(1)
        given = Input(place).add(chance.randrange(150) for _ in range(600))
        limit = {"TIDEMILL_TEST_LOOKUP_KEYS": "7"} if what == "keys" else {}
        once(place, program=DEBUG, env=limit).exits(0)
        check_equal(given.rows(), [[e["n"], e.get("answer", {"square": 0})["square"]]
                                   for e in given.wanted()], "the rows")
        check_equal(set(asked(server).values()), {1}, "requests for each key")


@pytest.mark.gate
def test_a_batch_that_runs_again_does_not_ask_again(place):
    with squares() as server:
        after = ":map(function(e) while e.k == 5 do end return e end)"
        write_job(place, body(server, after=after), 'deadline = "300ms"')
        given = Input(place).add(range(20))
        once(place).exits(0).says("the batch is run again")
        given.check(without=[5])
        check_equal(set(asked(server).values()), {1}, "requests for each key")


def test_workers_share_the_records_after_a_lookup(place):
    chance, seen = random.Random(2), []
    after = ":map(function(e) return mill.with(e, { r = math.random(1e6) }) end)"
    with squares() as server:
        write_job(place, body(server, after=after))
        given = Input(place).add([1])
        once(place).exits(0)
        for name in ("data", "out"):  # the directory's identity seeds math.random
            (place / name).rename(place / f"first-{name}")
        given.add([chance.randrange(40) for _ in range(30000)])
        for options in ("workers = 1", "workers = 3", 'workers = 2, shuffle_memory = "1MiB"'):
            for name in ("data", "out"):
                shutil.rmtree(place / name, ignore_errors=True)
                shutil.copytree(place / f"first-{name}", place / name)
            write_job(place, body(server, after=after), options)
            once(place).exits(0)
            rows = given.rows()
            seen.append([row.pop("r") for row in rows])
            check(rows == given.wanted(), "with {}, the rows are others, or out of order", options)
    check(seen[0] == seen[1] == seen[2], "math.random depends on the workers")


@pytest.mark.gate("1MiB_30")
@pytest.mark.parametrize("case", [("64MiB", "100"), ("64MiB", "30"), ("1MiB", "100"), ("1MiB", "30")])
def test_workers_share_batches_of_known_and_new_keys(place, case):
    """Records are in memory or on disk, and from the third batch on the keys may be too many."""
    with squares() as server:
        write_job(place, body(server).replace("format =", "max_records_per_batch = 12000, format ="),
                  f'workers = 3, shuffle_memory = "{case[0]}"')
        chance = random.Random(3)
        given = Input(place).add(chance.randrange(20 + n // 3000) for n in range(48000))
        once(place, program=DEBUG, env={"TIDEMILL_TEST_LOOKUP_KEYS": case[1]}).exits(0)
        check(given.rows() == given.wanted(), "the rows are others, or out of order")
        check_equal(set(asked(server).values()), {1}, "requests for each key")


@pytest.mark.gate("1")
@pytest.mark.parametrize("workers", (1, 2))
def test_repartition_deals_evenly_after_a_lookup(place, workers):
    with squares() as server:
        after = ":repartition(3000):glom():map(function(list) return #list end)"
        write_job(place, body(server, after=after), f"workers = {workers}")
        given = Input(place).add([1] * 6000)
        once(place).exits(0)
    check_equal(collections.Counter(given.rows()), {2: 3000}, "partitions by their size")


# --- the cache

@pytest.mark.gate
def test_a_test_sees_answers_expire(place):
    write_job(place, """job:queue_stream({})
   :lookup(function(k) return k end, { url = "http://127.0.0.1:1/{key}", ttl = "3s" })
   :map(function(e) return e.answer or "none" end):to_stdout()
job:test("ttl", function(t)
   t:answers { a = 1 }
   t:input("a", "b") t:advance() t:expect { 1, "none" }
   t:answers("lookup", { a = 2, b = 2, c = 2 })
   t:restart()
   t:input("a", "b", "c") t:advance() t:expect { 1, "none", 2 }
   t:input("a", "b") t:advance() t:expect { 1, "none" }
   t:input("a", "b") t:advance() t:expect { 2, 2 }
   t:advance("2s")
   t:expect_state("lookup", "c", nil)
   t:input("a") t:advance() t:expect { 2 }
end)""")
    result = place.run("test", "job.lua")
    check_equal((result.code, result.out), (0, b"# 1 passed, 0 failed\n"), result.err)


@pytest.mark.gate
def test_answers_that_stay_in_memory_expire(place):
    write_job(place, """job:queue_stream({})
   :lookup(function(k) return k end, { url = "http://127.0.0.1:1/{key}", ttl = "4s" })
   :map(function(e) return e.answer or "none" end):to_stdout()
job:test("ttl", function(t)
   for batch = 0, 11 do
      t:answers { a = batch, b = batch, c = batch < 2 and batch or nil }
      if batch > 0 then t:input("b") end
      t:input("a", "c")
      t:advance()
      local a, b = batch - batch % 4, batch - (batch - 1) % 4
      t:expect(batch == 0 and { 0, 0 } or { b, a, a == 0 and 0 or "none" })
   end
end)""")
    result = place.run("test", "job.lua")
    check_equal((result.code, result.out), (0, b"# 1 passed, 0 failed\n"), result.err)


def test_a_reload_keeps_the_answers_that_still_hold(place):
    with squares() as server:
        job, given = Watched(place, body(server)), Input(place)
        given.add([1, 10, 1]).check()
        given.add([1, 10, 2]).check()
        check_equal(counts(job), [2, 3, 1, 0], "the counts")
        check_equal(job.metric("lookup_hits_total"), [2], "the metric")
        check("2 cached, 3 asked for, 1 not found" in job.text("stats"), "stats lacks the counts")
        job.write(body(server, 'ttl = "1h", concurrency = 2'))
        job.command("reload").exits(0)
        given.add([1, 10, 2]).check()
        check_equal((len(server.requests), cached(job)), (3, 3), "requests and cached keys")
        job.write(body(server, path="/new"))
        job.command("reload").exits(0)
        check_equal(cached(job), 0, "cached keys of another url")
        given.add([1]).check()
        check_equal(counts(job)[:2], [0, 1], "hits and keys that were asked for")
        job.write(body(server, 'ttl = "200ms"', path="/new"))
        job.command("reload").exits(0)
        wait_until(lambda: cached(job) == 0, "an idle job removes the answer")
        job.write('job:file_stream("in", { format = "json" }):to_files("out")')
        job.command("reload").exits(0)


def test_a_trial_asks_for_few_keys(place):
    with squares() as server:
        job = Watched(place, 'job:file_stream("in", { format = "json" }):to_files("out")')
        given = Input(place).add(range(300))
        given.check(unanswered=range(300))
        job.write(body(server, after=":map(function(e) return e.k % 10 == 0 or e.answer.square end)"))
        job.command("reload").exits(0)
        check(len(server.requests) <= 100, "{} requests", len(server.requests))
        check("a trial asks for at most 100 keys" in job.running.err(), "it is not said")


@pytest.mark.quick
def test_the_loops_of_a_lookup_are_compiled(place):
    with squares() as server:
        after = ":filter(function(e) return e.answer.square > 4 end)"
        write_job(place, body(server, after=after))
        Input(place).add(n % 5 + 1 for n in range(5000))
        text = place.run("explain", "job.lua").exits(0).out.decode()
        check("compiled" in text and not re.search("not compiled|interpreted", text), text)


# --- errors

class Failing:
    """Answers with a status while it has one, at least for keys without their own."""

    def __init__(self, **by_key):
        self.status, self.by_key = None, by_key

    def __call__(self, request):
        status = self.by_key.get("k" + key_of(request), self.status)
        return request.answer(status) if status and "/good/" not in request.path else answer(request)


@pytest.mark.parametrize("status", (503, 500, 401, 403))
def test_a_lookup_waits_for_its_server(place, status):
    failing = Failing()
    with squares(failing) as server:
        job = Watched(place, body(server), options='deadline = "300ms"', **FAST)
        given = Input(place).add([1, 2])
        given.check()
        failing.status = status
        given.add([1, 3, 4])
        job.shows("lookup_down", f"lookup at job.lua:3.*{status}.*the batch waits", False)
        wait_until(lambda: asked(server)["3"] > 25, "it has tried more often than for a single key")
        failing.status = None
        given.check()
        job.is_rid_of("lookup_down")
        check_equal(job.running.err().count("keeps trying"), 1, "warnings")


def test_a_job_that_waits_for_a_lookup_reloads_and_stops(place):
    failing = Failing()
    with squares(failing) as server:
        job, given = Watched(place, body(server), **FAST), Input(place)
        failing.status = 503
        given.add([1, 2])
        job.running.wait_for_text("keeps trying")
        job.write(body(server, path="/bad"))
        job.command("reload").exits(1).says("503", "The previous script keeps running")
        job.write(body(server, path="/good"))
        job.command("reload").exits(0)
        given.check()
        job.write(body(server))
        job.command("reload").exits(0)
        given.add([3])
        wait_until(lambda: job.get("/ready")[0] == 503, "it waits")
        job.running.signal(signal.SIGINT).wait().exits(0)
        failing.status = None
        once(place).exits(0)
        given.check()


def test_a_job_stops_while_the_server_of_its_first_batch_is_silent(place):
    ends = threading.Event()
    with squares(lambda request: ends.wait(WAIT_S)) as server:
        write_job(place, body(server))
        Input(place).add([1])
        running = place.start("run", "--data", "data", "job.lua")
        wait_until(lambda: server.requests, "it asks")
        running.signal(signal.SIGTERM).wait(WAIT_S / 2).exits(0)
        ends.set()


def test_a_reload_is_refused_while_the_first_batch_waits_for_a_lookup(place):
    failing = Failing()
    failing.status = 503
    with squares(failing) as server:
        write_job(place, body(server))
        given = Input(place).add([1])
        running = place.start("run", "--data", "data", "job.lua")
        running.wait_for_text("keeps trying")
        write_job(place, body(server, path="/good"))
        place.run("reload", "--data", "data").exits(3).says("stop the job, and start it again")
        running.signal(signal.SIGINT).wait().exits(0)
        once(place).exits(0)
        given.check()


def test_a_key_that_keeps_failing_does_not_stop_the_others(place):
    with squares(Failing(k3=500, k4=400)) as server:
        job, given = Watched(place, body(server), **FAST), Input(place)
        given.add([1, 3, 4, 2]).check(without=[3, 4])
        tries = asked(server)["3"]
        given.add([3, 5]).check(without=[3, 4])
        check_equal([asked(server)["3"], asked(server)["4"]], [tries + 1, 1], "requests")
        check_equal(counts(job)[3], 3, "keys that have failed")
        job.running.signal(signal.SIGTERM).wait().exits(0)
        letters = oracle.dead_letters(place / "data")
        check_equal([letter["values"][0][b"n"] for letter in letters], [1, 2, 4], "dead letters")


@pytest.mark.quick("1_503")
@pytest.mark.parametrize("case", ((1, 503), (40, 500), (40, 403)))
def test_keys_whose_failures_look_like_an_outage_do_not_stop_the_others(place, case):
    bad = range(100, 100 + case[0])
    with squares(Failing(**{f"k{k}": case[1] for k in bad})) as server:
        write_job(place, body(server, "concurrency = 2"))
        given = Input(place).add([1])
        once(place).exits(0)
        given.add([*bad, 1, 2, 3])
        once(place, **FAST).exits(0)
        given.check(without=bad)


def test_a_server_that_is_down_for_many_keys_is_reported_and_a_reload_helps(place):
    bad = range(100, 120)
    with squares(Failing(**{f"k{k}": 503 for k in bad})) as server:
        job, given = Watched(place, body(server), **FAST), Input(place)
        given.add([1]).check()
        given.add(bad)
        job.shows("lookup_down", "503.*the batch waits", False)
        job.write(body(server, 'on_error = "nil"'))
        job.command("reload").exits(0)
        given.check(unanswered=bad)


@pytest.mark.gate("nil")
@pytest.mark.parametrize("mode", ("nil", "dead_letter"))
def test_a_lookup_goes_on_without_its_server_and_caches_no_error(place, mode):
    failing = Failing()
    with squares(failing) as server:
        write_job(place, body(server, f'on_error = "{mode}"'))
        given = Input(place).add([1])
        once(place).exits(0)
        failing.status = 503
        given.add([2, 1])
        once(place).exits(0).says("lookup at job.lua:3.*503")
        given.check(**{"unanswered" if mode == "nil" else "without": [2]})
        failing.status = None
        given.add([2])
        once(place).exits(0)
        check_equal(given.rows()[-1], given.wanted()[-1], "the last row")


@pytest.mark.quick("403")
@pytest.mark.parametrize("status", (401, 403))
def test_once_ends_if_waiting_cannot_help_a_lookup(place, status):
    with squares(lambda request: request.answer(status)) as server:
        write_job(place, body(server, 'headers = { Authorization = mill.secret("TOKEN") }'))
        Input(place).add([1] if status == 401 else range(10))
        result = once(place, env={"TOKEN": "sesame"})
        result.exits(1).says(f"lookup at.*{status}").says_not("sesame")


def test_a_batch_that_gives_way_to_a_reload_keeps_received_input_and_windows(place):
    def script(path):
        return f'''job:stdin {{ format = "json" }}:event_time("t", {{ unit = "ms", idle = "never" }})
   :key_by("k"):tumbling("1s"):count()
   :lookup(function(k) return k end, {{ url = "{server.url}/{path}/{{key}}" }})
   :map(function(_, v, w) return {{ w.start_ms, v.value, v.answer.square }} end):to_files("out")'''

    def send(*times):
        job.running.process.stdin.write(b"".join(b'{"k":3,"t":%d}\n' % t for t in times))
        job.running.process.stdin.flush()
    failing = Failing()
    failing.status = 503
    with squares(failing) as server:
        job, given = Watched(place, script("bad"), stdin=subprocess.PIPE, **FAST), Input(place)
        send(1, 2, 1001)
        job.running.wait_for_text("keeps trying")
        send(1002, 2000)
        job.write(script("good"))
        job.command("reload").exits(0)
        wait_until(lambda: len(given.rows()) >= 2, "two windows have closed")
        check_equal(given.rows(), [[0, 2, 9], [1000, 2, 9]], "the rows")


@pytest.mark.gate
def test_a_lone_key_that_fails_is_given_up_but_once_waits_for_a_server(place):
    failing = Failing(k3=500)
    with squares(failing) as server:
        write_job(place, body(server))
        given = Input(place).add([3])
        once(place, **FAST).exits(0)
        check_equal(len(oracle.dead_letters(place / "data")), 1, "dead letters")
        failing.status = 503
        given.add([4])
        running = place.start("run", "--once", "--data", "data", "job.lua", **FAST)
        wait_until(lambda: asked(server)["4"] > 25, "it has tried more often than for that key")
        running.signal(signal.SIGINT).wait().exits(1).says("Start again to continue")
        failing.status = None
        once(place).exits(0)
        given.check(without=[3])
