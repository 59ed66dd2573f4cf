"""Kills and failures in the takeover of a rebuild. It has then taken effect whole or not at all,
and no dead letter is lost or doubled."""
import pytest

import oracle
from harness import DEBUG, check_equal
from repairing import Ledger

UNDECIDED = ("rebuild_after_graft", "swap_before_decision")
DECIDED = ("swap_after_decision", "rebuild_between_letters", "rebuild_after_note")
# Each changes the values too, since a filter alone only rules new records.
REJECTS = "if value % 5 == 0 then error('a bug') end value = value + 1"
OTHER_REJECTS = "if value % 3 == 0 then error('another bug') end value = value + 2"
DIVISORS = {"": 1000, REJECTS: 5, OTHER_REJECTS: 3}
# A branch that no rebuild runs. Its letters are in the same files.
KEPT = """lines:map(function(line) return line:sub(-1) ~= "7" and line or error("a seven") end)
   :to_files("other")"""


def spoil(place):
    """The job is stopped, and has dead letters of both branches."""
    job = Ledger(place, more=KEPT, program=DEBUG)
    job.save(REJECTS)
    job.step()
    job.step()
    return job


def rebuild(job, mistake, **options):
    job.save(mistake)
    return job.ask("reload", "job", "--rebuild", **options)


def check_letters(job, mistake):
    lines = [(b"%s %d %d" % (key.encode(), time, value), value) for key, time, value in job.events]
    wanted = [line for line, value in lines for divisor, rest in ((DIVISORS[mistake], 0), (10, 7))
              if value % divisor == rest]
    check_equal(sorted(letter["record"] for letter in oracle.dead_letters(job.data)),
                sorted(wanted), "the records of the dead letters")


def finish(job, mistake):
    """@param mistake of the script that the job must have now"""
    job.save(mistake)
    job.step()
    check_letters(job, mistake)
    rebuild(job, "").exits(0)
    job.step()
    job.check()
    check_letters(job, "")
    job.ask("history", "job", "--check").exits(0)
    check_equal((job.data / "swap").exists(), False, "whether the takeover has left its folder")


@pytest.mark.gate("rebuild_after_graft", "rebuild_after_note", "rebuild_between_letters",
                  "swap_before_decision")
@pytest.mark.parametrize("failpoint", [*DECIDED, *UNDECIDED])
def test_a_killed_rebuild_of_a_stopped_job_is_whole_or_nothing(place, failpoint):
    """The edit repairs some letters, and causes others."""
    job = spoil(place)
    rebuild(job, OTHER_REJECTS, failpoint=f"{failpoint}:kill@1", may_die=True).exits(-9, 137)
    finish(job, OTHER_REJECTS if failpoint in DECIDED else REJECTS)


@pytest.mark.parametrize("failpoint", [
    "rebuild_after_graft", "rebuild_between_letters", "rebuild_after_note"])
def test_a_job_that_is_killed_in_a_takeover_is_rebuilt_whole_or_not(place, failpoint):
    job = spoil(place)
    job.start(failpoint=f"{failpoint}:kill@1").step()
    rebuild(job, OTHER_REJECTS).exits(1)
    job.running.wait(may_die=True)
    job.running = None
    finish(job, OTHER_REJECTS if failpoint in DECIDED else REJECTS)


def test_a_rebuild_is_tried_again_after_a_kill_between_the_stores(place):
    job = spoil(place)
    rebuild(job, "", failpoint="swap_between_stores:kill@1", may_die=True).exits(-9, 137)
    rebuild(job, "").exits(0)
    job.check()


def test_letters_that_an_edit_causes_get_their_files_after_a_kill(place):
    job = Ledger(place, program=DEBUG)
    job.step()
    job.step()
    rebuild(job, REJECTS, failpoint="rebuild_between_letters:kill@1", may_die=True).exits(-9, 137)
    job.run_once()
    check_equal(len(oracle.dead_letters(job.data)),
                sum(value % 5 == 0 for _, _, value in job.events), "the number of dead letters")


@pytest.mark.slow
def test_a_job_goes_on_after_a_graft_that_fails(place):
    job = spoil(place)
    job.start(failpoint="rebuild_after_graft:enospc@1").step()
    rebuild(job, OTHER_REJECTS).exits(1, 3).says("No space left")
    job.step()
    job.stop()
    finish(job, REJECTS)


@pytest.mark.slow
def test_a_note_that_fails_costs_only_the_past(place):
    job = spoil(place)
    end = rebuild(job, "", failpoint="rebuild_after_note:eio@1")
    end.exits(0).says("past before it is dropped")
    job.step()
    job.check()
    check_letters(job, "")
