"""The commands with which the README begins, pasted into a shell. tools/bare does it in a new Debian."""
import contextlib
import os
import re
import signal

import pytest

from harness import DEADLINE_SLOW_S, RELEASE, REPOSITORY, TIMEOUT_S

FIRST_SCREEN = (REPOSITORY / "README.md").read_text().partition("\n## When to use it")[0]
MAKING, *JOB = re.findall(r"(?ms)^```sh\n(.*?)^```", FIRST_SCREEN)
ROWS = re.search(r"(?ms)^```json\n(.*?)^```", FIRST_SCREEN)[1]


def paste(place, text, seconds):
    """Into the standard input of a shell, so a command that reads it would swallow the next ones."""
    lines = place.write("pasted", "trap 'echo \"exit $?: $BASH_COMMAND\"' ERR\n" + text + "wait\n")
    shell = place.start(program="bash", cwd=place / "clone", stdin=open(lines), start_new_session=True)
    try:
        end = shell.wait(seconds).exits(0).says_not("tidemill: (warning|error)")
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
    out = end.out.decode()
    assert re.findall(r"(?m)^exit .*", out) == ["exit 1: tidemill diff cards.lua"], "as diff(1) does"
    assert ROWS in out
    assert re.findall(r"(?m)^ (\w+) .*\b(200|30)\b", out) == [("cho", "200"), ("ann", "30")], "the leaders"
    assert re.search(r'\+.*"bob", ?400', out), "the diff"


def check_the_sums_were_kept(place):
    """200 before the reload and 150 after it are above the new limit, and below the old one."""
    folder, = place.folder.glob("tmp.*")
    assert "warning" not in (folder / "cards.log").read_text()
    place.append(folder / "payments/1.json", '{"time":"2026-03-01T11:30:00Z","card":"cho","amount":150}\n')
    place.run("run", "--once", "cards.lua", cwd=folder).exits(0)
    rows = "".join(part.read_text() for part in sorted(folder.glob("suspects/part-*")))
    assert re.findall(r'\["(\w+)",(\d+)', rows) == [("ann", "600"), ("cho", "350")]


@pytest.mark.quick
@pytest.mark.real_time
def test_the_first_job_needs_only_the_program(place):
    (place / "clone/build").mkdir(parents=True)
    (place / "clone/build/tidemill").symlink_to(RELEASE)
    paste(place, "".join(JOB), TIMEOUT_S)
    check_the_sums_were_kept(place)


@pytest.mark.long
def test_the_first_screen_works_in_a_fresh_clone(place):
    """But for `make test`, which the gate runs."""
    place.run("clone", "--quiet", REPOSITORY, "clone", program="git").exits(0)
    run, test = MAKING.splitlines(keepends=True)
    assert test.startswith("make test ")
    paste(place, run + "".join(JOB), DEADLINE_SLOW_S)
    check_the_sums_were_kept(place)
