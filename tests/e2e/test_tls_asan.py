"""The tests of TLS that replace connections and certificates, with AddressSanitizer."""
import pytest

from programs import PYTEST, folder_of


@pytest.mark.needs("asan", "tidemill")
@pytest.mark.needs("debug", "tidemill")
def test_tls_frees_what_it_replaces(run_tests):
    run_tests(*PYTEST, "tests/e2e/test_tls.py", "-k",
              "tls_names_what or tls_takes_curl or tls_takes_renewed or tls_comes",
              TIDEMILL=str(folder_of("asan") / "tidemill"))
