import pytest


@pytest.mark.long
@pytest.mark.xdist_group("packages")  # they all write build/tidemill_*.deb
@pytest.mark.needs("release", "tidemill")
def test_what_is_installed_and_packaged_works(run_tests):
    run_tests("tests/install/run")
