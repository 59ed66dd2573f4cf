"""Kills of jobs whose sessions, sets or matches have parts: each value counts once."""
import collections
import itertools
import json

import pytest

import oracle
from harness import check, check_equal
from scenarios import JOBS, Patterns, Scenario


class Growing(Scenario):
    script, name = JOBS / "growing.lua", "growing"
    environment = {"TIDEMILL_TEST_DELTA_BYTES": "1024"}

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.numbers = itertools.count()

    def line(self):
        count = 1000 if next(self.numbers) < 20 else 1
        return b"k%d %d %d" % (self.random.randint(0, 1), self.random.randint(0, 30000), count)

    def check_output(self):
        values = collections.defaultdict(list)
        for line in self.records():
            key, first, count = line.decode().split()
            values[key] += range(int(first), int(first) + int(count))
        wanted = {f"{name} {key}": len(own if name == "list" else set(own))
                  for key, own in values.items()
                  for name in ("list", "session", "running", "summarize")}
        check_equal(dict(map(json.loads, oracle.part_bytes(self.out).splitlines())), wanted, "rows")


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write", "redo_after_part"])
def test_a_kill_loses_and_doubles_no_value_of_a_large_set(place, failpoint):
    scenario = Growing(place, workers=2)
    scenario.prepare()
    for _ in range(2):
        scenario.run_and_kill(f"{failpoint}:kill@3")
    scenario.finish()
    scenario.check()


class LongSteps(Patterns):
    """One key, whose middle step takes hundreds of records."""

    def line(self):
        _, time, number, _ = super().line().split()
        value = self.random.choices((2, 9, 14), (3, 500, 1))[0]
        return b"k %s %s %d" % (time, number, value)


@pytest.mark.gate("redo_after_part")
@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write", "redo_after_part"])
def test_a_kill_loses_and_doubles_no_record_of_a_long_step(place, failpoint):
    scenario = LongSteps(place, workers=2)
    scenario.prepare()
    for _ in range(2):
        scenario.run_and_kill(f"{failpoint}:kill@4")
    scenario.finish()
    scenario.check()
    check(any(len(numbers) > 300 for _, numbers in oracle.part_rows(scenario.out)),
          "no step is longer than a batch")
