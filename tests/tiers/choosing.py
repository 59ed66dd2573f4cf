"""A plugin that chooses the tests of a tier, and their seeds. pytest.ini lists the marks."""
import collections
import re
import subprocess

import pytest

from harness import DEADLINE_S, DEADLINE_SLOW_S, REPOSITORY, SLOW

# For each value of --tier, the tests that it runs, by the first tier that has them.
TIERS = {"quick": {"quick"}, "rest": {"gate"}, "gate": {"quick", "gate"}, "beyond": {"full"},
         "full": {"quick", "gate", "full"}}
ID_LENGTH_MAX = 60


def seed_of_commit():
    """Each commit gives the full tier other seeds, and a failure can be repeated."""
    head = subprocess.run(["git", "rev-parse", "HEAD"], cwd=REPOSITORY, capture_output=True)
    return 10**6 + int(head.stdout[:7] or b"0", 16)


FRESH_SEED = seed_of_commit()


def seed_range(text):
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def pytest_addoption(parser):
    group = parser.getgroup("tidemill")
    group.addoption("--tier", choices=TIERS, default="full",
                    help="quick: make test; rest: what the gate adds; gate: both; "
                         "beyond: what the full tier adds; full (default)")
    group.addoption("--seeds", type=seed_range, metavar="FIRST[-LAST]",
                    help="the seeds of random jobs, in place of the tier's")


def marks_of(tier):
    return [] if tier == "full" else [getattr(pytest.mark, tier)]


def pytest_generate_tests(metafunc):
    mark = metafunc.definition.get_closest_marker("seeds")
    if not mark:
        return
    counts = collections.Counter(mark.kwargs)
    count = counts["slow" if SLOW else "full"]
    fresh = range(FRESH_SEED, FRESH_SEED + (count + 9) // 10)
    metafunc.parametrize("seed", [
        pytest.param(seed, marks=marks_of(next((t for t in ("quick", "gate") if seed <= counts[t]), "full")))
        for seed in metafunc.config.option.seeds or [*range(1, count + 1), *fresh]])


def pytest_make_parametrize_id(val):
    """A short name that -k accepts, and that is the same in each process of the pool."""
    text = re.sub(r" at 0x[0-9a-f]+", "", str(getattr(val, "__name__", val)))
    return re.sub(r"[^A-Za-z0-9.+-]+", "_", text).strip("_")[:ID_LENGTH_MAX] or "_"


def names_quick_tier(path):
    return re.search(rb"mark\.quick|\bquick=", path.read_bytes())


def pytest_ignore_collect(collection_path, config):
    """`make test` lacks the servers' clients, so it must not import the files that use them."""
    if config.option.tier == "quick" and collection_path.suffix == ".py":
        return None if names_quick_tier(collection_path) else True
    return None


def id_of(item):
    return item.callspec.id if hasattr(item, "callspec") else None


def tier_of(item):
    """@return the first tier that runs it"""
    for tier in "quick", "gate":
        if any(not mark.args or id_of(item) in mark.args for mark in item.iter_markers(tier)):
            return tier
    return "full"


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report(collector):
    """Refuses marks that would take a test out of the gate unseen."""
    report = (yield).get_result()
    tests = report.result if isinstance(collector, pytest.Module) else []
    named = {(item.originalname, name) for item in tests for mark in item.own_markers
             if mark.name in ("quick", "gate") for name in mark.args}
    unknown = named - {(item.originalname, id_of(item)) for item in tests}
    if unknown and not SLOW:  # which changes some parameters
        report.outcome = "failed"
        report.longrepr = f"marks name parameters that do not exist: {sorted(unknown)}"
    elif "quick" in map(tier_of, tests) and not names_quick_tier(collector.path):
        report.outcome = "failed"
        report.longrepr = "`make test` finds a file only if it says pytest.mark.quick itself"


def uses_kafka(item):
    return item.nodeid.startswith("tests/kafka/") or item.path.match("kafka_*.py")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    config.option.loadgroup = hasattr(config, "workerinput")  # conftest.py chooses that scheduler
    items[:] = [item for item in items if tier_of(item) in TIERS[config.option.tier]
                and (SLOW or not item.get_closest_marker("slow"))]
    for item in items:
        if config.option.tier != "full" and uses_kafka(item):  # so that they start one broker
            item.add_marker(pytest.mark.xdist_group("kafka"))
        is_long = SLOW or item.get_closest_marker("long")
        if config.option.timeout is None:
            item.add_marker(pytest.mark.timeout(DEADLINE_SLOW_S if is_long else DEADLINE_S, "signal"))
    items.sort(key=lambda item: not (item.get_closest_marker("long")
                                     or item.get_closest_marker("xdist_group")))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_logreport(report):
    """xdist appends a test's group to its id, which neither --last-failed nor a user could find."""
    if hasattr(report, "node"):  # in the main process
        report.nodeid = re.sub(r"@\w+$", "", report.nodeid)
