"""A followed table as a release left it."""
from followed import Database, Logical
from released import LAST, Job, tests_of


class PostgresTables(Job):
    """Each step has a new server. The stored position must show that, and the stored rows must
    leave only the differences."""
    name = "postgres_tables"

    def step(self, number):
        with Logical() as server:
            db = Database("CREATE TABLE t (id int PRIMARY KEY, price numeric DEFAULT 1.50); INSERT "
                          f"INTO t SELECT generate_series({1 + number}, {5 + number})", server)
            self.options = ("--set", f"url={db.url()}")
            if number > 0:
                self.start("--once").wait().exits(3).says("another server")
            self.once("--reread", "released")
            if number < LAST:
                db.run(f"INSERT INTO t VALUES ({6 + number})")
                self.kill_at("commit_before_write:kill@1")

    def wanted(self):
        return [*range(1, 6 + LAST), *range(-LAST, 0)]


test_a_released_data_directory_goes_on = tests_of(PostgresTables, needs_server=True)
