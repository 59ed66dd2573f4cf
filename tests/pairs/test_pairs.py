"""Each method runs before and after each other one (pairs.lua)."""
import pytest

from harness import RELEASE
from programs import folder_of


@pytest.mark.gate
@pytest.mark.long
@pytest.mark.needs("release", "tidemill")
@pytest.mark.needs("debug", "tidemill_abi")
def test_every_pair_runs(run_tests):
    run_tests("tests/pairs/run", folder_of("debug"), TIDEMILL=RELEASE)
