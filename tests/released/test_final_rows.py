"""Aggregates of closed windows, and of strings and lists. The last version of each result counts."""
import collections

import events
from released import Job, check_same_rows, tests_of


class FinalRows(Job):
    name = "final_rows"

    def check(self):
        everything = sorted(sum(self.portions(), []), key=lambda e: e["t"])
        wanted = collections.defaultdict(list)
        for k in events.keys_of(everything):
            own = events.of_key(everything, k)
            windows: collections.Counter[int] = collections.Counter()
            for e in own:
                windows[e["t"] // 200] += e["v"]
            sums, lists = list(windows.values()), [[e["v"], e["id"]] for e in own]
            for folder, value in {
                "summaries": {"max": max(sums), "first": sums[0]}, "tops": events.top(sums),
                "folds": sum(sums), "texts": f"v{max(lists)[0]:02}", "lists": {"min": min(lists)},
                "ids": max(lists)[1],
            }.items():
                wanted[folder].append([k, value])
        for folder, rows in wanted.items():
            check_same_rows([list(row) for row in dict(self.rows(folder)).items()], rows, folder)
        self.check_no_dead_letters()


test_a_released_data_directory_goes_on = tests_of(FinalRows)
