"""Rows that wait for a time, behind a stamp. Those whose sum is a multiple of 3 wait beyond any test."""
import events
from released import Job, check_same_rows, tests_of


class Following(Job):
    name = "following"

    def check(self):
        seen = sum(self.portions(), [])
        sums = [[events.KEYS[k], sum(e["v"] for e in events.of_key(seen, k))] for k in events.keys_of(seen)]
        last = {str(row[0]): row for row in self.rows()}
        check_same_rows([row for row in last.values() if row[1] is not None],
                        [row for row in sums if row[1] % 3 > 0], "out")
        self.check_no_dead_letters()


test_a_released_data_directory_goes_on = tests_of(Following)
