"""Charts and series are the same after a kill as before it."""
import json
import re
import urllib.request

import pytest

import jobs
from e2e_to_metrics import DIRECT
from harness import DEBUG, check, check_equal, wait_until
from past_jobs import Job, SteppedJob

SHOWN = """
local keyed = events:event_time("t", {idle = "never"}):key_by("k")
local sums = keyed:running():sum("n"):named("sums")
sums:to_metrics("m_total")
sums:to_dashboard("bar", {kind = "bar"})
local windows = keyed:tumbling("1s"):sum("n"):named("windows")
windows:to_metrics("m_newest")
windows:to_dashboard("line", {kind = "line"})
events:to_metrics("m_fields", {labels = "k"})
events:map("n"):to_dashboard("number", {kind = "number"})
events:to_dashboard("table")
"""
HTTP = ("--http", "0")


def get(job, path):
    url = re.search(r"is at (http://127.0.0.1:\d+/)", job.running.err())[1]
    token = (job.data / "http.token").read_text().strip()
    return DIRECT.open(urllib.request.Request(url + path,
                                              headers={"Authorization": f"Bearer {token}"}))


def series(job):
    with get(job, "metrics") as answer:
        return sorted(re.findall(r"^m_.*", answer.read().decode(), re.M))


def shown(job):
    """The lines of the series, and the rows of each chart. Without series there are no charts."""
    lines = series(job)
    with get(job, "events") as events:
        for line in events if lines else ():
            if line == b"event: charts\n":
                charts = json.loads(events.readline().removeprefix(b"data: "))
                return lines, {chart["title"]: chart["rows"] for chart in charts}
    return lines, {}


def sales(batch, keys=3):
    return [{"k": f"k{batch % 2}-{k}", "n": batch + k, "t": 1700000000000 + 1000 * batch}
            for k in range(keys)]


def started(place, batches=4, keys=3, **more):
    job = SteppedJob(place, SHOWN).start(*HTTP, **more)
    for batch in range(batches):
        job.feed(sales(batch, keys))
    return job


def check_kills(job):
    """The second kill comes after a batch, whose commit removes the last rows from the outbox."""
    before = shown(job)
    check(before[0] and len(before[1]) == 4, "it shows only {}", before)
    for kill in ("first", "second"):
        job.kill()
        check_equal(shown(job.start(*HTTP)), before, f"what is shown after the {kill} kill")


@pytest.mark.parametrize("keys", (3, 3000))
def test_charts_and_series_survive_kills(place, keys):
    """Many keys fill the log, so that copies are made."""
    job = started(place, keys=keys)
    check_kills(job)
    job.feed(sales(4))
    job.stop()
    job.start(*HTTP).feed(sales(5))
    check_kills(job)


@pytest.mark.parametrize("failpoint", (
    "commit_before_write", "commit_after_write", "publish_before", "publish_after"))
def test_charts_and_series_have_each_row_once_after_a_kill_at(place, failpoint):
    def values(job):
        lines, charts = shown(job)
        return lines, {title: [row[1:] for row in rows] for title, rows in charts.items()}
    job = started(place, 5)
    wanted = values(job)
    job.stop()
    for path in (place / "in").iterdir():
        path.unlink()
    job = SteppedJob(place, SHOWN).start("--fresh", *HTTP)
    for batch in range(4):
        job.feed(sales(batch))
    job.running.advance()
    job.kill()
    job.write(sales(4))
    place.run("run", *HTTP, "--clock", "virtual", "job.lua", program=DEBUG, may_die=True,
              env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"}).exits(-9)
    check_equal(values(job.start(*HTTP)), wanted, "what is shown")


@pytest.mark.parametrize("change", ("reload", "repair", "edit"))
def test_charts_and_series_survive_a_kill_after_a(place, change):
    job = started(place)
    if change == "reload":
        job.reload(SHOWN.replace('"m_total"', '"m_total", {help = "Sums."}'))
    elif change == "repair":
        negated = ':running():sum(function(e) return -e.n end)'
        job.reload(SHOWN.replace(':running():sum("n")', negated), "--since", "all", "--yes")
        wait_until(lambda: 'm_total{key="k0-0"} -2' in series(job), "the series is corrected")
        jobs.wait_until_published(place)
    else:
        job.ask("state", "sums", "k0-0", "--delete").exits(0)
    check_kills(job)


def test_a_kill_brings_back_no_series_that_a_script_has_dropped(place):
    job = started(place)
    job.reload(SHOWN.replace('sums:to_metrics("m_total")', ""))
    job.feed(sales(4))
    job.kill()
    job.save(SHOWN)
    lines = series(job.start(*HTTP))
    check(lines and not any("m_total" in line for line in lines), "it shows {}", lines)


@pytest.mark.parametrize("how", ("with input", "without input"))
def test_series_are_not_outdated_after_a_kill_and_a_run_without_http(place, how):
    """Without input, that run drops the rows which the kill has left in the outbox."""
    job = started(place)
    job.kill()
    if how == "with input":
        job.write(sales(4))
    place.run("run", "--once", "--keep-open", "job.lua").exits(0)
    for _ in range(2):
        check_equal(series(job.start(*HTTP)), [], "the series")
        job.kill()


def test_a_series_goes_on_ageing_over_kills(place):
    """No run is as long as `expire_after`, and none has input."""
    job = Job(place, 'events:to_metrics("m_n", {labels = "k", expire_after = "3s"})',
              'batch = "100ms"').start(*HTTP)
    job.feed([{"k": "a", "n": 1}])
    wait_until(lambda: series(job), "the series is there")
    for _ in range(5):
        job.wait_for_batches(16)
        has_expired = not series(job)
        job.wait_for_batches(3)
        job.kill()
        job.start(*HTTP)
        if has_expired:
            return check_equal(series(job), [], "the series after a kill")
    check(False, "the series does not expire")
