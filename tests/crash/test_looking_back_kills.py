"""Kills of a job with with_previous and a window of rows: each row comes once, with what was before it."""
import collections
import json

import pytest

import oracle
from harness import check_equal
from scenarios import JOBS, Scenario


class LookingBack(Scenario):
    """Nothing is late: each file begins after the end of the one before."""
    script, name = JOBS / "looking_back.lua", "looking_back"
    environment = {"TIDEMILL_TEST_DELTA_BYTES": "1024"}
    now = 0

    def line(self) -> bytes:
        self.now += self.random.randint(0, 2)
        key = int(self.random.expovariate(0.1))
        return b"k%d %d %d" % (key, self.now + self.random.randint(0, 80), self.random.randrange(100))

    def add_file(self, lines: int = 1000, folder: str = "in"):
        self.now += 80
        return super().add_file(lines, folder)

    def check_output(self) -> None:
        by_key: dict[str, collections.Counter[int]] = collections.defaultdict(collections.Counter)
        for name, time, value in map(bytes.split, self.records()):
            by_key[name.decode()][int(time) // 40 * 40] += int(value)
        wanted = []
        for key, sums in by_key.items():
            rises = []
            for start in sorted(sums):
                rises.append(sums[start] - sums[start - 200])
                wanted.append([key, start, sum(rises[-3:])])
        came = map(json.loads, oracle.part_bytes(self.out).splitlines())
        check_equal(sorted(came), sorted(wanted), "the rows")


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write", "redo_after_part"])
def test_a_kill_loses_no_earlier_result(place, failpoint: str) -> None:
    scenario = LookingBack(place, workers=2)
    scenario.prepare()
    for _ in range(2):
        scenario.run_and_kill(f"{failpoint}:kill@3")
    scenario.finish()
    scenario.check()
