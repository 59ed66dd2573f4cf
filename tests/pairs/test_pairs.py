"""Each method runs before and after each other one (pairs.lua)."""
import pytest

from harness import RELEASE
from programs import folder_of

SHARES = 8


@pytest.mark.gate("1")
@pytest.mark.long
@pytest.mark.needs("release", "tidemill")
@pytest.mark.needs("debug", "tidemill_abi")
@pytest.mark.parametrize("share", range(1, SHARES + 1))
def test_every_pair_runs(run_tests, share):
    run_tests("tests/pairs/run", folder_of("debug"), f"{share}/{SHARES}", TIDEMILL=RELEASE)
