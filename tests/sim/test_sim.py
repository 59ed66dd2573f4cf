"""Simulated jobs (sim.h). `build/debug/tests/sim -v SEED` shows the operations of a seed."""
import pytest

from choosing import FRESH_SEED
from programs import folder_of


@pytest.mark.long
@pytest.mark.needs("debug", "sim")
@pytest.mark.parametrize("first, count", [
    pytest.param(1, 300, marks=pytest.mark.quick), (301, 700), (FRESH_SEED, 300),
    *(pytest.param(first, 9900, marks=pytest.mark.slow) for first in range(1001, 100_000, 9900))])
def test_simulated_jobs_are_right(run_tests, first, count):
    run_tests(folder_of("debug") / "tests/sim", first, count)
