"""A commit goes wrong while the workers fill the next batch: it is delayed, so that they come far.
"""
import pytest

from harness import wait_until
from scenarios import Stdout, Totals, Windows
from test_taking_over import is_ready

SLOW = "commit_before_write:delay@2"


class LargeRows(Stdout):
    """So many rows that workers write them to outbox/ while they fill."""
    batch_bytes = "2MiB"

    def prepare(self):
        for _ in range(4):
            self.add_file(lines=30000)


def prepared(place, make):
    scenario = make(place, workers=2)
    scenario.prepare()
    return scenario


@pytest.mark.parametrize("make", [Totals, Windows, LargeRows])
def test_a_kill_while_the_next_batch_fills_loses_and_doubles_nothing(place, make):
    scenario = prepared(place, make)
    scenario.run_and_kill(f"{SLOW},commit_after_write:kill@2")
    scenario.finish()
    scenario.check()


@pytest.mark.parametrize("make", [Totals, Windows, LargeRows])
def test_a_commit_of_unknown_outcome_discards_what_was_filled(place, make):
    scenario = prepared(place, make)
    scenario.run_once(failpoint=f"{SLOW},commit_after_write:enospc@2").exits(0).says(
        "waiting for space")
    scenario.check()


@pytest.mark.parametrize("make", [Totals, LargeRows])
def test_a_failed_commit_leaves_nothing_of_the_next_batch(place, make):
    scenario = prepared(place, make)
    scenario.run_once(failpoint=f"{SLOW},commit_after_write:eio@2").exits(1, 3)
    scenario.finish()
    scenario.check()


class Commanded(Totals):
    script = "job.lua"

    def prepare(self):
        self.place.write("job.lua", Totals.script.read_text())
        for _ in range(20):
            self.add_file()


def test_commands_may_come_while_the_next_batch_fills(place):
    """The job spends nearly all its time in commits, and has a backlog."""
    scenario = prepared(place, Commanded)
    running = scenario.start(failpoint="commit_before_write:delay@1+")
    wait_until(lambda: is_ready(running, scenario.data), "the job listens or ends")
    place.append("job.lua", "-- another text\n")
    for command in ("stats", "pause", "resume", "reload", "stats"):
        place.run(command, "totals").exits(0)
    place.run("backup", "totals", "copy").exits(0)
    place.run("stop", "totals").exits(0)
    scenario.ended(running.wait().exits(0))
    scenario.finish()
    scenario.check()
