"""A settled position, and one with recent rows, as a release left them."""
import contextlib
import sqlite3

from harness import check_equal
from released import LAST, Job, tests_of


class PollSql(Job):
    name = "poll_sql"
    options = ()

    def step(self, number):
        with contextlib.closing(sqlite3.connect(self.place / "shop.db")) as database:
            database.executescript("CREATE TABLE IF NOT EXISTS t (up, down);"
                                   f"INSERT INTO t VALUES ({number}, {-number})")
        self.once()

    def check(self):
        for folder in ("settled", "recent"):
            check_equal([row["up"] for row in self.rows(folder)], list(range(LAST + 1)), folder)


test_a_released_data_directory_goes_on = tests_of(PollSql, needs_server=True)
