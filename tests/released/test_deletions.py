"""Rows of a repair that delete keys, and still wait."""
import contextlib
import sqlite3

import events
from harness import check_equal
from released import Job, tests_of


class Deletions(Job):
    name = "deletions"

    def ids(self, table):
        with contextlib.closing(sqlite3.connect(self.place / "out.db")) as database:
            return [n for n, in database.execute(f"SELECT id FROM {table} ORDER BY id")]

    def step(self, number):
        if number > 0:
            return super().step(number)
        self.feed(number)
        self.once("--set", "shift=1000000")
        self.kill_command_at("publish_before:kill@1",
                             "reload", "job", "--set", "shift=0", "--since", "all", "--yes")
        return check_equal(min(self.ids("records") + self.ids("pairs")) // 1000000,
                           int(self.can_kill), "wrong keys")

    def check(self):
        for table in ("records", "pairs"):
            check_equal(self.ids(table), sorted(events.ids()), table)


test_a_released_data_directory_goes_on = tests_of(Deletions)
