import pytest


@pytest.mark.long
@pytest.mark.needs("release", "tidemill")
def test_the_benchmarks_run_and_check_their_rows(run_tests):
    run_tests("tests/bench/run")
