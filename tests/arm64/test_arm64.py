"""The program for arm64, under qemu. On such a machine, all other tests test it."""
import platform
import subprocess

import pytest

import builds
from harness import REPOSITORY, check_equal
from programs import PYTEST

pytestmark = [pytest.mark.slow, pytest.mark.xdist_group("packages"),
              pytest.mark.skipif(platform.machine() != "x86_64", reason="it needs no emulation here")]

RELEASE, DEBUG = "TIDEMILL_TEST_PRESET=arm64", "TIDEMILL_TEST_PRESET=arm64-debug"
UNITS = ("data", "format", "script/test_block_run.c", "script/test_marshal.c", "script/test_watchdog.c")
SUITES = {
    "cases": [RELEASE, *PYTEST, "-k", ".case and plain"],
    "cases with large pages": [RELEASE, "QEMU_PAGESIZE=65536", *PYTEST, "--tier=quick", "-k", ".case"],
    "compiled code": [DEBUG, *PYTEST, "tests/luajit", "tests/lua/traces_spec.lua"],
    "units": [DEBUG, *PYTEST, *(f"tests/engine/pipeline/{name}" for name in UNITS)],
    "beside amd64": [*PYTEST, *sorted(REPOSITORY.glob("tests/arm64/inside_*.py"))],
}


@pytest.fixture(scope="module", autouse=True)
def cross_builds():
    subprocess.run([REPOSITORY / "tools/setup", "--for-arm64"], check=True)
    targets = ["tidemill", "tidemill_abi", "units_data", "units_format", "units_script"]
    check_equal(builds.build("arm64", targets[:1]) + builds.build("arm64-debug", targets), "", "the builds")


@pytest.mark.parametrize("suite", SUITES)
def test_under_qemu(run_tests, suite):
    """With few rounds, and no bounds on processor time."""
    run_tests("tests/arm64/emulated", "env", *SUITES[suite], TIDEMILL_TEST_SLOW="")
