"""A data directory moves between the machines. The jobs and their oracles are those of
tests/released, which has one for each kind of state, source and output."""
import importlib

import arm64
import harness
import released
from harness import DEBUG, test

own_tests = len(harness.TESTS)
for path in sorted(released.HERE.glob("test_*.py")):
    importlib.import_module(path.stem)
del harness.TESTS[own_tests:]


def move(place, name, programs):
    job = released.JOBS[name](place, programs[0])
    job.install()
    for number, program in enumerate(programs):
        job.program = program
        job.step(number)
    job.check()


@test(each=sorted(released.JOBS))
def a_data_directory_moves_to_arm64_and_back(place, name):
    move(place, name, (DEBUG, arm64.DEBUG, DEBUG))


@test(each=sorted(released.JOBS))
def a_data_directory_moves_from_arm64_and_back(place, name):
    move(place, name, (arm64.DEBUG, DEBUG, arm64.PROGRAM))
