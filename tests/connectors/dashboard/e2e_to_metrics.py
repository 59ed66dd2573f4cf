"""to_metrics. /metrics is read by the grammar of Prometheus' text format."""
import json
import re
import signal
import urllib.request

from harness import check, check_equal, wait_until

LABEL = r'([a-zA-Z_]\w*)="((?:[^"\\\n]|\\["\\n])*)"'
SAMPLE = re.compile(rf"([a-zA-Z_]\w*)(?:\{{((?:{LABEL},?)+)\}})? (?P<value>\S+)", re.ASCII)
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Job:
    def __init__(self, place, script, *events):
        self.place = place
        (place / "in").mkdir(exist_ok=True)
        self.write(script)
        self.send(*events)
        self.start()

    def write(self, script):
        self.place.write("job.lua", "local mill = require 'tidemill'\n"
                         "local job = mill.job('job', { batch = '50ms' })\n"
                         f"local events = job:file_stream('in', {{ format = 'json' }})\n{script}\n"
                         "return job")

    def send(self, *events):
        self.place.append("in/events", "".join(json.dumps(e) + "\n" for e in events))

    def start(self):
        self.running = self.place.start("run", "--http", "0", "job.lua")
        said = r"is at (http://127.0.0.1:\d+/)"
        self.running.wait_for_text(said)
        self.url = re.search(said, self.running.err())[1] + "metrics"

    def stop(self):
        return self.running.signal(signal.SIGTERM).wait().exits(0)

    def series(self, name):
        """{(label, value, ...): number}"""
        with DIRECT.open(self.url) as answer:
            self.text = answer.read().decode()
        found = {}
        for line in self.text.removesuffix("\n").split("\n"):
            sample = SAMPLE.fullmatch(line)
            check(sample or line.startswith("# "), "Prometheus refuses {!r}", line)
            if sample and sample[1] == name:
                labels = tuple(re.sub(r"\\(.)", lambda m: m[1].replace("n", "\n"), text)
                               for pair in re.findall(LABEL, sample[2] or "") for text in pair)
                check(labels not in found, "{} is there twice", line)
                found[labels] = float(sample["value"])
        return found

    def shows(self, name, wanted):
        wait_until(lambda: self.series(name) == wanted, f"{name} is {wanted}")

    def counts(self, name, wanted):
        wait_until(lambda: sum(self.series(name).values()) == wanted, f"{name} is {wanted}")


def test_to_metrics_shows_numbers_pairs_and_rows(place):
    odd = 'a "b"\\\né'
    job = Job(place, """
        events:map("n"):to_metrics("last", { help = [[a \\ b]] })
        events:key_by("host"):running():sum("n"):to_metrics("sum_total", { labels = "host" })
        events:map_to_pair(function(e) return { e.host, 1.5 }, e.n > 1 end):to_metrics("parts")
        events:map_to_pair(function(e) return "\\255", { n = e.n, a = { 7, { b = 2^60 } } } end)
           :to_metrics("row")
        events:to_metrics("fields", { labels = "host" })
        events:to_metrics("one", { labels = { "host" }, value = "n" })
        events:map(function() return -math.huge end):to_metrics("endless")
        """, {"host": "x", "n": 1}, {"host": odd, "n": 0.1}, {"host": "x", "n": 2})
    job.shows("last", {(): 2})
    job.shows("sum_total", {("host", "x"): 3, ("host", odd): 0.1})
    job.shows("parts", {("key_1", "x", "key_2", "1.5"): 1, ("key_1", odd, "key_2", "1.5"): 0})
    job.shows("row", {("key", "\ufffd", "field", field): n
                      for field, n in {"n": 2, "a.1": 7, "a.2.b": 2**60}.items()})
    job.shows("fields", {("host", "x", "field", "n"): 2, ("host", odd, "field", "n"): 0.1})
    job.shows("one", {("host", "x"): 2, ("host", odd): 0.1})
    job.shows("endless", {(): float("-inf")})
    for line in ("# TYPE sum_total counter", "# TYPE last gauge", "# HELP last a \\\\ b"):
        check(line + "\n" in job.text, "{} is missing", line)
    job.stop().says_not("leaves out")


def test_to_metrics_shows_the_newest_window(place):
    job = Job(place, """
        local sums = events:event_time("t", { max_delay = "0s", idle = "never" }):key_by("k")
           :tumbling("1m", { correct_for = "1h" }):sum("n")
        sums:to_metrics("newest")
        sums:filter(function(_, n) return n > 0 end):to_metrics("each", { keep = "each" })
        """, *({"t": t * 60000, "k": k, "n": n}
               for t, k, n in [(0, "a", 1), (0, "b", 2), (0, "c", 9), (1, "a", 3), (2, "z", 1)]))
    job.shows("newest", {("key", "a"): 3})
    job.shows("each", {("key", "a"): 3, ("key", "b"): 2, ("key", "c"): 9})
    job.send(*({"t": 0, "k": k, "n": n} for k, n in [("a", 50), ("b", 5), ("c", -9)]))
    job.shows("each", {("key", "a"): 3, ("key", "b"): 7})
    job.stop()
    job.start()
    check_equal(job.series("newest"), {("key", "a"): 3}, "after corrections of an older window")


def test_to_metrics_outlives_a_stop_and_a_reload_but_is_never_outdated(place):
    script = 'events:key_by("k"):running():sum("n"):to_metrics("sums", {%s})'
    job = Job(place, script % "", {"k": "a", "n": 1})
    job.shows("sums", {("key", "a"): 1})
    job.write(script % 'help = "Sums.", max_series = 5')
    place.run("reload", "job").exits(0)
    check_equal(job.series("sums"), {("key", "a"): 1}, "after a reload")
    job.stop()
    job.start()
    check_equal(job.series("sums"), {("key", "a"): 1}, "after a stop")
    job.stop()
    job.send({"k": "a", "n": 1})
    place.run("run", "--once", "job.lua").exits(0).says(
        "to_metrics at job.lua:4: the dashboard is off")
    job.start()
    check_equal(job.series("sums"), {}, "after a run without --http")
    job.send({"k": "a", "n": 1})
    job.shows("sums", {("key", "a"): 3})


def test_to_metrics_says_and_counts_what_it_leaves_out(place):
    script = ('events:map_to_pair(function(e) return e.k, e.n or mill.null end)'
              ':to_metrics("m", { max_series = 200, labels = "k", %s })')
    job = Job(place, script % "", {"k": "text", "n": "7"}, {"k": [1, 2], "n": 1},
              {"k": "x" * 2000, "n": 1}, *({"k": k, "n": k} for k in range(205)), {"k": 0, "n": 9})
    job.shows("m", {("k", str(k)): k or 9 for k in range(200)})
    job.counts("tidemill_output_wrong_values_total", 3)
    job.counts("tidemill_output_over_limit_rows_total", 5)
    for command in ("stats", "errors", "why"):
        out = place.run(command, "job").exits(0).out
        check(re.search("5 rows were left out: .*max_series", str(out)), "{}: {}", command, out)
    job.send(*({"k": k} for k in range(1, 200)), {"k": "new", "n": 1})
    job.shows("m", {("k", "0"): 9, ("k", "new"): 1})
    job.write(script % 'expire_after = "100ms"')
    place.run("reload", "job").exits(0)
    job.shows("m", {})
    job.stop().says("the metric m leaves out values: .*max_series")
