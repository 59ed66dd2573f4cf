"""A plugin that prints the CPU time of each part, and last the line "N passed, N failed".

build/test-logs/times.tsv gets the CPU time and the wall time of each test.
"""
import collections
import os
import re
import time

import pytest

from harness import REPOSITORY

# Each group of parts, with the CPU-minutes that the whole gate may spend on it, and the beginnings
# of its parts' names. A budget is printed, and fails no test.
BUDGETS = {
    "builds": (11, "build "),
    "linters and the tree": (3, "lint|tidy|tiers|build$"),
    "units, specs and corpora": (5, "units|specs|fuzz"),
    "golden cases and pairs": (6, "cases|pairs|scripts"),
    "simulations and models": (4, "sim|fake_kafka|model|luajit|nexmark"),
    "real servers": (3, "kafka|databases|outages|connectors/|shared servers"),
    "processes": (5, ""),
}
COST = pytest.StashKey()


class Cost:
    """The time of this process, and of the children that it waits for meanwhile."""

    def __init__(self):
        self.begun = sum(os.times()[:4]), time.monotonic()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()

    def end(self):
        self.cpu_s, self.wall_s = sum(os.times()[:4]) - self.begun[0], time.monotonic() - self.begun[1]
        return self.cpu_s, self.wall_s


def part_of(item):
    if mark := item.get_closest_marker("part"):
        return mark.args[0]
    kind = item.path.name.partition("_")[0]
    folder = item.nodeid.partition("::")[0].removeprefix("tests/").rpartition("/")[0]
    return kind if kind in ("e2e", "kafka") else folder


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item):
    item.stash[COST] = Cost()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if call.when == "teardown":
        report.cost = (part_of(item), *item.stash[COST].end())


class Tally:
    """Lives in the main process, which gets the reports of the whole pool."""

    def __init__(self, config):
        self.config, self.cost, self.has_run = config, Cost(), False
        self.cpu_s, self.wall_s = collections.Counter(), collections.Counter()
        self.passed, self.failed, self.skipped = 0, 0, 0
        self.inner_skips, self.times = [], []

    def say(self, text):
        terminal = self.config.pluginmanager.getplugin("terminalreporter")
        terminal.write_line(text)
        terminal.flush()

    def add(self, part, cpu_s, wall_s):
        self.cpu_s[part] += cpu_s
        self.wall_s[part] += wall_s

    def pytest_collectreport(self, report):
        self.failed += report.failed
        self.skipped += report.skipped

    def pytest_runtest_logreport(self, report):
        self.pytest_collectreport(report)
        if report.when == "call" and report.passed:
            self.passed += sum([n for name, n in report.user_properties if name == "passed"] or [1])
            self.inner_skips += [f"SKIPPED {report.nodeid}: {why}"
                                 for name, why in report.user_properties if name == "skipped"]
        if hasattr(report, "cost"):
            self.add(*report.cost)
            self.times.append((*report.cost[1:], report.nodeid))

    def pytest_sessionfinish(self, exitstatus):
        self.has_run = not self.config.option.collectonly
        self.failed = self.failed or int(exitstatus != 0)  # a build, an interrupt, or no test at all

    def print_parts(self):
        cpu_s, wall_s = self.cost.end()
        self.add("shared servers, and pytest itself", max(0, cpu_s - self.cpu_s.total()), 0)
        groups = {group: [] for group in BUDGETS}
        for part, _ in self.cpu_s.most_common():
            groups[next(g for g, (_, names) in BUDGETS.items() if re.match(names, part))].append(part)
        print("\n CPU s  wall s")
        for group, parts in filter(lambda entry: entry[1], groups.items()):
            print(f"{sum(self.cpu_s[part] for part in parts):6.0f}          {group} "
                  f"(the gate's budget: {BUDGETS[group][0] * 60} s)")
            for part in parts:
                print(f"{self.cpu_s[part]:6.0f}  {self.wall_s[part]:6.0f}     {part}")
        print(f"{cpu_s:6.0f}  {wall_s:6.0f}  in all\n")

    def write_times(self):
        path = REPOSITORY / "build/test-logs/times.tsv"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("".join(f"{cpu_s:.2f}\t{wall_s:.2f}\t{test}\n"
                                for cpu_s, wall_s, test in sorted(self.times, reverse=True)))

    def pytest_unconfigure(self):
        """After pytest's own summary, and after the pool has ended, whose time counts only then."""
        if not self.has_run:
            return
        self.print_parts()
        self.write_times()
        skipped = self.skipped + len(self.inner_skips)
        print(*self.inner_skips, f"{self.passed} passed, {self.failed} failed"
              + (f", {skipped} skipped" if skipped else ""), sep="\n", flush=True)


def pytest_configure(config):
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(Tally(config), "tally")
