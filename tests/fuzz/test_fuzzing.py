"""New inputs, from libFuzzer. The gate runs the committed corpus of each fuzz_*.c."""
import pytest


@pytest.mark.slow
@pytest.mark.needs("release")
def test_a_minute_of_fuzzing_each_function_finds_nothing(run_tests):
    run_tests("tools/fuzz", "all", 60)
