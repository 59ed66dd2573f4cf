"""The tree itself: its rules, its generated pages, and the linters."""
import subprocess

import pytest

from harness import REPOSITORY

LINTERS = subprocess.check_output([REPOSITORY / "tools/check", "--list"], text=True).split()


@pytest.mark.quick
@pytest.mark.long
@pytest.mark.needs("release")
def test_the_tree_keeps_its_rules(run_tests):
    run_tests("tests/tidy/run")


@pytest.mark.quick
@pytest.mark.needs("release", "tidemill")
def test_the_generated_pages_are_current(run_tests):
    run_tests("build/luajit/bin/luajit", "tools/pages.lua", "--check")


@pytest.mark.gate
@pytest.mark.needs("debug", "tidemill")
@pytest.mark.needs("asan", "units")
def test_setup_installs_all_that_is_used(run_tests):
    run_tests("tests/tidy/run", "packages", "build/debug", "build/asan")


@pytest.mark.gate
@pytest.mark.long
@pytest.mark.part("lint")
@pytest.mark.needs("debug")
@pytest.mark.parametrize("linter", LINTERS)
def test_a_linter_finds_nothing(run_tests, linter):
    run_tests("tools/check", "quick", linter)
