"""Kills at each step of the sync that follows a restore. The next start completes it."""
import pytest

from harness import DEBUG, check_equal
from syncing import BY_WINDOW, WINDOWS, Desk, lose_closed_windows, lose_two_batches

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


def test_a_kill_after_the_deletion_does_not_lose_the_saved_rows(place):
    desk = Desk(place, WINDOWS + ":top_keys(1)", BY_WINDOW, program=DEBUG)
    right = lose_closed_windows(desk, lambda: desk.rows("SELECT window_start, v FROM t"))
    desk.ask("run", "--once", "j.lua", env={"TIDEMILL_FAILPOINT": "sync_after_delete:kill@1"},
             may_die=True).exits(-9, 137)
    desk.once()
    check_equal({(row["window_start"], row["v"]) for row in desk.saved_rows()}, set(right),
                "the saved rows")
