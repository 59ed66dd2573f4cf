"""A kill loses nothing of the past, and a past that cannot be written costs the job nothing."""
import pytest

import kept_past
from harness import check
from scenarios import Totals


class Forgetting(Totals):
    """It takes a checkpoint after every four batches, and drops one."""
    options = ("--clock", "virtual", "--option", "keep=2s")

    def prepare(self):
        for _ in range(7):
            self.add_file()


@pytest.mark.gate("past_after_copy_kill_1", "past_after_drop_kill_1", "past_write_kill_6")
@pytest.mark.parametrize("failpoint", [
    "past_write:kill@6", "past_after_copy:kill@1", "past_after_copy:kill@3",
    "past_after_drop:kill@1", "commit_before_write:kill@5", "commit_after_write:kill@4",
    "commit_after_write:kill@5", "redo_after_part:kill@9"])
def test_a_kill_leaves_the_past_whole(place, failpoint):
    scenario = Forgetting(place)
    scenario.prepare()
    scenario.run_and_kill(failpoint)
    scenario.run_once().exits(0).says_not("the past")
    kept = kept_past.check_whole(scenario.data)
    check(2 <= len(kept) <= 8 and kept[-1].number > 10, "batches that are kept: {}", kept)
    scenario.check()


@pytest.mark.parametrize("failpoint", [
    "past_write:eio@3", "past_write:enospc@1+", "past_after_copy:eio@2",
    "past_after_copy:enospc@1+", "past_after_drop:eio@1"])
def test_a_fault_of_the_past_fails_no_batch(place, failpoint):
    scenario = Forgetting(place)
    scenario.prepare()
    end = scenario.run_once(failpoint=failpoint).exits(0)
    check(end.err.count("the past is dropped") == 1, "it said: {}", end.err)
    check(not (scenario.data / "past").exists(), "something of the past is left")
    scenario.check()
