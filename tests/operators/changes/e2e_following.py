"""Rows that follow the clock and side tables, in what only a process shows: files that are edited
while it runs, its troubles and figures, and the commands that run its past again."""
import contextlib
import json
import sqlite3
import time

import pytest

import oracle
from harness import DEBUG, check, check_equal
from past_jobs import SteppedJob

START_MS = 1767225600000  # stepping.START
RATED = """local rates = mill.table("rates.csv", { key = "cur", corrects = true,
   types = { rate = "number" } })
events:key_by("id"):latest():named("orders"):map_values(o -> o.cents * rates[o.cur].rate)
   :map_keys(|| -> "all"):running():sum():to_files("out")"""
OVERDUE = """events:key_by("id"):latest():named("orders")
   :filter(|_, o| -> mill.passed(o.due + %d)):map_values("due"):to_files("out")"""


def table(place):
    rows = dict(map(json.loads, oracle.part_bytes(place / "out").splitlines()))
    return {key: value for key, value in rows.items() if value is not None}


def figures(job):
    return next(o["reruns"] for o in job.running.ask("stats")["operators"] if "reruns" in o)


def troubles(job):
    return json.dumps([t for t in job.running.ask("stats")["troubles"] if t["kind"] == "table_stale"])


def rated(place, orders, **more):
    place.write("rates.csv", "cur,rate\nUSD,2\nCHF,5\n")
    job = SteppedJob(place, RATED, options="").start(**more)
    job.feed([{"id": i, "cur": "USD" if i % 2 else "CHF", "cents": 1} for i in range(orders)])
    check_equal(table(place), {"all": orders // 2 * 7}, "at first")
    return job


@pytest.mark.gate
def test_a_correction_goes_in_bounded_batches_and_outlasts_a_kill(place):
    limited = {"program": DEBUG, "env": {"TIDEMILL_TEST_CORRECTED": "3"}}
    job = rated(place, 400, **limited)
    place.write("rates.csv", "cur,rate\nUSD,3\nCHF,6\n")
    job.wait_for_batches(2)
    check_equal(table(place), {"all": 1400 + 3 * 16}, "after the first batch of 16 shards")
    shown = job.ask("stats").exits(0).out.decode()
    check("keeps 400 rows to compute again" in shown and "it is correcting" in shown, "{}", shown)
    job.kill()
    place.write("rates.csv", "cur,rate\nUSD,10\nCHF,20\n")
    job.start(**limited)
    while figures(job)["correcting"]:
        job.wait_for_batches(1)
    check_equal(table(place), {"all": 6000}, "in the end")
    job.stop()


@pytest.mark.gate
def test_a_table_that_is_being_written_corrects_nothing(place):
    job = rated(place, 2)
    with open(place / "rates.csv", "w") as file:
        print("cur,rate\nUSD,3", file=file, flush=True)
        job.wait_for_batches(4)
        check_equal(table(place), {"all": 7}, "while the job runs")
        check("is still being written" in troubles(job), "no trouble: {}", troubles(job))
        job.stop()
        job.start().wait_for_batches(3)
        check_equal(table(place), {"all": 7}, "after a start")
        print("CHF,6", file=file)
    job.wait_for_batches(2)
    check_equal(table(place), {"all": 9}, "when it is closed")
    check("rates.csv" not in troubles(job), "the trouble stays: {}", troubles(job))
    job.stop()


@pytest.mark.parametrize("text, trouble", [
    pytest.param("cur,rate\n", "has no rows", marks=pytest.mark.gate), ("", "rates.csv"),
    ('cur,rate\n"USD', "no end"), (None, "is missing")])
def test_a_failed_export_corrects_nothing_and_is_a_trouble(place, text, trouble):
    job = rated(place, 2)
    (place / "rates.csv").unlink()
    if text is not None:
        place.write("rates.csv", text)
    job.wait_for_batches(4)
    check_equal(table(place), {"all": 7}, "the total")
    check(trouble in troubles(job), "no trouble: {}", troubles(job))
    place.write("rates.csv", "cur,rate\nUSD,1\nCHF,1\n")
    job.wait_for_batches(2)
    check_equal((table(place), "rates.csv" in troubles(job)), ({"all": 2}, False), "afterwards")
    job.stop()


def overdue(place, script=OVERDUE):
    job = SteppedJob(place, script % 0, options="").start()
    job.feed([{"id": n, "due": START_MS + n * 10_000} for n in range(1, 6)])
    return job


@pytest.mark.gate
def test_rows_fall_due_over_downtime_and_cost_no_batch_before(place):
    job = overdue(place)
    before = job.running.advance()["batch"]
    check_equal(job.running.advance(5)["batch"], before + 1, "the batches that were stored")
    check_equal(figures(job), {"rows": 5, "waiting": 5, "correcting": 0}, "the figures")
    job.kill()
    job.start(at="2026-01-01T00:00:35Z")
    check_equal((sorted(table(place)), figures(job)["rows"]), ([1, 2, 3], 2), "after 35 s")
    job.stop()
    job.check()
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(sorted(table(place)), [1, 2, 3, 4, 5], "after a run without input")


def test_rows_wait_again_when_the_clock_is_set_back(place):
    job = SteppedJob(place, OVERDUE % 0, options="").start(at="2100-01-01T00:00:00Z")
    job.feed([{"id": 1, "due": START_MS}, {"id": 2, "due": 4000000000000}])
    check_equal(sorted(table(place)), [1, 2], "in 2100")
    job.stop()
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(sorted(table(place)), [1], "on the machine's clock")


@pytest.mark.gate
def test_a_repair_computes_the_past_with_its_clock_and_leaves_rows_waiting(place):
    def ids():
        with contextlib.closing(sqlite3.connect(place / "out.db")) as db:
            return [number for number, in db.execute("SELECT id FROM late ORDER BY id")]
    keyed = OVERDUE.replace('to_files("out")',
                            'to_sqlite { file = "out.db", table = "late", key = "id", create = true }')
    job = overdue(place, keyed)
    job.running.advance(ms=30_000)
    check_equal(ids(), [1, 2, 3], "with the mistake")
    job.save(keyed % 15_000)
    job.ask("reload", "--since", "1h", "--yes").exits(0)
    job.wait_for_batches(1)
    check_equal(ids(), [1], "after the repair")
    job.running.advance(ms=12_000)
    check_equal(ids(), [1, 2, 3], "later")
    job.stop()


def test_the_past_has_the_corrections_of_a_table(place):
    job = rated(place, 40)
    place.write("rates.csv", "cur,rate\nUSD,3\nCHF,6\n")
    job.wait_for_batches(3)
    job.stop()
    check_equal(job.check()["rows"], 2, "the rows that were checked")


def test_an_edit_of_the_state_moves_the_time_of_a_row(place):
    job = overdue(place)
    job.ask("state", "orders", 1, "--delete").exits(0)
    job.ask("state", "orders", 5, "--set", json.dumps({"due": START_MS + 15_000})).exits(0)
    job.running.advance(ms=14_000)
    check_equal((sorted(table(place)), figures(job)["rows"]), ([5], 3), "the rows")
    job.stop()


@pytest.mark.gate
def test_the_prompt_asks_the_clock_of_the_machine(place):
    place.write("in/a.json", '{"id":1,"due":"2020-01-01"}\n{"id":2,"due":"2200-01-01"}\n')
    code = """first = mill.today() return job:file_stream("in", { format = "json" }):key_by("id"):latest()
       :stamp("at"):filter(|_, o| -> mill.passed(o.due) and o.due < first and not mill.passed(o.at + 1e7))
       :keys():collect()"""
    check_equal(place.run("repl", "-e", code).exits(0).out.split(), [b"{1}"], "the rows")


@pytest.mark.gate
def test_the_clock_does_not_run_ahead_with_the_batch_time(place):
    job = SteppedJob(place, """events:key_by("id"):latest():filter(|_, o| -> mill.passed(o.due))
       :map_values("due"):to_files("out")""", options='batch = "1h"')
    now_ms = int(time.time() * 1000)
    for number, ahead_ms in enumerate([-1000, 1_800_000, 3_600_000]):
        job.once([{"id": number, "due": now_ms + ahead_ms}])
        check_equal(sorted(table(place)), [0], f"after run {number}")


@pytest.mark.gate
def test_a_mistake_in_a_table_does_not_stop_the_job(place):
    job = rated(place, 1000)
    place.write("rates.csv", "cur,rate\nusd,2\nCHF,5\n")
    job.wait_for_batches(3)
    check_equal(table(place), {"all": 2500}, "without the rows that fail")
    place.write("rates.csv", "cur,rate\nUSD,3\nCHF,5\n")
    job.wait_for_batches(3)
    check_equal(table(place), {"all": 4000}, "when the table is right")
    job.stop()


@pytest.mark.gate
def test_a_query_that_rows_follow_runs_again_by_default(place):
    def write(sql):
        with contextlib.closing(sqlite3.connect(place / "rates.db")) as db:
            db.executescript(sql)
    write("CREATE TABLE rates (cur, rate); INSERT INTO rates VALUES ('USD', 2)")
    script = """local rates = mill.table("rates.db", { query = "SELECT * FROM rates", corrects = true })
       events:key_by("cur"):latest():map_values(o -> rates[o.cur].rate):to_files("out")"""
    job = SteppedJob(place, script, options="").start()
    job.feed([{"cur": "USD"}])
    write("UPDATE rates SET rate = 3")
    job.running.advance(ms=65_000)
    check_equal(table(place), {"USD": 3}, "after a minute")
    job.stop()
