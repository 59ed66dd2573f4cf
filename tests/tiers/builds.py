"""A plugin that builds what the chosen tests need, before the first of them runs.

A build fails if the compiler has warned, also in an earlier `make`.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import pytest

import reporting
from harness import ONLY_PRESET, REPOSITORY, build_folder

LOGS = REPOSITORY / "build/test-logs"
CORES = len(os.sched_getaffinity(0))
GIVEN_BY = {"release": "TIDEMILL", "debug": "TIDEMILL_DEBUG"}
NEEDS_FILE = pytest.StashKey()


def pytest_addoption(parser):
    parser.getgroup("tidemill").addoption("--no-build", action="store_true",
                                          help="test the programs as they are")


def needs_of(items):
    """@return {preset: its targets}"""
    needs = {}
    for item in items:
        marks = [mark.args for mark in item.iter_markers("needs")]
        for preset, *targets in marks or [(preset, "tidemill") for preset in GIVEN_BY]:
            if targets != ["tidemill"] or GIVEN_BY.get(preset, "") not in os.environ:
                needs.setdefault(ONLY_PRESET or preset, set()).update(targets)
    return {preset: sorted(targets) for preset, targets in needs.items()}


def cache_options(preset):
    """The builds with a sanitizer take longest. All clones share a cache of their objects."""
    if preset not in ("asan", "tsan") or not shutil.which("ccache"):
        return []
    settings = ["COMPILER_LAUNCHER=ccache"]
    if re.fullmatch(r"[\w./-]+", str(REPOSITORY)):  # CMake would split another path
        settings.append(f"FLAGS=-ffile-prefix-map={REPOSITORY}/=")
    return [f"-DCMAKE_{language}_{setting}" for language in ("C", "CXX") for setting in settings]


def warnings_in(folder):
    """cmake/keep-warnings leaves these. The folders of other presets are below build/ too."""
    return [path for part in ("CMakeFiles", "tests") for path in (folder / part).rglob("*.o.warnings")]


def build(preset, targets):
    """@return what went wrong, or "" """
    folder, log = build_folder(preset), LOGS / f"build-{preset}.log"
    for path in warnings_in(folder):  # compile again: the source may be gone, or in another group
        path.with_suffix("").unlink(missing_ok=True)
        path.unlink()
    # One target that depends on the others, because make builds several goals one after the other.
    commands = [["cmake", "--preset", preset, f"-DTIDEMILL_WANTED={';'.join(targets)}",
                 *cache_options(preset)],
                ["cmake", "--build", folder, "-j", str(CORES), "--target", "wanted"]]
    environment = {**os.environ, "CCACHE_BASEDIR": str(REPOSITORY), "CCACHE_NOHASHDIR": "yes"}
    LOGS.mkdir(parents=True, exist_ok=True)
    with open(log, "wb") as output:
        for command in commands:
            if subprocess.call(command, cwd=REPOSITORY, env=environment, stdin=subprocess.DEVNULL,
                               stdout=output, stderr=output) != 0:
                return f"{log.read_text(errors='replace')[-6000:]}\nall of its output: {log}"
    return "".join(path.read_text(errors="replace") for path in warnings_in(folder))


def build_all(config, needs):
    if config.option.no_build or config.option.collectonly:
        return
    tally = config.pluginmanager.getplugin("tally")
    for preset, targets in needs.items():
        tally.say(f"building {preset}; its output is in {LOGS.relative_to(REPOSITORY)}")
        with reporting.Cost() as cost:
            failure = build(preset, targets)
        tally.add(f"build {preset}", cost.cpu_s, cost.wall_s)
        if failure:
            tally.say(failure)
            pytest.exit(f"the build of {preset} has failed or warned, so no test has run", 1)


def pytest_configure_node(node):
    """In a pool, only the workers collect. They tell the main process through a file."""
    stash = node.config.stash
    if NEEDS_FILE not in stash:
        stash[NEEDS_FILE] = tempfile.NamedTemporaryFile(prefix="tidemill-needs-")
        node.config.add_cleanup(stash[NEEDS_FILE].close)
        node.workerinput["needs_file"] = stash[NEEDS_FILE].name


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session):
    config, needs = session.config, needs_of(session.items)
    if not hasattr(config, "workerinput"):
        build_all(config, {} if session.testsfailed else needs)
    elif "needs_file" in config.workerinput:
        pathlib.Path(config.workerinput["needs_file"]).write_text(json.dumps(needs))


def pytest_xdist_node_collection_finished(node):
    if "needs_file" in node.workerinput:
        build_all(node.config, json.load(node.config.stash[NEEDS_FILE]))
