"""Kills and failures at each step of a repair's takeover, of the job and of the command. The repair
has then taken effect whole or not at all, and a second try ends as if nothing had happened."""
import os
import re

import pytest

import oracle
from harness import DEBUG, Skip, check, check_equal
from repairing import REJECTS, Ledger

UNDECIDED = ("repair_while_held", "swap_after_take", "swap_between_stores", "repair_after_merge",
             "file_output_after_sync", "swap_before_decision")
DECIDED = ("swap_after_decision", "repair_after_removal", "swap_before_end")


def ledger(place):
    return Ledger(place, program=DEBUG)


def spoil(place):
    """The job is stopped, and has dead letters that the repair takes away."""
    job = ledger(place)
    return job, job.spoil(REJECTS)


def finish(job, since, is_repaired):
    """The wrong script must not run again after the repair, nor the right one before it."""
    job.save("" if is_repaired else REJECTS)
    job.step()
    check_equal(oracle.dead_letters(job.data) == [], is_repaired, "whether it is repaired")
    if not is_repaired:
        check_equal(job.listed(), [], "what is listed")
        job.save()
        job.repair(since).exits(0)
    job.check()
    job.check_past()


@pytest.mark.gate("file_output_after_sync", "repair_after_merge", "repair_after_removal",
                  "repair_while_held", "swap_after_decision", "swap_after_take", "swap_before_end",
                  "swap_between_stores")
@pytest.mark.parametrize("failpoint", [*DECIDED, *UNDECIDED])
def test_a_killed_repair_of_a_stopped_job_is_whole_or_nothing(place, failpoint):
    job, since = spoil(place)
    job.repair(since, failpoint=f"{failpoint}:kill@1", may_die=True).exits(-9, 137)
    if failpoint in DECIDED:
        job.check_past()
    finish(job, since, failpoint in DECIDED)


@pytest.mark.gate("repair_after_hold")
@pytest.mark.real_time
@pytest.mark.parametrize("failpoint", [
    "repair_after_hold", "swap_between_stores", "swap_before_decision", *DECIDED])
def test_a_job_that_is_killed_in_a_takeover_is_repaired_whole_or_not(place, failpoint):
    job, since = spoil(place)
    job.save(REJECTS)
    job.start(failpoint=f"{failpoint}:kill@1").step()
    job.save()
    job.repair(since).exits(1)
    job.running.wait(may_die=True)
    job.running = None
    finish(job, since, failpoint in DECIDED)


def test_a_stored_script_is_found_after_a_kill_between_the_stores(place):
    job, since = spoil(place)
    job.repair(since, failpoint="swap_between_stores:kill@1", may_die=True).exits(-9, 137)
    job.ask("run", "--once", "--keep-open", "--stored", "1", "job").exits(0)
    finish(job, since, False)


@pytest.mark.gate("swap_going_back")
@pytest.mark.parametrize("failpoint", ["swap_going_back"])
def test_a_kill_while_a_takeover_is_taken_back_does_no_harm(place, failpoint):
    job, since = spoil(place)
    job.repair(since, failpoint=f"swap_before_decision:eio@1,{failpoint}:kill@1",
               may_die=True).exits(-9, 137)
    job.ask("history", "job").exits(0)
    finish(job, since, False)


@pytest.mark.slow
@pytest.mark.parametrize("failpoint", [
    "repair_while_held:kill", "repair_after_hold:enospc", "swap_between_stores:eio",
    "repair_after_merge:enospc", "swap_before_decision:eio"])
def test_a_job_goes_on_after_a_takeover_that_fails(place, failpoint):
    job, since = spoil(place)
    job.save(REJECTS)
    job.start(failpoint=f"{failpoint}@1").step()
    job.save()
    is_own = "kill" in failpoint
    end = job.repair(since, failpoint=f"{failpoint}@1" if is_own else None, may_die=is_own)
    check(end.code != 0, "it has not failed")
    job.step()
    job.repair(since).exits(0)
    job.step()
    job.check()
    job.check_past()


@pytest.mark.slow
def test_a_job_that_cannot_finish_a_takeover_ends_and_a_start_does_it(place):
    job, since = spoil(place)
    job.save(REJECTS)
    job.start(failpoint="repair_after_removal:eio@1").step()
    job.save()
    job.repair(since).exits(1).says("has taken effect, but the job must be started again")
    job.running.wait().exits(1)
    job.running = None
    finish(job, since, True)


@pytest.mark.slow
def test_an_output_of_a_repair_that_failed_can_be_opened_again(place):
    job, since = spoil(place)
    job.save(more="events:to_files('new')")
    job.repair(since, failpoint="swap_before_decision:kill@1", may_die=True).exits(-9, 137)
    job.repair(since).exits(0)
    check_equal([row[b"time"] for row in oracle.part_rows(place / "new")],
                [time for _, time, _ in job.events[30:]], "the times of its rows")


def test_a_power_cut_after_a_takeover_costs_only_the_past(place):
    """Records of batches and corrections in the command's folder are not synced."""
    job, since = spoil(place)
    job.repair(since, failpoint="swap_after_decision:kill@1", may_die=True)
    for path in [*job.data.glob("swap/past/batches/*.log"), *job.data.glob("swap/rows/*")]:
        os.truncate(path, 0)
    job.step()
    job.check()
    check_equal(oracle.dead_letters(job.data), [], "the dead letters")


def test_each_step_of_a_takeover_is_safe_before_the_next(place):
    """So a power cut leaves what one of the kills above does."""
    job, since = spoil(place)
    job.save("if value == 50 then error('another bug') end\n" + REJECTS)
    end = place.run("-f", "-q", "-y", "-o", "trace", "-e",
                    "trace=fsync,fdatasync,syncfs,?rename,?renameat,renameat2", DEBUG, "reload",
                    "job", "--since", since, "--yes", program="strace")
    if "ptrace" in end.err:
        raise Skip("this user may not trace a process")
    end.exits(0)
    steps = [r"syncfs\(", r"sync\(\d+<.*/takeover>", r'rename.*/job/swap"', r"sync\(\d+<.*/job>",
             r'rename.*/swap/before"', r"sync\(\d+<.*/swap>", r'rename.*/swap/store".*/job/store"',
             r"sync\(\d+<.*/job>", r"sync\(\d+<.*/job/store/\d+\.log>", r'rename.*/swap/replaced"',
             r"sync\(\d+<.*/swap>", r"sync\(\d+<.*/job/dead_letters>", r'rename.*/swap/unused"']
    lines = iter((place / "trace").read_text().splitlines())
    for step in steps:
        check(any(re.search(step, line) for line in lines), "{} is missing, or too early", step)
