"""What 0.4.0 does differently from 0.3.0 changes no result of a data directory of either."""
import contextlib
import json
import re
import sqlite3

import pytest

import jobs
from harness import check, check_equal, wait_until
from released import Job, cases_of, tests_of

KEEPS = "keeps its earlier rows"
# For each step: id, minute, amount. The first payment is sent again in each.
PAYMENTS = [[(1, 0, 100), (2, 10, 1), (3, 20, 2)], [(1, 0, 100), (4, 30, 4)],
            [(1, 0, 100), (5, 40, -200)]]
DAYS = {0: 103, 1: 207, 2: 107}


class Histories(Job):
    name = "histories"
    origin = "0.4.0"

    def resume(self, archive):
        super().resume(archive)
        self.origin = archive.parent.name

    def feed(self, number, payments=None):
        self.place.write(f"in/{number}.json", "".join(
            json.dumps({"account": "a", "id": id_, "t": 1715594400000 + 60000 * minute,
                        "amount": amount, "day": number}) + "\n"
            for id_, minute, amount in payments or PAYMENTS[number]))

    def days(self):
        with contextlib.closing(sqlite3.connect(self.place / "out.db")) as database:
            return dict(database.execute("SELECT day, n FROM days"))

    def edit(self, old, new):
        self.place.write("job.lua", (self.place / "job.lua").read_text().replace(old, new))

    def check(self):
        days = {"0.3.0": [0, 1, 2], "0.3.0+0.4.0": [0, 2], "0.4.0": [2]}[self.origin]
        check_equal(self.days(), {day: DAYS[day] for day in days}, "the table")
        check_equal(self.rows("peak")[-1], 107 if self.origin == "0.4.0" else 207, "the peak")
        if self.origin != "0.3.0+0.4.0":  # there 0.4.0 has counted a duplicate
            check_equal(self.rows("arrival") + self.rows("time"), [-93] * 2, "the totals")


class LongKeys(Job):
    name = "long_keys"

    def feed(self, number):
        event = {"sim": 89490200001234567891, "id": 2 ** 63 + 2048, "t": 1715594400000 + number}
        self.place.write(f"in/{number}.json", json.dumps(event) + "\n")

    def wanted(self):
        return [1, 2, 3]


test_a_released_data_directory_goes_on = tests_of(Histories, LongKeys)


def open_job(place, kind, origin):
    job = next(case for case in cases_of(kind) if case.archive.parent.name == origin).open(place)
    job.feed(1)
    return job


@pytest.mark.gate
def test_the_first_start_names_each_state_with_rounded_keys(place):
    job = open_job(place, LongKeys, "0.3.0")
    named = re.findall(r'"(\w+)" has keys that an earlier release has rounded', job.once("--keep-open").err)
    check_equal(sorted(named), "calls distinct join list once running session window".split(), "states")
    job.once().says_not("rounded")


def test_records_after_the_forgotten_keys_may_be_behind_the_watermark(place):
    job = open_job(place, Histories, "0.3.0")
    job.once("--keep-open")
    job.feed(2, [(2, 10, 1), (3, 20, 2), (6, 21, 8)])
    job.once()
    check_equal(job.rows("arrival") + job.rows("time"), [115] * 2, "the totals")


@pytest.mark.parametrize("options", [(), ("--since", "batch:2", "--yes")], ids=["reload", "repair"])
def test_a_history_outlasts_a_new_script(place, options):
    job = open_job(place, Histories, "0.3.0")
    job.once("--keep-open").says(KEEPS).says_not("their withdrawals")
    job.options = ("--option", "batch=50ms")
    running = job.start()
    jobs.wait_until_published(place)
    job.edit("n = r.balance", "n = math.abs(r.balance)")
    place.run("reload", *options, "job").exits(0)
    job.feed(2)
    wait_until(lambda: 2 in job.days(), "the last day is written")
    check_equal(job.days(), DAYS, "the table")
    check(KEEPS in running.err(), "the second start is silent")


@pytest.mark.parametrize("origin, old, new, days", [
    ("0.3.0", ":to_sqlite", ":updates():to_sqlite", [0, 1, 2]),
    ("0.4.0", ":to_sqlite", ":updates():to_sqlite", [1, 2]),
    ("0.3.0", "balances:map", "balances:latest():map", [0, 2]),
    ("0.4.0", "balances:map", "balances:latest():map", [2])])
def test_the_advice_settles_the_meaning(place, origin, old, new, days):
    job = open_job(place, Histories, origin)
    job.once("--keep-open").says("as a history, put updates")
    job.edit(old, new)
    job.feed(2)
    job.once().says_not(KEEPS, "as a history")
    check_equal(job.days(), {day: DAYS[day] for day in days}, "the table")
