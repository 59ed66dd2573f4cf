"""The stages of changing rows. The last version of each result must be that of the current rows."""
import json

import events
import windows_oracle
from harness import check_equal
from released import Job, check_same_rows, tests_of


class CurrentRows(Job):
    name = "current_rows"

    def table(self, folder):
        last = {json.dumps([row[0], *row[2:]]): row for row in self.rows(folder)}
        return [row for row in last.values() if row[1] is not None]

    def check(self):
        everything = sum(self.portions(), [])
        newest = {e["id"] % 40: e for e in sorted(everything, key=lambda e: e["t"])}
        rows = [e for e in newest.values() if e["v"] > 3]
        values = {k: [e["v"] for e in events.of_key(rows, k)] for k in events.keys_of(rows)}
        sessions = windows_oracle.Sessions(100)
        for e in rows:
            sessions.add(e["k"], e["t"], e["id"], 0)
        for folder, wanted in {
            "summaries": [[k, {"n": len(v), "sum": sum(v), "max": max(v)}]
                          for k, v in values.items()],
            "folds": [[k, sum(v)] for k, v in values.items()],
            "joined": [[k, sum(v) * len(events.of_key(everything, k))] for k, v in values.items()],
            "sessions": [[k, len(items), {"start_ms": start, "end_ms": end}]
                         for k, start, end, items in sessions.close(float("inf"))],
        }.items():
            check_same_rows(self.table(folder), wanted, folder)
        check_equal(sum(self.rows("differences")), sum(e["v"] for e in rows), "the differences")
        self.check_no_dead_letters()


test_a_released_data_directory_goes_on = tests_of(CurrentRows)
