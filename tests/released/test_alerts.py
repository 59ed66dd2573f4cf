"""The states of alerts that a release left."""
import alerts_oracle
from events import KEYS
from released import Job, tests_of


class Alerts(Job):
    name = "alerts"

    def wanted(self):
        records = [(e["k"], e["t"], e["v"]) for e in sum(self.portions(), [])]
        by_key = alerts_oracle.rows_by_key(records, hold=30, silent=150, repeat=100)
        return [["alerts", KEYS[k], row] for k, rows in by_key.items() for row in rows]


class AlertAnswers(Alerts):
    name = "alert_answers"


test_a_released_data_directory_goes_on = tests_of(Alerts, AlertAnswers)
