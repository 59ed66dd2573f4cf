"""Kills at each step of the sync that follows a restore. The next start completes it."""
import pytest

from harness import DEBUG, check_equal
from syncing import Desk, lose_two_batches

OWN = ("sync_after_commit", "sync_after_delete")


@pytest.mark.gate(*OWN)
@pytest.mark.parametrize("failpoint", [*OWN, "commit_before_write", "commit_after_write",
                                       "publish_before", "publish_after"])
def test_a_kill_in_a_sync_does_not_lose_it(place, failpoint):
    desk = Desk(place, program=DEBUG)
    lose_two_batches(desk)
    desk.ask("run", "--once", "j.lua", env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"},
             may_die=True).exits(-9, 137)
    desk.once()
    check_equal(desk.rows(), [(1, "ann")], "the table")
    desk.sync("--check")
    desk.ask("check", "j").exits(0)
