"""Kills of a job with counters and gauges: each window comes once, with all of its shares."""
import collections
import json

import pytest

import oracle
from harness import check_equal
from meters_oracle import Meter, aligned, rounded
from scenarios import JOBS, Scenario


class Meters(Scenario):
    """Nothing is late: each file begins after the end of the one before."""
    script, name = JOBS / "meters.lua", "meters"
    environment = {"TIDEMILL_TEST_DELTA_BYTES": "1024"}
    now = 0

    def line(self) -> bytes:
        self.now += self.random.randint(0, 2)
        key = int(self.random.expovariate(0.1))
        return b"k%d %d %d" % (key, self.now + self.random.randint(0, 80),
                               self.now % 700 + self.random.randint(0, 3))

    def add_file(self, lines: int = 1000, folder: str = "in"):
        self.now += 80
        return super().add_file(lines, folder)

    def check_output(self) -> None:
        by_key, wanted = collections.defaultdict(list), []
        for key, time, value in map(bytes.split, self.records()):
            by_key[key.decode()].append((int(time), int(value)))
        for key, readings in by_key.items():
            columns = [Meter(kind, 90).results(readings, aligned(40, 40))
                       for kind in ("increase", "time_avg")]
            counts = collections.Counter((t // 40 * 40, t // 40 * 40 + 40) for t, _ in readings)
            wanted += [[key, window[0], *(rounded(c[window]) if window in c else None for c in columns),
                        counts[window]] for window in {*counts, *columns[0]}]
        came = map(json.loads, oracle.part_bytes(self.out).splitlines())
        check_equal(sorted(came, key=str), sorted(wanted, key=str), "the rows")


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write", "redo_after_part"])
def test_a_kill_loses_and_doubles_no_share_of_a_counter(place, failpoint: str) -> None:
    scenario = Meters(place, workers=2)
    scenario.prepare()
    for _ in range(2):
        scenario.run_and_kill(f"{failpoint}:kill@3")
    scenario.finish()
    scenario.check()
