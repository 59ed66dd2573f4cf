"""Kills of a job with counters and gauges: each window comes once, with all of its shares."""
import collections
import json

import pytest

import oracle
from harness import check_equal
from messy_meters_oracle import counter_shares, state_shares, totals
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

    def readings(self) -> dict[str, list]:
        by_key = collections.defaultdict(list)
        for key, time, value in map(bytes.split, self.records()):
            by_key[key.decode()].append((int(time), int(value)))
        return by_key

    def wanted(self) -> list:
        wanted = []
        for key, readings in self.readings().items():
            columns = [Meter(kind, 90).results(readings, aligned(40, 40))
                       for kind in ("increase", "time_avg")]
            counts = collections.Counter((t // 40 * 40, t // 40 * 40 + 40) for t, _ in readings)
            wanted += [[key, window[0], *(rounded(c[window]) if window in c else None for c in columns),
                        counts[window]] for window in {*counts, *columns[0]}]
        return wanted

    def check_output(self) -> None:
        came = map(json.loads, oracle.part_bytes(self.out).splitlines())
        check_equal(sorted(came, key=str), sorted(self.wanted(), key=str), "the rows")


class MessyMeters(Meters):
    script, name = JOBS / "messy_meters.lua", "messy_meters"

    def wanted(self) -> list:
        wanted, by_key = [], self.readings()
        end = max(time for readings in by_key.values() for time, _ in readings)
        for key, readings in by_key.items():
            readings.sort(key=lambda reading: reading[0])
            up = totals(counter_shares(readings, 90), aligned(40, 40))
            states = [(time, value % 2 == 0) for time, value in readings if value % 5 == 0]
            on = totals(state_shares(states, 500, end), aligned(40, 40))
            wanted += [[key, window[0], rounded(up[window][0]) if window in up else 0,
                        rounded(on[window][0]) if window in on else None] for window in {*up, *on}]
        return wanted


@pytest.mark.parametrize("kind", [Meters, MessyMeters])
@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write", "redo_after_part"])
def test_a_kill_loses_and_doubles_no_share_of_a_counter(place, failpoint: str, kind) -> None:
    scenario = kind(place, workers=2)
    scenario.prepare()
    for _ in range(2):
        scenario.run_and_kill(f"{failpoint}:kill@3")
    scenario.finish()
    scenario.check()
