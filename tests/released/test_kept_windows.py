"""Windows that stay after their results."""
import json

import events
from released import Job, check_same_rows, tests_of


class Corrections(Job):
    """Each step closes all windows, and the next one corrects them."""
    name = "corrections"

    def step(self, number):
        self.feed(number)
        self.once()

    def check(self):
        for name in ("tumbling list", "sliding sum", "session count", "session list"):
            table = {}
            for key, value, window in self.rows(f"out/{name}"):
                row = [name, key, value, window["start_ms"], window["end_ms"]]
                table[json.dumps([key, *row[3:]])] = row
            check_same_rows([row for row in table.values() if row[2] is not None],
                            events.window_rows(name, self.portions()), name)


class Ids(Job):
    name = "ids"

    def wanted(self):
        bases = {1: -2**60, 2: 2**60, 3: 2**64 - 16}
        portions = [[{**e, "v": bases[e["k"]] + e["v"]} for e in one] for one in self.portions()]
        own = {"ends": lambda values: {"min": min(values), "max": max(values)}}
        return [row for kind in ("tumbling", "sliding", "session", "running")
                for which in ("min", "max", "top", "ties", "ends")
                for row in events.window_rows(f"{kind} {which}", portions, own.get(which))]


class Sums(Job):
    name = "sums"

    def wanted(self):
        names = [f"{kind} {size}" for kind in ("tumbling", "sliding", "session", "running")
                 for size in ("small", "large")]
        return [row for name in [*names, "running ids"]
                for row in events.window_rows(name, self.portions(), sum)]


test_a_released_data_directory_goes_on = tests_of(Corrections, Ids, Sums)
