"""In a cluster each instance shows all that fires, but only its own series of to_metrics."""
import json
import re
import urllib.request

import pytest

import broker
from harness import check
from instances import WORDS, Counting

MORE = """local words = rows:map_to_pair(function(row) return row:match("^%S+"), 1 end)
words:alert { when = function() return true end }:named("seen"):print()
words:running():count():to_metrics("words")"""
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


@pytest.mark.slow
def test_each_instance_of_a_cluster_shows_all_alerts_and_its_own_series(place):
    def firing(data):
        out = place.run("state", "--data", data, "--json", "--limit", "1000").out
        return [json.loads(line)["key"] for line in out.splitlines()]

    def series(data):
        url = re.search(r"is at (http://127.0.0.1:\d+/)", job.running[data].err())[1]
        with DIRECT.open(url + "metrics") as answer:
            return re.findall(r'^words\{key="(\w+)"\} 1$', answer.read().decode(), re.M)

    job = Counting(place, broker.shared(), more=MORE)
    for data in "ab":
        job.start(data, "--http", "0").wait_for_text(r"is at http://\S+/")
    job.wait_for_shares()
    job.send().check()
    job.wait_until(lambda: sorted(series("a") + series("b")) == sorted(WORDS), "each word once")
    job.wait_until(lambda: sorted(firing("a")) == sorted(firing("b")) == sorted(WORDS), "all fire")
    check(series("a") and series("b"), "one instance has all")
    before = sorted(series("a"))
    job.running.pop("a").kill()
    job.start("a", "--http", "0").wait_for_text(r"is at http://\S+/")
    check(sorted(series("a")) == before, "a kill has changed the series")
    job.wait_for_shares()
    job.stop("a")
    job.wait_until(lambda: sorted(firing("b")) == sorted(WORDS), "the other one has all")
    check(firing("a") == [], "an instance that has stopped lists keys")
    job.stop("b")
