"""Percentiles and their kin. The values are small whole numbers, for which they are exact."""
import math
import statistics

from events import window_rows
from released import Job, tests_of


def percentile(values, percent):
    return sorted(values)[math.ceil(len(values) * percent / 100) - 1]


AGGREGATES = {
    "percentile": lambda values: percentile(values, 50),
    "percentiles": lambda values: {"p25": percentile(values, 25),
                                   "p99_9": percentile(values, 99.9)},
    "histogram": lambda values: {f"le_{bound}": sum(v <= bound for v in values)
                                 for bound in (3, 10, math.inf)},
    "approx_distinct": lambda values: len(set(values)),
    "stddev": lambda values: round(statistics.stdev(values) * 1e6) if len(values) > 1 else 0,
}


class Sketches(Job):
    name = "sketches"

    def wanted(self):
        rows = window_rows("running thousands", self.portions(), lambda values: 2)
        for kind in ("tumbling", "sliding", "session", "running"):
            for name, aggregate in AGGREGATES.items():
                rows += window_rows(f"{kind} {name}", self.portions(), aggregate)
        return rows


test_a_released_data_directory_goes_on = tests_of(Sketches)
