"""A data directory moves between the machines. The jobs and their oracles are those of
tests/released, which has one for each kind of state, source and output."""
import pytest

import arm64
import released
from harness import DEBUG

JOBS = released.jobs_without_servers()


def move(place, name, programs):
    job = JOBS[name](place, programs[0])
    job.install()
    for number, program in enumerate(programs):
        job.program = program
        job.step(number)
    job.check()


@pytest.mark.parametrize("name", sorted(JOBS))
def test_a_data_directory_moves_to_arm64_and_back(place, name):
    move(place, name, (DEBUG, arm64.DEBUG, DEBUG))


@pytest.mark.parametrize("name", sorted(JOBS))
def test_a_data_directory_moves_from_arm64_and_back(place, name):
    move(place, name, (arm64.DEBUG, DEBUG, arm64.PROGRAM))
