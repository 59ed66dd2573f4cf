"""A connector in Lua that copies one table into another. The first steps leave rows waiting."""
import contextlib
import sqlite3

from released import LAST, Job, tests_of


class OwnConnector(Job):
    name = "own_connector"

    def database(self):
        return contextlib.closing(sqlite3.connect(self.place / "own.db"))

    def step(self, number):
        with self.database() as database, database:
            for table in ("given (id)", "sent (id)", "marks (name PRIMARY KEY, mark)"):
                database.execute("CREATE TABLE IF NOT EXISTS " + table)
            database.executemany("INSERT INTO given VALUES (:id)", self.portions()[number])
        if number < LAST:
            self.kill_at("publish_before:kill@1")
        else:
            self.once()

    def rows(self, folder=None):
        with self.database() as database:
            return [one for one, in database.execute("SELECT id FROM sent")]


test_a_released_data_directory_goes_on = tests_of(OwnConnector)
