#!/usr/bin/python3
"""The scheduler never counts a part that went wrong as passed. Each test runs it on small parts."""
import json
import pathlib
import re
import signal
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "e2e"))
sys.dont_write_bytecode = True

from harness import REPOSITORY, check, check_equal, start, test, wait_until  # noqa: E402
from scheduler import ALONE  # noqa: E402

GOOD = "echo '# 2 passed, 0 failed'"


def schedule(place, parts, time_max_s=200, earlier=()):
    """@param parts: (name, shell text, further fields)"""
    return place.start("-B", "-c", f"""import pathlib, sys
sys.path.append({str(HERE)!r})
from scheduler import Part, Scheduler
parts = [Part(name, ["sh", "-c", text], **more) for name, text, more in {parts!r}]
sys.exit(not Scheduler(parts, pathlib.Path("logs"), {time_max_s}, {earlier!r}).run())""",
                       program=sys.executable)


def last_line(end):
    return end.out.decode().splitlines()[-1]


@test
def counts_are_added_and_skips_are_named(place):
    end = schedule(place, [("a", GOOD, {}), ("b", f"echo skip x: no root; {GOOD}", {})]).wait()
    check_equal(last_line(end.exits(0)), "4 passed, 0 failed, 1 skipped", "the last line")
    check(b"skip x: no root (b)" in end.out, "{}", end.out)


WRONG = {"echo not ok x; echo '# 1 passed, 3 failed'": "1 passed, 3 failed",
         "echo '# 0 passed, 0 failed'": "0 passed, 1 failed",
         "echo no count": "0 passed, 1 failed", f"{GOOD}; exit 1": "2 passed, 1 failed",
         f"{GOOD}; kill -9 $$": "2 passed, 1 failed"}


@test(each=WRONG)
def a_part_fails(place, text):
    check_equal(last_line(schedule(place, [("a", text, {})]).wait().exits(1)), WRONG[text], "the end")


@test
def a_part_that_hangs_is_ended(place):
    end = schedule(place, [("a", "sleep 1000", {})], time_max_s=0.2).wait().exits(1)
    check(b"it was ended after 0.2 s" in end.out, "{}", end.out)


@test
def nothing_runs_on_a_build_that_failed(place):
    end = schedule(place, [("build", "false", {"is_step": True}),
                           ("a", f"touch ran; {GOOD}", {"needs": ["build"]})]).wait().exits(1)
    check_equal((last_line(end), (place / "ran").exists()), ("0 passed, 2 failed", False), "the end")


@test
def parts_that_wait_run_beside_each_other(place):
    meet = "touch {}; until [ -e {} ]; do sleep 0.05; done; " + GOOD
    schedule(place, [("a", meet.format("a", "b"), {"cores": 0.5}),
                     ("b", meet.format("b", "a"), {"cores": 0.5})]).wait().exits(0)


@test
def a_part_that_must_be_alone_waits_for_those_that_run(place):
    alone = "mkdir busy && sleep 0.5 && rmdir busy && " + GOOD
    schedule(place, [("a", alone, {"cores": 0.1}), ("b", alone, {"cores": ALONE}),
                     ("c", alone, {"cores": 0.1, "needs": ["a"]})]).wait().exits(0)


@test
def the_ten_slowest_parts_of_both_tiers_are_named(place):
    hours = {f"old {n}": [3600 * n, 1] for n in range(1, 11)}
    place.write("logs/times.json", json.dumps({**hours, "of another tier": [10**6, 1]}))
    end = schedule(place, [("new", GOOD, {})], earlier=list(hours)[1:]).wait().exits(0)
    check_equal(re.findall(r"s of CPU   (.*)", end.out.decode()),
                [*list(hours)[:0:-1], "new"], "the slowest")
    end = schedule(place, [(str(n), GOOD, {}) for n in range(12)]).wait().exits(0)
    check_equal(len(re.findall(r"s of CPU   \d", end.out.decode())), 10, "how many are named")


def listed(place, *command):
    end = place.run(*command[1:], "--list", program=str(REPOSITORY / command[0])).exits(0)
    return end.out.decode().splitlines()


@test
def the_two_tiers_have_each_test_once(place):
    quick, rest = ([line.split() for line in listed(place, "tests/tiers/run", tier)]
                   for tier in ("quick", "rest"))
    check_equal([c for c in quick if c in rest and not c[0].endswith(("/build", "/get"))], [],
                "commands of both tiers")
    units = [name for c in quick + rest if c[:2] == ["tests/units/run", "build/debug"]
             for name in c[2:]]
    check_equal(len(units), len(set(units)), "the programs of units without a sanitizer")
    check(["tests/units/run", "build/asan"] in rest, "nothing runs all units")
    samples = [command for command in quick if "--sample" in command]
    check(samples, "make test takes no sample")
    for sample in samples:
        check([*sample, "--others"] in rest, "nothing runs what {} leaves out", sample)
        check_equal(sorted(listed(place, *sample) + listed(place, *sample, "--others")),
                    sorted(listed(place, sample[0])), f"the tests of {sample[0]}")


@test
def an_interrupt_ends_the_parts(place):
    running = schedule(place, [("a", "echo $$ >id; mv id pid; exec sleep 1000", {})])
    wait_until((place / "pid").exists, "the part runs")
    running.signal(signal.SIGINT).wait().exits(1)
    check(not pathlib.Path("/proc", (place / "pid").read_text().strip()).exists(), "it still runs")


start(__doc__)
