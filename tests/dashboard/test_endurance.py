"""Slow tests of the page: it paints soon, and neither it nor the engine grows while it is open."""
import pathlib
import re
import statistics
import time

import pytest

from browser import Browser
from harness import Skip, check
from served import Served

# Keys never repeat, so whatever kept one of each would grow. The job itself keeps no state.
CHURN = """local mill = require "tidemill"
local job = mill.job("churn", { batch = "1s", workers = 1 })
local counts = job:rate_stream { rows_per_second = 50 }
   :map_to_pair(function(e) return "key " .. e.value, e.value end)
for _, kind in ipairs { "line", "bar", "table" } do counts:to_dashboard(kind, { kind = kind }) end
counts:values():to_dashboard("number", { kind = "number" })
return job
"""
# Any job's memory rises and falls with RocksDB's memtable, which takes hours to fill at this rate.
# So the engine is compared with a twin that commits the same rows, but has no dashboard.
TWIN = re.sub(r"to_dashboard\((.*?), .*?\)", r"for_each_batch(function() end):named(\1)", CHURN)
MINUTES = 60
WARM_MINUTES = 10  # by then all charts are full
# How much the medians of the first and the last ten minutes after that may differ.
SLACK = {"JSHeapUsedSize": 512 << 10, "Nodes": 50, "JSEventListeners": 0, "over twin": 1 << 20}


def first_paint(browser, url):
    browser.open(url)
    return round(browser.wait(f"location.href == '{url}' && performance"
                              ".getEntriesByName('first-contentful-paint')[0].startTime"))


@pytest.mark.slow
def test_the_first_paint_takes_at_most_200_ms(place):
    job = Served(place, place.write("churn.lua", CHURN))
    pages, words = [], []
    with Browser(place) as browser:
        for _ in range(11):
            words.append(first_paint(browser, f"{job.url}health"))
            pages.append(first_paint(browser, job.url))
            browser.reads(".bars", "key")
    page, word = statistics.median(pages), statistics.median(words)
    print(f"first paint: {page} ms, the median of {pages}; of a page with one word: {word} ms")
    if page > 200 and word > 150:
        raise Skip("the machine is too busy to tell")
    check(page <= 200, "the first paint took {} ms", page)


def resident(running):
    status = pathlib.Path(f"/proc/{running.pid}/status").read_text()
    return int(re.search(r"RssAnon:\s*(\d+)", status)[1]) << 10


def measure(browser, running, twin):
    browser.call("HeapProfiler.collectGarbage")
    metrics = browser.call("Performance.getMetrics")["metrics"]
    sizes = {metric["name"]: metric["value"] for metric in metrics if metric["name"] in SLACK}
    return {**sizes, "engine": resident(running), "over twin": resident(running) - resident(twin)}


@pytest.mark.slow
def test_an_hour_of_updates_grows_neither_page_nor_engine(place):
    job = Served(place, place.write("churn.lua", CHURN))
    twin = place.start("run", place.write("twins.lua", TWIN))
    samples = []
    with Browser(place) as browser, job.request("/events"):  # a second viewer never reads
        browser.open(f"{job.url}#token={job.token}")
        for minute in range(1, MINUTES + 1):
            for tab in "234561":
                browser.press(tab)
                time.sleep(35 if tab == "1" else 5)
            job.ask("/metrics")
            browser.wait("+document.querySelector('.figure b').innerText.replaceAll(',', '')",
                         lambda newest: newest >= 50 * (60 * minute - 5))
            samples.append(measure(browser, job.running, twin))
            print(f"minute {minute}: {samples[-1]}", flush=True)
    for name, slack in SLACK.items():
        sizes = [sample[name] for sample in samples[WARM_MINUTES:]]
        early, late = statistics.median(sizes[:10]), statistics.median(sizes[-10:])
        check(late <= early + slack, "{} grew from {} to {}", name, early, late)
