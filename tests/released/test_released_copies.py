"""Copies of a data directory that a release wrote: the marks of the release are taken over, and
tell the copies apart from then on."""
import contextlib
import shutil
import sqlite3

import pytest

import events
from released import ARCHIVES, LAST, Waiting, check_same_rows, jobs_without_servers, with_failpoints, tests_of


class BatchIds(Waiting):
    name = "batch_ids"

    def step(self, number):
        super().step(number)
        if number == 0:
            shutil.copytree(self.place / ".tidemill/job", self.place / "copy",
                            ignore=shutil.ignore_patterns("control.sock"))

    def check(self):
        super().check()
        with contextlib.closing(sqlite3.connect(self.place / "out.db")) as database:
            rows = [n for n, in database.execute("SELECT id FROM log")]
        check_same_rows(rows, events.ids(), "the table")
        for part in (self.place / "out").glob("part-*"):
            part.unlink()
        self.start("--once", "--data", "copy").wait().exits(3).says("from a copy")


test_a_released_data_directory_goes_on = tests_of(BatchIds)


@pytest.mark.gate("0.2.0_sqlite")
@pytest.mark.parametrize("archive", ["0.2.0/sqlite", "0.1.0/rolling", "0.2.0/rolling"])
def test_copies_of_a_released_data_directory_are_told_apart(place, archive):
    """The copy has a batch with the number of the newest that was published."""
    job = jobs_without_servers()[archive.split("/")[1]](place, with_failpoints())
    job.resume(ARCHIVES / f"{archive}.tar.gz")
    job.once("--keep-open")
    shutil.copytree(place / ".tidemill/job", place / "copy")
    job.feed(LAST - 1)
    job.kill_at("commit_after_write:kill@1", "--data", "copy")
    job.kill_at("publish_after:kill@1" if job.name == "sqlite" else "commit_after_write:kill@2")
    job.start("--once", "--data", "copy").wait().exits(3).says("from a copy of this data directory")
    job.step(LAST)
    job.check()
