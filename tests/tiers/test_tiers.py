"""The plugins of this folder, each time in a little tree with tests of its own."""
import collections
import os
import re
import shutil
import signal
import sys

import pytest

import programs
from harness import RELEASE, REPOSITORY, wait_until

pytestmark = [pytest.mark.gate, pytest.mark.needs("release", "tidemill")]
REAL_TIME_MAX = 13  # lower it when a test moves to the manual clock; never raise it
COPIED = ("pytest.ini", "tests/conftest.py", "tests/tiers/[!t]*.py", "tests/e2e/harness.py",
          "tests/e2e/absent.py", "tests/rooms/deletable", "tests/databases/servers.py")


def start(place, tests, *arguments, cmake=""):
    """@param cmake: the shell's commands that take its place"""
    for path in (path for pattern in COPIED for path in REPOSITORY.glob(pattern)):
        place.write(path.relative_to(REPOSITORY), path.read_bytes())
    shutil.rmtree(place / "build", ignore_errors=True)
    place.write("tests/some/test_it.py", "import pytest\nimport harness\n" + tests)
    place.write("bin/cmake", f"#!/bin/sh\n{cmake}\n").chmod(0o755)
    return place.start("-m", "pytest", "-q", *arguments, program=sys.executable, env={
        "PATH": f"{place / 'bin'}:{os.environ['PATH']}", "TIDEMILL": RELEASE,
        "TIDEMILL_TEST_SLOW": "", "TIDEMILL_TEST_PRESET": ""})


def run(place, tests, *arguments, code=0, **more):
    return start(place, tests, *arguments, **more).wait().exits(code).out.decode()


TIERED = """
@pytest.mark.quick("a")
@pytest.mark.gate("b")
@pytest.mark.parametrize("x", "abc")
def test_one(x): pass
@pytest.mark.slow
def test_slow(): pass
@pytest.mark.seeds(quick=1, gate=2, full=3)
def test_seeds(seed): pass
"""


@pytest.mark.parametrize("tier, wanted", [("quick", "a 1"), ("rest", "b 2"), ("full", "a b c 1 2 3 1000000")])
def test_a_tier_has_its_tests_and_only_the_full_one_fresh_seeds(place, tier, wanted):
    listed = run(place, TIERED, "--collect-only", f"--tier={tier}")
    assert re.findall(r"::\w+\[?(\w*)", listed) == wanted.split()


def test_one_test_can_be_named(place):
    assert run(place, TIERED, "tests/some/test_it.py::test_one[a]").endswith("\n1 passed, 0 failed\n")


def test_a_mark_for_a_parameter_that_is_gone_is_refused(place):
    assert "('test_one', 'b')" in run(place, TIERED.replace("abc", "ac"), code=2)


def test_a_pool_builds_once_adds_up_counts_and_names_skips(place):
    said = run(place, """
@pytest.mark.needs("asan", "units_x")
def test_program(run_tests): run_tests("printf", "skip no root\\\\n# 7 passed, 0 failed\\\\n")
def test_skipped(): raise harness.Skip("no Java")
@pytest.mark.xdist_group("one")
def test_wrong(): harness.check(False, "other rows")
@pytest.mark.xdist_group("one")
@pytest.mark.parametrize("n", range(6))
def test_together(n, worker_id): open(worker_id, "w")
""", "-n2", code=1, cmake='echo "$@" >> built')
    assert said.endswith("\n13 passed, 1 failed, 2 skipped\n")
    assert all(text in said for text in ("no root", "no Java", "other rows", "  build asan\n", "  some\n"))
    assert (place / "built").read_text().count("--preset asan -DTIDEMILL_WANTED=units_x") == 1
    assert len(list(place.folder.glob("gw*"))) == 1
    assert '::test_wrong"' in (place / "build/pytest/cache/v/cache/lastfailed").read_text()


def test_a_worker_that_dies_ends_the_run(place):
    tests = 'import os\n@pytest.mark.parametrize("n", range(40))\ndef test_it(n): n != 5 or os._exit(1)'
    assert run(place, tests, "-n1", code=1).endswith("\n5 passed, 1 failed\n")


@pytest.mark.parametrize("pool, cmake", [
    ("-n2", "echo broken; exit 1"),
    ("-n0", "mkdir -p build/asan/tests; echo broken > build/asan/tests/a.o.warnings")])
def test_nothing_runs_on_a_build_that_failed_or_warned(place, pool, cmake):
    said = run(place, '@pytest.mark.needs("asan")\ndef test_it(): open("ran", "w")', pool,
               code=1, cmake=cmake)
    assert "broken" in said and said.endswith("\n0 passed, 1 failed\n")
    assert not (place / "ran").exists()


@pytest.mark.parametrize("script", [
    "echo '# 3 passed, 1 failed'", "echo '# 3 passed, 0 failed'; exit 1", "echo '# 0 passed, 0 failed'",
    "echo fine", "echo 1..2; echo ok 1 - a", "echo 1..2; echo ok 1 - a; echo not ok 2 - b",
    "echo 1..1; echo ok 1 - a; echo ==1==ERROR: LeakSanitizer"])
def test_a_program_fails(request, script):
    with pytest.raises(pytest.fail.Exception, match="exit code"):
        programs.run(request.node, "sh", "-c", script)


def test_a_job_of_the_gate_needs_a_manual_clock(place):
    said = run(place, """
@pytest.mark.gate
@pytest.mark.parametrize("words", [(), ("--clock", "manual")])
def test_it(place, words):
    place.write("a.lua", 'local j = require("tidemill").job("a") j:text_file_stream("."):print() return j')
    place.start("run", *words, "a.lua")
""", code=1)
    assert "on the machine's clock" in said and said.endswith("\n1 passed, 1 failed\n")


HANGS = 'def test_it(run_tests): run_tests("sh", "-c", "echo $$ > new; mv new pid; exec sleep 1000")'


@pytest.mark.parametrize("number", [signal.SIGALRM, signal.SIGINT, signal.SIGTERM], ids=lambda n: n.name)
def test_the_time_limit_or_an_interrupt_ends_what_a_test_started(place, number):
    running = start(place, HANGS)
    wait_until((place / "pid").exists, "the program runs")
    wait_until(lambda: "State:\tS" in open(f"/proc/{running.pid}/status").read(), "pytest waits for it")
    assert running.signal(number).wait().exits(1, 2).out.endswith(b"\n0 passed, 1 failed\n")
    assert not os.path.exists(f"/proc/{int((place / 'pid').read_text())}")


def sources():
    return {path: path.read_text() for path in REPOSITORY.glob("tests/**/*.py")}


def test_each_module_that_is_imported_has_a_unique_name():
    counts = collections.Counter(path.stem for path in sources())
    imported = re.findall(r"(?m)^ *(?:import|from) (\w+)", "\n".join(sources().values()))
    assert {name for name in imported if counts[name] > 1} == set()
    assert counts.keys() & sys.stdlib_module_names == set()


def test_no_more_tests_of_the_gate_run_in_real_time():
    assert len(re.findall(r"mark\.real_time", "\n".join(sources().values()))) <= REAL_TIME_MAX
