"""`tidemill run FOLDER --http`: one address for all jobs, guarded like that of one job."""
import json
import os
import re
import signal
import urllib.parse

import pytest
from prometheus_client.parser import text_string_to_metric_families

import control
from browser import Browser
from harness import check, check_equal, wait_until
from served import SHOP, Served, sell

SENSORS = """local mill = require "tidemill.v2"
local job = mill.job("sensors", { batch = "200ms", workers = 1 })
job:rate_stream { rows_per_second = 20 }:map(function(r) return { job = 'a",job="b', value = r.value } end)
   :to_metrics("readings", { labels = { "job" }, value = "value" })
return job
"""
ODD = '<img src=x onerror=alert(1)> "%2e?#\\'
SAMPLE = re.compile(r'(\w+)\{((?:\w+="(?:[^"\\]|\\.)*",?)+)\} (\S+)')


class Folder(Served):
    """Two jobs that run, and a script that does not load."""

    def __init__(self, place, *arguments, env=None):
        self.place = place
        sell(place, (0, "tea", 30), (1, "tea", 1200), (1, "salt", None))
        place.write("jobs/shop.lua", SHOP)
        place.write("jobs/10-meters.lua", SENSORS)
        place.write(f"jobs/{ODD}.lua", "this is not Lua")
        self.running = place.start("run", "jobs", "--http", 0, *arguments, env=env)
        said = r"is at (http://127.0.0.1:(\d+)/)"
        self.running.wait_for_text(said)
        self.url, self.port = re.search(said, self.running.err()).groups()
        self.token = (env or {}).get("TIDEMILL_HTTP_TOKEN") \
            or (place / ".tidemill/http.token").read_text().strip()
        self.wait_for_states(shop="live", sensors="live", **{ODD: "failed"})

    def wait_for_states(self, **wanted):
        wait_until(lambda: wanted.items() <= {(job["name"], job["state"]) for job in self.ask("/jobs")},
                   f"the list has {wanted}", pause_s=0.1)

    def pid(self, name):
        with control.Client(self.place / ".tidemill" / name) as client:
            return int(client.ask("status")["pid"])

    def samples(self):
        """Checks the format. -> {(name, labels): value}"""
        families, found = [], {}
        lines = self.ask("/metrics").split("\n")
        check_equal(lines.pop(), "", "the end of the text")
        for before, line in zip(["", *lines], lines):
            if line.startswith("# HELP "):
                check(line.split()[2] not in families, "twice: {}", line)
                families.append(line.split()[2])
            elif line.startswith("# TYPE "):
                check(before.startswith(f"# HELP {line.split()[2]} "), "without HELP: {}", line)
            else:
                name, labels, value = SAMPLE.fullmatch(line).groups()
                check(re.fullmatch(families[-1] + "(_bucket|_sum|_count)?", name), "astray: {}", line)
                check((name, labels) not in found and labels.startswith('job="'), "{}", line)
                found[name, labels] = float(value)
        return found


def test_one_metrics_page_has_all_jobs(place):
    folder = Folder(place)
    reading = ("readings", r'job="sensors",script_job="a\",job=\"b"')
    wait_until(lambda: reading in folder.samples(), "a script's own metric has come")
    wait_until(lambda: folder.samples()["tidemill_records_total", 'job="shop"'] == 3, "3 records")
    odd = ODD.replace("\\", "\\\\").replace('"', '\\"')
    check_equal({labels: value for (name, labels), value in folder.samples().items()
                 if name == "tidemill_up"},
                {'job="shop",script="shop.lua"': 1, 'job="sensors",script="10-meters.lua"': 1,
                 f'job="{odd}",script="{odd}.lua"': 0}, "tidemill_up")
    alone = re.findall(r"^(\w+)[{ ]", folder.ask("/jobs/shop/metrics"), re.M)
    check_equal(sorted(name for name, labels in folder.samples()
                       if labels.startswith('job="shop"') and name != "tidemill_up"),
                sorted(alone), "the samples of one job")
    families = [family.name for family in text_string_to_metric_families(folder.ask("/metrics"))]
    check_equal(len(families), len(set(families)), "families that Prometheus' parser finds")
    folder.stop()
    check_equal(sorted(os.listdir(place / ".tidemill")), ["http.token", "sensors", "shop"], "files")


def test_requests_reach_a_job_under_the_rules_of_one_job(place):
    folder = Folder(place)
    for path, method in [("state", "GET"), ("state/sums/tea", "GET"), ("script", "GET"),
                         ("changes", "GET"), ("diff", "POST"), ("reload", "POST")]:
        for name in "shop", "unknown":
            folder.ask(f"/jobs/{name}/{path}", 401, method=method, Authorization="")
    for path in "/", "/jobs", "/metrics", "/health", "/jobs/shop/", "/jobs/shop/ready":
        folder.ask(path, Authorization="")
        folder.ask(path, 403, Host="elsewhere.example")
        folder.ask(path, 405, method="POST")
    for path in "/state", "/jobs/shop/summary", "/jobs/shop/health/../state", "/jobs/unknown/ready":
        folder.ask(path, 404)
    folder.ask("/jobs/shop/reload", 405)
    check_equal(folder.ask("/jobs/sensors/ready"), "ready\n", "by the job's name")
    check_equal(folder.ask("/jobs/10-meters/ready"), "ready\n", "by the script's name")
    sell(place, (2, "a b/c&d", 5))
    wait_until(lambda: len(folder.ask("/jobs/shop/state/sums")["states"]) == 2, "the sale is read")
    sale = {"key": "a b/c&d", "value": 5}
    check_equal(folder.ask("/jobs/shop/state/sums/a%20b%2Fc%26d"), sale, "by key")
    check_equal(folder.ask("/jobs/shop/state/sums?prefix=a+b%2Fc%26&limit=1")["states"], [sale], "range")
    check("epoch" in folder.ask("/jobs/shop/reload", method="POST"), "no reload")
    folder.ask(f"/jobs/{urllib.parse.quote(ODD, safe='')}/ready", 503)


def test_beyond_loopback_each_request_needs_a_given_token(place):
    place.write("jobs/shop.lua", SHOP)
    place.run("run", "jobs", "--http", 0, "--http-host", "mill").exits(2).says("TIDEMILL_HTTP_TOKEN")
    place.run("run", "jobs", "--http-host", "mill").exits(2).says("--http-host needs --http")
    folder = Folder(place, "--http-host", "mill", env={"TIDEMILL_HTTP_TOKEN": "sesame"})
    for path in "/", "/jobs", "/metrics", "/health", "/ready", "/jobs/shop/", "/jobs/shop/events":
        folder.ask(path, 401, Authorization="")
    folder.ask("/jobs/shop/metrics", Host="mill")
    place.run("run", "jobs", "--http", folder.port).exits(1, 2, 3).says("cannot listen on port")


@pytest.mark.parametrize("end", [signal.SIGCONT, signal.SIGKILL])
def test_a_frozen_job_does_not_stall_the_others(place, end):
    folder = Folder(place)
    pid = folder.pid("shop")
    events = folder.request("/jobs/shop/events")
    check(events.readline().startswith(b"event: job"), "no event")
    os.kill(pid, signal.SIGSTOP)
    try:
        folder.wait_for_states(shop="silent", sensors="live")
        for _ in range(120):  # more than the listener has connections
            folder.ask("/jobs/shop/state", 503)
        samples = folder.samples()
        check_equal(samples["tidemill_up", 'job="shop",script="shop.lua"'], 0, "the frozen job")
        check_equal(samples["tidemill_ready", 'job="sensors"'], 1, "the other job")
        check_equal(folder.ask("/health", 503), "not healthy: shop (silent): it does not answer\n",
                    "/health")
        folder.ask("/jobs/sensors/state")
    finally:
        os.kill(pid, end)
    if end == signal.SIGKILL:
        events.read()  # the stream ends with its job
    events.close()
    folder.wait_for_states(shop="live", sensors="live")
    folder.ask("/health")


def test_the_list_follows_the_folder(place):
    folder = Folder(place)
    check("<img" in folder.ask("/ready", 503), "/ready does not name the script")
    (place / f"jobs/{ODD}.lua").unlink()
    wait_until(lambda: len(folder.ask("/jobs")) == 2, "the script is gone")
    folder.ask("/ready")
    place.run("pause", "shop").exits(0)
    place.run("stop", "sensors").exits(0)
    folder.wait_for_states(shop="not ready", sensors="ended")
    check(re.fullmatch(r"not ready: shop \(not ready\): .*paused.*\n", folder.ask("/ready", 503)), "")
    check("has ended" in json.dumps(folder.ask("/jobs/sensors/events", 503)), "why it is offline")
    folder.stop()


def test_the_list_leads_to_the_dashboards(place):
    folder = Folder(place)
    with Browser(place) as browser:
        browser.open(f"{folder.url}#token={folder.token}")
        browser.reads(".jobs .name", [ODD, "sensors", "shop"])
        browser.reads(".health > .pill", ["failed", "live", "live"])
        browser.reads("#status", ["1 of 3 not ready"])
        check_equal(browser.value("document.images.length"), 0, "elements made of names")
        browser.click(".name", "shop")
        browser.reads("h1, #status", ["Jobs / shop", "live"])
        browser.reads("section[aria-label='sums'] li", ["tea 1,230"])
        browser.click("nav a", "Script")
        browser.reads(".listing", 'mill.job("shop"')
        browser.click("h1 a")
        browser.click(".name", "<img")
        browser.reads("h1, #status", [f"Jobs / {ODD}", "offline"])
        browser.reads(".notice", "the job has failed")
        browser.click("h1 a")
        browser.click(".pills a")
        browser.reads(".failure pre", "no price for salt")
