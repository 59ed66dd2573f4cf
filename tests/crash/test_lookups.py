"""A job with a lookup gives each record once and in order, wherever it is killed."""
import contextlib
import sqlite3

import pytest

import oracle
from harness import check_equal
from scenarios import JOBS, Scenario

NAMES = {f"k{n}": f"name{n * n}" for n in range(100) if n % 7}


class Lookups(Scenario):
    script, name = JOBS / "lookups.lua", "lookups"
    options = ("--clock", "virtual")
    environment = {"TIDEMILL_TEST_DELTA_BYTES": "512"}

    def prepare(self):
        super().prepare()
        with contextlib.closing(sqlite3.connect(self.place / "names.db")) as database, database:
            database.execute("CREATE TABLE names (key text PRIMARY KEY, name text)")
            database.executemany("INSERT INTO names VALUES (?, ?)", NAMES.items())

    def check_output(self):
        lines = [line.decode() for line in self.records()]
        check_equal(oracle.part_bytes(self.out).decode().splitlines(),
                    [f"{line} {NAMES.get(line.split()[0], '-')}" for line in lines], "the rows")


@pytest.mark.gate("redo_before_apply")
@pytest.mark.parametrize("failpoint", (
    "commit_before_write", "commit_after_write", "redo_after_part", "redo_before_apply"))
def test_a_kill_loses_no_record_of_a_lookup(place, failpoint):
    scenario = Lookups(place, workers=2)
    scenario.prepare()
    for hit in 2, 1, 2:
        scenario.run_and_kill(f"{failpoint}:kill@{hit}")
    scenario.finish()
    scenario.check()
