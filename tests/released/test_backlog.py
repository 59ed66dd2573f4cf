"""Rows that wait for a database that is down, some of which were dropped."""
import contextlib
import re
import sqlite3

import events
from harness import check, check_equal
from released import LAST, Job, tests_of


class Backlog(Job):
    """The file is locked in each step, until the last one has done its input."""
    name = "backlog"

    def connect(self):
        return contextlib.closing(sqlite3.connect(self.place / "out.db", isolation_level=None))

    def step(self, number):
        if number == 0:
            self.place.write("in/first.json", '{"id": -1}\n')
            self.once()
        self.feed(number)
        with self.connect() as database:
            database.execute("BEGIN EXCLUSIVE")
            running = self.start("--once")
            running.wait_for_text("all input is done")
            if number < LAST:
                running.kill()
        if number == LAST:
            self.said = running.wait().exits(0).err

    def check(self):
        dropped = int(re.findall(r"\((\d+) in all\)", self.said)[-1])
        check(dropped > events.SIZE, "only {} rows were dropped", dropped)
        with self.connect() as database:
            came = [n for n, in database.execute("SELECT id FROM log ORDER BY id")]
        # Rows of an attempt that has found the lock are not dropped, so there may be several gaps.
        check_equal(came, sorted({-1, *events.ids()} & set(came)), "the rows")
        check_equal(len(came) + dropped, 1 + len(events.ids()), "rows that came or were dropped")
        check_equal(came[-10:], events.ids()[-10:], "the newest rows")


test_a_released_data_directory_goes_on = tests_of(Backlog)
