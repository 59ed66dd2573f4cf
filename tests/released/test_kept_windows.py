"""Windows that stay after their results."""
import json

import events
from released import Job, add_tests, check_same_rows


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


add_tests(Corrections)
