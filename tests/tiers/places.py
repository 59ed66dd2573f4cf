"""A plugin with the fixtures that all tests share, and with what a failure shows of them."""
import functools
import shutil
import sys
import tempfile

import pytest

import absent
import programs
import servers
from choosing import tier_of
from harness import DEBUG, RELEASE, Place, Skip, programs_of

HAS_FAILED = pytest.StashKey()


def pytest_addoption(parser):
    parser.getgroup("tidemill").addoption("--keep", action="store_true",
                                          help="keep the folders of failed tests")


@pytest.fixture
def place(request):
    """A folder of the test's own. The programs that it starts there end with the test."""
    made = Place(tempfile.mkdtemp(prefix="tidemill-test-"))
    yield made
    made.close()
    if not (request.config.option.keep and HAS_FAILED in request.node.stash):
        shutil.rmtree(made.folder, ignore_errors=True)


@pytest.fixture
def run_tests(request):
    """run_tests(COMMAND..., VARIABLE=VALUE...) runs a program that counts tests of its own."""
    return functools.partial(programs.run, request.node)


def runs_in_real_time(running):
    """Whether it is a job whose batches the machine's clock cuts. A refused start is none."""
    program, *words = running.command
    return program in (RELEASE, DEBUG) and words[:1] == ["run"] \
        and not {"--once", "--clock", "--help"} & set(words) and running.process.poll() not in (2, 3)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    own = (getattr(item, "funcargs", None) or {}).get("place") if call.when == "call" else None
    if report.passed and own and tier_of(item) != "full" and not item.get_closest_marker("real_time") \
            and any(map(runs_in_real_time, own.started)):
        report.outcome = "failed"
        report.longrepr = "a job of the gate runs on the machine's clock: step it with stepping.py"
    if not report.failed:
        return
    why = call.excinfo and call.excinfo.errisinstance(Skip) and str(call.excinfo.value)
    if why := why or own and absent.reason_in(own.folder):
        report.outcome, report.longrepr = "skipped", (str(item.path), item.location[1] + 1, why)
    elif own:
        item.stash[HAS_FAILED] = True
        kept = f"kept: {own.folder}\n" if item.config.option.keep else ""
        report.sections.append(("programs that still run", kept + programs_of(own)))


def pytest_sessionfinish():
    """Each process of the pool starts a shared server when one of its tests first asks for it."""
    servers.close_shared()
    if "broker" in sys.modules:  # `make test` lacks its client
        sys.modules["broker"].close_shared()
