"""Sets up pytest for all tests. The plugins in tiers/ choose, build and report."""
import os
import pathlib
import signal
import sys

import pytest

TESTS = pathlib.Path(__file__).resolve().parent
DEBIAN_PYTHON = "/usr/bin/python3"

sys.pycache_prefix = str(TESTS.parent / "build/pytest/bytecode")
# Any test may import any helper by its bare name. tiers/test_tiers.py checks that each is unique.
sys.path[:0] = sorted({str(path.parent) for path in TESTS.glob("*/**/*.py")})

pytest_plugins = ["choosing", "reporting", "builds", "collectors", "places"]


def pytest_addoption(pluginmanager):
    """The tests' clients are Debian's packages, so the pytest of another Python hands over. This
    is the only hook before it would refuse the options of plugins that it lacks."""
    if sys.prefix != "/usr" and os.path.isdir("/usr/lib/python3/dist-packages/pytest"):
        pluginmanager.getplugin("capturemanager").stop_global_capturing()
        os.execv(DEBIAN_PYTHON, [DEBIAN_PYTHON, "-m", "pytest", *sys.argv[1:]])


def pytest_configure(config):
    if not all(config.pluginmanager.hasplugin(name) for name in ("xdist", "timeout")):
        raise pytest.UsageError("pytest lacks xdist or timeout: run tools/setup --for-all-tests")
    if hasattr(config, "workerinput"):
        return
    # In a shell's background SIGINT is ignored, and each job would inherit that.
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, signal.default_int_handler)
    for name in "MAKEFLAGS", "MAKELEVEL":  # a test's own call of make stands alone
        os.environ.pop(name, None)
    config.option.maxworkerrestart = "0"  # with groups, xdist would wait for ever after a restart
    if config.option.dist == "load":
        config.option.dist = "loadgroup"
