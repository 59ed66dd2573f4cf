"""LuaJIT computes the same on both machines."""
import pytest

import arm64
from harness import REPOSITORY, check, check_equal

NUMBERS = REPOSITORY / "tests/arm64/numbers.lua"


@pytest.mark.parametrize("how", ("interpreted", "compiled"))
def test_numbers_at_the_edges_give_the_same_results(place, how):
    own, other = (place.run(NUMBERS, how, program=program).exits(0).out.decode().splitlines()
                  for program in (str(REPOSITORY / "build/luajit/bin/luajit"), arm64.LUAJIT))
    check(len(own) == len(other) > 4000, "{} and {} lines", len(own), len(other))
    check_equal([pair for pair in zip(own, other) if pair[0] != pair[1]], [], "lines that differ")
