"""Keys whose windows are filled."""
import json

import events
import fill_oracle
from harness import check_equal
from released import Job, tests_of


class Filled(Job):
    """Each step closes all windows. The next one corrects rows, and fills for the first key too."""
    name = "filled"

    def step(self, number):
        self.feed(number)
        self.once()

    def check(self):
        lists = {}
        for e in sorted(sum(self.portions(), []), key=lambda e: e["t"]):
            place = json.dumps(events.KEYS[e["k"]]), e["t"] // 20 * 20 + 20
            lists.setdefault(place, []).append(e["v"])
        counts = {place: len(values) for place, values in lists.items()}
        last = max(end for _, end in lists)
        for name, results, fill in ("previous", lists, "previous"), ("gaps", counts, 0):
            came = {(json.dumps(key), window["end_ms"]): (value, window.get("filled", False))
                    for key, value, window in self.rows(f"out/{name}")}
            check_equal(came, fill_oracle.filled(results, 20, fill, 60000, last, name == "gaps"),
                        name)


test_a_released_data_directory_goes_on = tests_of(Filled)
