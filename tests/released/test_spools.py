"""Rows that wait to become CSV in partitions."""
import file_rows
from released import LAST, Job, check_same_rows, tests_of


class Spools(Job):
    name = "spools"

    def step(self, number):
        if number == LAST:
            return super().step(number)
        self.feed(number)
        return self.kill_at("file_output_after_rename:kill@2", "--option", "batch_bytes=4KiB")

    def check(self):
        for folder in ("out", "rolled", "remote"):
            came = [int(row["id"]) for _, row in file_rows.read(self.place / folder)]
            check_same_rows(came, self.wanted(), folder)


test_a_released_data_directory_goes_on = tests_of(Spools)
