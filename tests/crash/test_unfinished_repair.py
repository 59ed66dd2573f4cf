"""Other commands come to a job whose repair was killed after it had taken effect."""
import shutil

import pytest

import oracle
from harness import DEBUG, check_equal
from repairing import REJECTS, Ledger


@pytest.mark.gate("an_edit")
@pytest.mark.parametrize("what", ["an edit", "a backup"])
def test_a_decided_repair_is_finished_before(place, what):
    job = Ledger(place, program=DEBUG)
    job.repair(job.spoil(REJECTS), failpoint="swap_after_decision:kill@1", may_die=True)
    if what == "an edit":
        place.write("edit.jsonl", '{"key": "other", "value": 1}\n')
        job.ask("state", "job", "--import", "edit.jsonl").exits(0)
    else:
        job.ask("backup", "job", "saved").exits(0)
        shutil.rmtree(job.data)
        (place / "saved").rename(job.data)
    job.step()
    job.check()
    check_equal(oracle.dead_letters(job.data), [], "the dead letters")
