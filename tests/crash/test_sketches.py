"""Kills of a job with percentiles and their kin: each value is in them once."""
import collections
import json

import pytest

import oracle
import sketch_oracle
from harness import check_equal
from scenarios import JOBS, Scenario


class Sketches(Scenario):
    """One key has so many values that its count of different ones is not sparse at the end."""
    script, name = JOBS / "sketches.lua", "sketches"
    environment = {"TIDEMILL_TEST_DELTA_BYTES": "1024"}

    def line(self):
        key = max(0, self.random.randint(-30, 20))
        return b"k%d %.3f" % (key, self.random.gauss(50, 100))

    def check_output(self):
        values = collections.defaultdict(list)
        for line in self.records():
            key, number = line.decode().split()
            values[key].append(float(number))
        rows = dict(map(json.loads, oracle.part_bytes(self.out).splitlines()))
        check_equal(sorted(rows), sorted(values), "keys")
        for key, row in rows.items():
            sketch_oracle.check_row(row, values[key], key)


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write", "redo_after_part"])
def test_a_kill_loses_and_doubles_no_value_of_a_sketch(place, failpoint):
    scenario = Sketches(place, workers=2)
    scenario.prepare()
    for _ in range(2):
        scenario.run_and_kill(f"{failpoint}:kill@3")
    scenario.finish()
    scenario.check()
