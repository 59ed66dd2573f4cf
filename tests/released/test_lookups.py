"""The cache of a lookup: the database changes in each step, and old answers still hold."""
import contextlib
import sqlite3

from released import Job, tests_of


def name_of(v, step):
    return f"{v} in step {step}" if (v + step) % 3 else None


class Lookups(Job):
    name = "lookups"

    def feed(self, number):
        super().feed(number)
        (self.place / "names.db").unlink(missing_ok=True)
        with contextlib.closing(sqlite3.connect(self.place / "names.db")) as database, database:
            database.execute("CREATE TABLE names (v int, name text)")
            database.executemany("INSERT INTO names VALUES (?, ?)",
                                 [(v, name_of(v, number)) for v in range(16) if name_of(v, number)])

    def wanted(self):
        cached = {}
        return [[e["id"], cached.setdefault(e["v"], name_of(e["v"], step) or "none")]
                for step, portion in enumerate(self.portions()) for e in portion]


test_a_released_data_directory_goes_on = tests_of(Lookups)
