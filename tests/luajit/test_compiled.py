"""Random functions give the same results compiled and interpreted (compare.lua)."""
import pytest

from choosing import FRESH_SEED
from programs import folder_of


@pytest.mark.long
@pytest.mark.needs("debug", "tidemill_abi")
@pytest.mark.parametrize("first, count", [
    pytest.param(1, 500, marks=pytest.mark.gate), (501, 2500), (FRESH_SEED, 500),
    pytest.param(FRESH_SEED + 500, 60000, marks=pytest.mark.slow)])
def test_compiled_functions_compute_what_interpreted_ones_do(run_tests, first, count):
    run_tests("tests/luajit/run", folder_of("debug"), first, count)
