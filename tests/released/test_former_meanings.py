"""Chains after changing rows that 0.3.0 began. printed/ has what that release prints if it does all
three steps itself."""
import collections
import contextlib
import json
import sqlite3

import pytest

import events
import jobs
from harness import check, check_equal, wait_until
from released import HERE, Job, cases_of, tests_of

TOTAL, DAY = "running_sum#2", "tumbling_sum#2"
COUNTS_AGAIN = '"{}" counts each version of a changing row again.* --drop-state {}'


def sum_of(portions):
    return sum(e["v"] for n in portions for e in events.portion(n))


class Printing(Job):
    def check(self):
        check_equal((self.place / "stdout").read_bytes(),
                    (HERE / f"printed/{self.name}.txt").read_bytes(), "standard output")
        self.check_no_dead_letters()


class FormerMeanings(Printing):
    name = "former_meanings"
    counts_again = False

    def resume(self, archive):
        super().resume(archive)
        self.counts_again = archive.parent.name.startswith("0.3.0")

    def check(self):
        """A job that a later release began has the true sums."""
        if self.counts_again:
            return super().check()
        check_equal([self.newest("total"), self.newest("day")], [sum_of(range(events.PORTIONS))] * 2, "sums")
        return self.check_no_dead_letters()

    def newest(self, name):
        rows = map(json.loads, (self.place / "stdout").read_text().splitlines())
        return [row[1] for row in rows if row[0] == name][-1]

    def edit(self, old, new):
        text = (self.place / "job.lua").read_text()
        check(old in text, "the script has no {}", old)
        self.place.write("job.lua", text.replace(old, new))
        self.options += ("--adopt", "job.lua")  # the archive was made in another folder


class ChangingTargets(Printing):
    name = "changing_targets"

    def check(self):
        super().check()
        seen = sum(self.portions(), [])
        by_key = collections.Counter((e["k"],) for e in seen)
        by_window = collections.Counter((e["k"], e["t"] // 1000 * 1000) for e in seen)
        with contextlib.closing(sqlite3.connect(self.place / "out.db")) as database:
            for query, counts, limit in (("k FROM running", by_key, 30),
                                         ("k, window_start FROM corrected", by_window, 18)):
                came = {tuple(key): n for n, *key in database.execute(f"SELECT n, {query}")}
                wanted = {key: n for key, n in counts.items() if n < limit}
                check(0 < len(wanted) < len(counts), "the filter of {} tests nothing", query)
                check_equal(came, wanted, query)
        check_equal(sorted(self.rows("alerts")),
                    sorted([[k, "firing"] for k, in by_key] + [
                        [k, "resolved", "withdrawn"] for (k,), n in by_key.items() if n >= 30]),
                    "alerts")


test_a_released_data_directory_goes_on = tests_of(FormerMeanings, ChangingTargets)


def open_job(place, kind):
    job = cases_of(kind)[0].open(place)
    job.feed(1)
    return job


def test_each_start_warns_of_a_former_meaning(place):
    job = open_job(place, FormerMeanings)
    for _ in range(2):
        job.once("--keep-open").says(*(COUNTS_AGAIN.format(x, x) for x in (TOTAL, DAY)))


@pytest.mark.gate
def test_the_repair_that_the_warning_names_gives_the_right_total(place):
    job = open_job(place, FormerMeanings)
    job.once("--keep-open", "--drop-state", TOTAL).says_not(COUNTS_AGAIN.format(TOTAL, TOTAL))
    check_equal(job.newest("total"), sum_of([0, 1]), "the total")
    job.feed(2)
    job.once("--drop-state", TOTAL).says("has no effect", COUNTS_AGAIN.format(DAY, DAY))
    check_equal(job.newest("total"), sum_of([0, 1, 2]), "the total")


def test_a_reload_keeps_a_former_meaning_until_it_drops_the_state(place):
    job = open_job(place, FormerMeanings)
    job.options = ("--option", "batch=50ms")
    running = job.start()
    running.wait_for_text("counts each version")
    jobs.wait_until_published(place)
    job.edit("return job", "return job -- edited")
    for more in ("--check",), ():
        said = place.run("reload", *more, "job").exits(0).out.decode()
        check(f'"{TOTAL}" counts each version' in said, "the reload says {}", said)
    said = place.run("reload", "--drop-state", TOTAL, "job").exits(0).out.decode()
    check(f'"{TOTAL}" counts' not in said and f'"{DAY}" counts' in said, "it says {}", said)
    job.feed(2)
    wanted = b'["total",%d]' % sum_of([0, 1, 2])
    wait_until(lambda: wanted in running.out(), "the total is right")


@pytest.mark.gate
def test_a_repair_keeps_a_former_meaning_unless_it_drops_the_state(place):
    job = open_job(place, FormerMeanings)
    job.once("--keep-open")
    place.run("reload", "--since", "batch:2", "--drop-state", TOTAL, "--yes", "job").exits(0)
    job.feed(2)
    job.once().says(COUNTS_AGAIN.format(DAY, DAY)).says_not(TOTAL)
    check_equal(job.newest("total"), sum_of([0, 1, 2]), "the total")


def test_an_empty_state_takes_the_new_meaning(place):
    job = open_job(place, FormerMeanings)
    job.once()  # closes all windows
    job.once().says(COUNTS_AGAIN.format(TOTAL, TOTAL)).says_not(DAY)


def test_a_former_meaning_gets_no_row_of_a_refresh(place):
    job = cases_of(FormerMeanings)[0].open(place)
    job.edit('keyed:running():sum():', 'local sums = keyed:running():sum()\n'
             'sums:map_to_pair(as "rows"):running():count():to_files("rows")\nsums:')
    job.finish(1)
    check_equal(job.rows("rows"), [["rows", 3]], "the new count")


@pytest.mark.gate
def test_updates_keeps_a_former_meaning_without_the_warning(place):
    job = open_job(place, FormerMeanings)
    job.edit(':map_to_pair(as "', ':updates():map_to_pair(as "')
    job.once("--keep-open").says_not("counts each version")
    job.finish(2)


def test_the_first_start_tells_which_rows_stay_in_a_table(place):
    job = open_job(place, ChangingTargets)
    job.once("--keep-open").says("to_sqlite:.*running: gets all current rows").says_not(
        "corrected: gets all", "counts each version")
    job.once("--keep-open").says_not("gets all current rows")
