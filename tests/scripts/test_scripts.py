"""The tests that the shipped scripts bring along (job:test), and those that this folder adds."""
import shutil

import pytest

import absent
from harness import RELEASE, REPOSITORY, check, check_equal

pytestmark = [pytest.mark.quick, pytest.mark.needs("release", "tidemill")]
SHIPPED = sorted(REPOSITORY.glob("scripts/*.lua"))


@pytest.mark.parametrize("script", SHIPPED, ids=lambda path: path.stem)
def test_a_shipped_script_passes_its_tests(run_tests, script):
    if why := absent.reason(script.read_text()):
        pytest.skip(why)
    run_tests(RELEASE, "test", script.relative_to(REPOSITORY))


@pytest.mark.parametrize("script", SHIPPED, ids=lambda path: path.stem)
def test_a_shipped_script_is_of_v2_and_quiet(place, script):
    text = script.read_text()
    if why := absent.reason(text):
        pytest.skip(why)
    check('require "tidemill.v2"' in text, "it has the first edition")
    end = place.run("lint", script).exits(0)
    check_equal(end.out.decode() + end.err, "", "what lint says")
    if "mill.beside(" in text or "job:stdin(" in text:  # the others need a server
        with open(REPOSITORY / "scripts/text/sonnets.txt", "rb") as lines:
            place.run("run", "--once", script, stdin=lines).exits(0).says_not("warning")


@pytest.mark.parametrize("script", sorted(REPOSITORY.glob("tests/scripts/test_*.lua")),
                         ids=lambda path: path.stem)
def test_a_shipped_script_passes_further_tests(place, run_tests, script):
    for path in *SHIPPED, script:  # a script can require only its neighbours
        shutil.copy(path, place.folder)
    run_tests(RELEASE, "test", place / script.name)
