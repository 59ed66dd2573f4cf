"""Runs a program that has tests of its own, such as busted or a simulation, as one test."""
import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile

import pytest

from harness import REPOSITORY, build_folder

LINES_MAX = 120
PYTEST = (sys.executable, "-m", "pytest", "--no-build", "-q")
COUNT = re.compile(r"^(?:# )?(\d+) passed, (\d+) failed(?:, \d+ skipped)?$", re.M)
SKIP = re.compile(r"^(?:skip|SKIPPED|(?:not )?ok \d+ (?:- )?# SKIP) (.*)", re.M)


def folder_of(preset):
    """Relative, so that the command of a failure can be pasted."""
    return build_folder(preset).relative_to(REPOSITORY)


def count_tests(text):
    """Reads the last "P passed, F failed", or else TAP. @return passed, failed"""
    if counts := COUNT.findall(text):
        return tuple(map(int, counts[-1]))
    plans = re.findall(r"^1\.\.(\d+)$", text, re.M)
    if not plans:
        return 0, 1
    passed = len(re.findall(r"^ok \d+ (?!(?:- )?# SKIP)", text, re.M))
    return passed, abs(sum(map(int, plans)) - passed - len(SKIP.findall(text)))


def output_of(command, env):
    """@return its exit code and all that it printed. What it leaves running is ended."""
    # With OMP_NUM_THREADS, nproc says 1: the program stays in its slot of the pool.
    slot = {"OMP_NUM_THREADS": "1"} if "PYTEST_XDIST_WORKER" in os.environ else {}
    with tempfile.TemporaryFile() as log:
        process = subprocess.Popen(command, cwd=REPOSITORY, env={**os.environ, **slot, **env},
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        try:
            process.wait()
        except pytest.fail.Exception as why:  # the time limit
            log.write(f"\n{why}\n".encode())
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        log.seek(0)
        return process.returncode, log.read().decode("utf-8", "replace")


def run(item, *command, **env):
    """Fails unless the program ends well, and counts at least one test and no failure."""
    command = [str(word) for word in command]
    code, text = output_of(command, env)
    (passed, failed), skips = count_tests(text), SKIP.findall(text)
    if code != 0 or failed or not (passed or skips) or re.search(r"(ERROR|WARNING): \w+Sanitizer", text):
        lines = [line[:300] for line in text.splitlines() if not line.startswith("ok ")]
        if len(lines) > LINES_MAX:
            lines[LINES_MAX // 2:-LINES_MAX // 2] = ["..."]
        pytest.fail("\n".join([f"$ {' '.join(command)}", *lines, f"exit code {code}"]), pytrace=False)
    item.user_properties += [("passed", passed), *(("skipped", why) for why in skips)]
