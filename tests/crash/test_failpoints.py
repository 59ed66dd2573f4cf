"""A kill, an input/output error and a full disk at every failpoint; then a restart and the five
checks. TABLE says which job reaches which failpoint; a test fails if its job does not.
"""
import contextlib
import dataclasses
import pathlib
import signal
import time

import pytest

import oracle
import stepping
from converting import Converted, RemotelyConverted
from harness import DEBUG, Place, check, check_equal, wait_until
from programs import PYTEST
from receiving import Printed, Received, TornReceived
from scenarios import (ArrayTotals, Batches, BigBatches, BulkJoins, BulkTotals, Corrections,
                       Folders, Fresh, GivingUp, InterruptedTotals, Joins, Migrating, Ordered,
                       Patterns, RecentTotals, Spilling, SpillingTotals, Stdout, Totals, Windows,
                       WordCount)

EPOCH = ("commit_after_write", "commit_before_write", "commit_write", "epochs_after_sync",
         "epochs_before_write", "publish_after", "publish_before")
FILES = ("file_output_after_rename", "file_output_after_sync", "file_output_before_rename",
         "file_output_before_sync", "file_output_write")
REDO = ("redo_after_apply", "redo_after_delete", "redo_after_part", "redo_before_apply")
BULK = ("bulk_after_file", "bulk_after_ingest", "bulk_before_ingest")
RECEIVED = ("received_after_remove", "received_after_roll", "received_after_sync",
            "received_before_sync", "received_write")
OPENING = ("store_after_create", "store_before_create", "marker_after_sync", "open_before_redo",
           "open_after_sweep")
HANDOVER = ("handover_after_marks", "handover_after_open",
            "handover_before_close")  # test_taking_over.py reaches them

# The first job of a failpoint is the one whose faults are tried too.
TABLE = {
    Totals: (*EPOCH, *FILES, *REDO, *OPENING, "roll_after_close", "stop_before_marks"),
    ArrayTotals: ("commit_after_write", "commit_before_write"),
    InterruptedTotals: ("open_before_redo", "open_after_redo", "roll_after_truncate", *REDO),
    Stdout: ("outbox_after_sync", "outbox_before_sync", "outbox_write", *EPOCH,
             "stop_before_marks"),
    Batches: (*EPOCH, "stop_before_marks"),
    BigBatches: ("outbox_after_sync", "outbox_before_sync", "outbox_write", "publish_after",
                 "publish_before"),
    Folders: (*EPOCH, *FILES, "stop_before_marks"),
    Converted: (*FILES, "commit_after_write", "commit_before_write", "publish_after"),
    RemotelyConverted: (*FILES, "commit_after_write", "outbox_after_sync", "publish_after"),
    WordCount: (*EPOCH, *FILES, "stop_before_marks"),
    Corrections: (*EPOCH, *REDO),
    Windows: (*EPOCH, *FILES, *REDO, "stop_before_marks"),
    Joins: (*EPOCH, *REDO),
    Ordered: (*EPOCH, *REDO),
    Patterns: ("commit_after_write", "commit_before_write", *REDO),
    BulkTotals: BULK,
    BulkJoins: BULK,
    RecentTotals: (*BULK, "commit_after_write"),
    Migrating: (*EPOCH, *REDO),
    Spilling: ("spill_write",),
    SpillingTotals: ("spill_write", "redo_after_part"),
    GivingUp: ("give_up_after_write", "give_up_before_write"),
    Received: (*RECEIVED, *EPOCH, "stop_before_marks"),
    Printed: ("received_after_roll", "received_after_sync", "received_before_sync",
              "received_write", "commit_after_write", "commit_before_write", "stop_before_marks"),
    TornReceived: ("received_after_cut", "received_after_sync", "received_before_sync"),
    Fresh: ("fresh_after_marker", "fresh_after_outputs", "fresh_after_store",
            "fresh_before_unmark"),
}

# Where a full disk ends the program: all is done but the marks, and the next start
# makes up for them.
ENDS_WHEN_FULL = {"stop_before_marks"}


@dataclasses.dataclass
class Case:
    scenario: type
    failpoint: str

    def __str__(self):
        return f"{self.failpoint} of {self.scenario.__name__}"

    def make(self, place, **options):
        scenario = self.scenario(place, **options)
        scenario.prepare()
        return scenario


CASES = [Case(scenario, name) for scenario, names in TABLE.items() for name in names]
FIRST_CASES = list({case.failpoint: case for case in reversed(CASES)}.values())[::-1]


def kill_and_check(case, place, hit, **options):
    scenario = case.make(place, **options)
    scenario.run_and_kill(f"{case.failpoint}:kill@{hit}")
    scenario.finish()
    scenario.check()


# The gate has each failpoint once, and each job once.
IN_GATE = [*FIRST_CASES, *(Case(scenario, names[0]) for scenario, names in TABLE.items())]


@pytest.mark.quick("commit_after_write_of_Totals", "commit_before_write_of_Totals")
@pytest.mark.gate(*(str(case).replace(" ", "_") for case in IN_GATE))
@pytest.mark.parametrize("case", CASES)
def test_a_kill_at_the_first_hit_loses_and_doubles_nothing(place, case):
    kill_and_check(case, place, 1)


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_kill_with_four_workers_loses_and_doubles_nothing(place, case):
    kill_and_check(case, place, 1, workers=4)


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_kill_at_later_hits_loses_and_doubles_nothing(place, case):
    """The second, then others up to the last one: each that is tried is checked."""
    def is_reached(hit):
        inner = Place(place / str(hit))
        inner.folder.mkdir()
        scenario = case.make(inner)
        end = scenario.run_once(failpoint=f"{case.failpoint}:kill@{hit}", may_die=True)
        scenario.finish()
        scenario.check()
        return end.code < 0
    reached, beyond = 1, 2
    while beyond < 1000 and is_reached(beyond):
        reached, beyond = beyond, 2 * beyond
    while beyond - reached > 1:
        middle = (reached + beyond) // 2
        if is_reached(middle):
            reached = middle
        else:
            beyond = middle


@pytest.mark.parametrize(
    "case",
    [c for c in FIRST_CASES if c.scenario in (Totals, Stdout, Received)] +
    [Case(Folders, "file_output_after_rename"), Case(Folders, "commit_after_write")])
def test_after_a_kill_fresh_starts_over(place, case):
    """Whatever the kill has left, --fresh removes it, though a store may not know yet of a folder
    that it has begun to write to."""
    scenario = case.make(place)
    scenario.run_and_kill(f"{case.failpoint}:kill@1")
    scenario.ends.clear()  # what had come before is of no interest
    scenario.start_over().exits(0)
    scenario.check()


@pytest.mark.parametrize("make", [Totals, WordCount, Folders, Stdout, BigBatches])
def test_what_was_not_committed_is_removed_and_not_published(place, make):
    """The input is gone at the restart: no epoch comes that would write over what is left."""
    scenario = make(place)
    scenario.prepare()
    scenario.run_and_kill("commit_before_write:kill@3")
    scenario.cut_input(epochs=2)
    scenario.finish()
    scenario.check()


@pytest.mark.parametrize("make", [Stdout, Batches])
def test_only_the_last_batches_come_again(place, make):
    """A commit marks what was published before it. So only the fourth batch has no mark."""
    scenario = make(place)
    scenario.prepare()
    # The restart goes by the machine's clock, which must be later than these batches.
    running = scenario.start("--clock", "manual", "--clock-start", "2020-01-01T00:00:00Z",
                             failpoint="commit_before_write:kill@5")
    job = stepping.Stepped(place, running)
    for _ in range(4):
        job.advance()
    with contextlib.suppress(OSError, EOFError):
        job.try_advance()
    scenario.ended(running.wait(may_die=True).exits(-signal.SIGKILL))
    scenario.finish()
    scenario.check()
    check(scenario.repeated <= 1, "{} batches came again", scenario.repeated)


@pytest.mark.parametrize("case", FIRST_CASES)
def test_after_an_input_output_error_a_restart_is_right(place, case):
    scenario = case.make(place)
    end = scenario.run_once(failpoint=f"{case.failpoint}:eio@1")
    end.exits(1, 3).says("Input/output error|EIO")
    told = [line for line in end.err.splitlines() if "warning: " not in line]  # of bad records
    check_equal(len(told), 1, "lines of the message " + end.err)
    scenario.finish()
    scenario.check()


def test_a_job_that_fails_ends_with_exit_code_1_each_time(place):
    """Workers are busy when the publishing of an earlier epoch fails: twenty times, for chance."""
    for n in range(20):
        inner = Place(place / str(n))
        inner.folder.mkdir()
        scenario = Case(Totals, "epochs_after_sync").make(inner)
        scenario.run_once(failpoint="epochs_after_sync:eio@1").exits(1)


@pytest.mark.parametrize("case", [c for c in FIRST_CASES if c.failpoint not in ENDS_WHEN_FULL] +
                         [Case(BulkJoins, name) for name in BULK])  # where a worker writes ahead
def test_a_full_disk_is_waited_for(place, case):
    scenario = case.make(place)
    end = scenario.run_once(failpoint=f"{case.failpoint}:enospc@1")
    end.exits(0).says("No space left on device; waiting for space")
    scenario.check()


@pytest.mark.parametrize("case", [c for c in FIRST_CASES if c.failpoint in ENDS_WHEN_FULL])
def test_a_full_disk_at_the_end_is_said(place, case):
    scenario = case.make(place)
    end = scenario.run_once(failpoint=f"{case.failpoint}:enospc@1")
    end.exits(0, 1, 3).says("No space left on device")
    scenario.finish()
    scenario.check()


@pytest.mark.parametrize("hit", range(1, 14))  # those of a start first
def test_a_disk_that_is_full_at_a_commit_is_waited_for(place, hit):
    scenario = Case(Totals, "commit_write").make(place)
    end = scenario.run_once(failpoint=f"commit_write:enospc@{hit}")
    end.exits(0).says("No space left on device; waiting for space")
    scenario.check()


ENDLESS = """local mill = require "tidemill"
local job = mill.job("totals", {deadline = "300ms", workers = 1})
job:text_file_stream("in"):map(function(s) while s == "30" do end return s end)
   :to_files("out", {format = "text"})
return job
"""


@pytest.mark.parametrize("hit", range(4, 12))
def test_a_full_disk_while_a_skip_is_noted_skips_nothing_else(place, hit):
    place.write("in/a", "".join(f"{n}\n" for n in range(60)))
    place.write("job.lua", ENDLESS)
    end = place.run("run", "--once", "job.lua", program=DEBUG,
                    env={"TIDEMILL_FAILPOINT": f"commit_write:enospc@{hit}"})
    if end.code != 0:  # the marks, when all is done
        end.exits(1).says("No space left on device")
        place.run("run", "--once", "job.lua", program=DEBUG).exits(0)
    lines = [int(line) for line in oracle.part_bytes(place / "out").split()]
    check_equal(lines, [n for n in range(60) if n != 30], "lines")
    letters = oracle.dead_letters(place / ".tidemill" / "totals")
    check_equal([letter["record"] for letter in letters], [b"30"], "dead letters")


def has_open(running, folder):
    for link in pathlib.Path(f"/proc/{running.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # closed meanwhile
            if link.readlink().is_relative_to(folder.resolve()):
                return True
    return False


def test_a_signal_while_no_store_is_open_ends_well(place):
    """The disk is full at a commit, and then also when the store is opened anew."""
    scenario = Case(Totals, "commit_write").make(place)
    running = scenario.start(
        "--once", failpoint="commit_write:enospc@10,store_before_create:enospc@2+")
    running.wait_for_text("waiting for space")
    wait_until(lambda: not has_open(running, scenario.data / "store"), "the store is closed")
    running.signal(signal.SIGTERM).wait().exits(1).says("No space left on device")
    scenario.finish()
    scenario.check()


def test_a_disk_that_stays_full_stops_the_job_until_it_is_stopped(place):
    scenario = Case(Totals, "file_output_write").make(place)
    running = scenario.start("--once", failpoint="file_output_write:enospc@3+")
    running.wait_for_text("waiting for space")
    time.sleep(2.5)  # it tries again each second, and says nothing new
    check(running.is_running(), "it has ended: {}", running.err())
    check_equal(running.err().count("waiting for space"), 1, "how often it says that it waits")
    end = running.signal(signal.SIGTERM).wait()
    end.exits(1).says("files with .* bytes are left")
    scenario.finish()
    scenario.check()


@pytest.mark.gate
def test_the_gate_stops_a_job_at_every_failpoint(place):
    """Each of these tests fails unless its job gets there."""
    names = place.run("failpoints", program=DEBUG).exits(0).out.decode().split()
    names = [n for n in names if not n.startswith(("cluster_", "kafka_"))]  # tests/kafka has those
    check(len(names) > 20, "the build lists only {} failpoints: {}", len(names), names)
    listed = place.run(*PYTEST[1:], "--collect-only", "--tier=gate", pathlib.Path(__file__).parent,
                       program=PYTEST[0]).exits(0).out.decode()
    check_equal([name for name in names if f"[{name}" not in listed], [],
                "failpoints that are the parameter of no test of the gate")
