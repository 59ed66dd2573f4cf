"""What fires: as `tidemill state` lists it, and as Alertmanager gets it."""
import datetime
import json
import random
import re
import signal
import time

import pytest

from harness import check, check_equal, wait_until
from web_server import serve

ONCE = ("run", "--once", "job.lua")
NOON_MS = 1577880000000


def write_job(place, rest, readings):
    """A reading is (second, key, value)."""
    place.write("job.lua", """local mill = require 'tidemill'
        local job = mill.job('job', { batch = '50ms' })
        local readings = job:file_stream('in', { format = 'json' })
           :event_time('t', { max_delay = '0s', idle = 'never' })
           :map_to_pair(function(e) return type(e.k) == 'string' and e.k or mill.copy(e.k), e.v end)
        local function is_hot(v) return v > 90 end
        """ + rest + "\nreturn job")
    (place / "in").mkdir(exist_ok=True)
    place.append("in/readings", "".join(
        json.dumps({"t": NOON_MS + second * 1000, "k": key, "v": value}) + "\n"
        for second, key, value in readings))


def listed(place, *arguments):
    out = place.run("state", "job", "--json", *arguments).out
    return [tuple(map(json.loads(line).get, ("key", "status", "since", "value")))
            for line in out.splitlines()]


def test_state_lists_what_fires_in_a_running_and_a_stopped_job(place):
    chance = random.Random(1)
    readings = [(n, f"key {n}", chance.randrange(100)) for n in range(600)]
    wanted = [(k, "firing", NOON_MS + n * 1000, v) for n, k, v in readings if v > 90]
    write_job(place, """
        readings:alert{ when = is_hot }:named('hot'):to_files('out')
        readings:map_with_state(function(_, v, s) s:update(v) end):named('last'):print()
        """, [*readings, (999, "end", 0)])
    running = place.start("run", "job.lua")
    wait_until(lambda: (place / ".tidemill/job/control.sock").exists(), "the job listens")
    wait_until(lambda: listed(place, "hot", "--limit", "1000") == wanted, "all are listed")
    overview = rf'^alert "hot" at job.lua:\d+: {len(wanted)} firing, 0 silent, 0 pending\nKEY'
    for has_stopped in (False, True):
        check_equal(listed(place), wanted[:10], "the oldest")
        check_equal(listed(place, "--limit", "2"), wanted[:2], "two")
        out = place.run("state", "job").exits(0).out.decode()
        check(re.search(overview, out) and f"and {len(wanted) - 10} more" in out, "{}", out)
        if not has_stopped:
            check("states: last" in out, "the other operator is not named: {}", out)
            check(b'"firing"' in place.run("state", "job", "hot", wanted[0][0]).out, "one key")
            running.signal(signal.SIGTERM).wait().exits(0)
    check(place.run("state", "job", "last").exits(0).out, "a stopped job shows no other state")


def seconds(text):
    check(re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z", text), "{}: not RFC 3339", text)
    return datetime.datetime.fromisoformat(text).timestamp()


class Alertmanager:
    """Keeps an alert for each set of labels, and refuses what its API v2 does."""

    def __init__(self):
        self.alerts = {}

    def answer(self, request):
        alerts = json.loads(request.body)
        if not all("labels" in alert for alert in alerts):
            return request.answer(422, "labels in body is required")
        for alert in alerts:
            self.alerts[tuple(sorted(alert["labels"].items()))] = alert
        return request.answer(200)

    def firing(self, after_s=0):
        now = time.time()
        for alert in self.alerts.values():
            for name, text in [*alert["labels"].items(), *alert["annotations"].items()]:
                check(re.fullmatch(r"[a-zA-Z_]\w*", name) and isinstance(text, str), "{}", alert)
            check("endsAt" not in alert or seconds(alert["startsAt"]) <= seconds(alert["endsAt"]),
                  "it ends before it starts: {}", alert)
        return [alert for _, alert in sorted(self.alerts.items())
                if (seconds(alert["endsAt"]) if "endsAt" in alert else now + 300) > now + after_s]


@pytest.mark.gate("future")
@pytest.mark.parametrize("era", ("past", "future"))
def test_alerts_fire_in_alertmanager_until_they_are_resolved(place, era):
    start = 0 if era == "past" else int(time.time()) - NOON_MS // 1000 + 1800
    manager = Alertmanager()
    with serve(manager.answer) as server:
        job = ("readings:alert{ when = is_hot, silent_after = '100s' }"
               f":to_http{{ url = '{server.url}', format = 'alertmanager' }}")
        write_job(place, job, [(start, "mute", 1), (start + 90, "é", 95),
                               (start + 90, ["a", 1], 99), (start + 110, "é", 96)])
        place.run(*ONCE).exits(0)
        firing = manager.firing(after_s=86400 * 365)
        same = {"alertname": "job", "job": "job"}
        check_equal([(alert["labels"], alert["annotations"]) for alert in firing], [
            ({**same, "key": "mute"}, {"status": "silent", "value": "1"}),
            ({**same, "key": "é"}, {"status": "firing", "value": "95"}),
            ({**same, "key_1": "a", "key_2": "1"}, {"status": "firing", "value": "99"})], "alerts")
        began = seconds(firing[1]["startsAt"])
        check(began == NOON_MS / 1000 + 90 if era == "past" else began <= time.time(), "{}", firing)
        write_job(place, job, [(start + 120, key, 5) for key in ("mute", "é", ["a", 1])])
        place.run(*ONCE).exits(0)
        check_equal(manager.firing(after_s=-20), [], "by a clock that is behind")


@pytest.mark.quick
def test_alertmanager_gets_the_script_s_labels_and_only_alerts(place):
    manager = Alertmanager()
    with serve(manager.answer) as server:
        write_job(place, f"""
            readings:alert{{ when = is_hot }}:named('TooHot')
               :map(function(row) return row.key == 'odd' and 'text' or row end)
               :to_http{{ url = '{server.url}', format = 'alertmanager', resolve_after = '1h',
                  labels = function(key) return {{ room = key:upper(), floor = 2 }} end,
                  annotations = function(row) return {{ summary = row.value .. '\\255',
                     fails = row.was and error('no text') }} end }}
            """, [(0, "a", 95), (0, "odd", 99), (0, "b", 99), (5, "b", 1), (9, "b", 1)])
        place.run(*ONCE).says("needs the rows of alert")
    alert, = manager.firing()
    check_equal(alert["labels"], {"alertname": "TooHot", "job": "job", "key": "a", "room": "A",
                                  "floor": "2"}, "labels")
    check(alert["annotations"]["summary"].startswith("95"), "{}", alert)
    check_equal(manager.firing(after_s=3601), [], "after resolve_after")


@pytest.mark.gate
def test_alerts_that_wait_in_another_format_reach_alertmanager(place):
    manager = Alertmanager()
    with serve(manager.answer) as server:
        job = f"readings:alert{{ when = is_hot }}:to_http{{ url = '{server.url}', %s }}"
        write_job(place, job % "", [(0, "a", 95), (9, "b", 1)])
        place.run(*ONCE).exits(1).says("422")
        write_job(place, job % "format = 'alertmanager'", [])
        place.run(*ONCE).exits(0)
    check_equal([alert["labels"]["key"] for alert in manager.firing()], ["a"], "alerts")
    check_equal(manager.firing(after_s=301), [], "nothing would resolve it")
