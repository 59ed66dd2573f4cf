"""Kills of a job with an alert: each row comes once, and a key's rows keep their order."""
import collections
import json

import pytest

import alerts_oracle
import oracle
from harness import check_equal
from scenarios import JOBS, Scenario


class Alerts(Scenario):
    """Nothing is late: each file begins after the end of the one before."""
    script, name = JOBS / "alerts.lua", "alerts"
    environment = {"TIDEMILL_TEST_DELTA_BYTES": "1024"}
    now = 0

    def line(self):
        self.now += self.random.randint(0, 2)
        key = int(self.random.expovariate(0.1))
        return b"k%d %d %d" % (key, self.now + self.random.randint(0, 80),
                               self.random.randint(0, 15))

    def add_file(self, lines=1000, folder="in"):
        self.now += 100
        return super().add_file(lines, folder)

    def check_output(self):
        records = [(key.decode(), int(time), int(value))
                   for key, time, value in map(bytes.split, self.records())]
        came = collections.defaultdict(list)
        for key, *row in map(json.loads, oracle.part_bytes(self.out).splitlines()):
            came[key].append(row)
        wanted = alerts_oracle.rows_by_key(records, hold=30, silent=100, repeat=70, forget=300)
        for key, rows in wanted.items():
            check_equal(came[key], rows, f"the rows of {key}")


class AlertAnswers(Alerts):
    script, name = JOBS / "alert_answers.lua", "alert_answers"


@pytest.mark.parametrize("kind", [Alerts, AlertAnswers])
@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write", "redo_after_part"])
def test_a_kill_loses_and_doubles_no_row_of_an_alert(place, failpoint, kind):
    scenario = kind(place, workers=2)
    scenario.prepare()
    for _ in range(2):
        scenario.run_and_kill(f"{failpoint}:kill@3")
    scenario.finish()
    scenario.check()
