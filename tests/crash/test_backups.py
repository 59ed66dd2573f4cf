"""Kills and faults while a backup is made or restored; and `tidemill check` against what a start
makes of a data directory that was killed or damaged."""
import json
import random
import re
import signal
import time

import pytest

from harness import DEBUG, SLOW, Wrong, check, check_equal
from receiving import Received
from scenarios import BulkTotals, Stdout, Totals
from test_damage import (AtRest, Backup, Unpublished, UnpublishedParts, UnpublishedRows, WithChanges,
                         WithTables, cut, flip, remove)

MAKING = ("backup_write", "backup_before_rename", "backup_after_rename", "backup_while_removing")


def tool(scenario, *words, failpoint=None):
    environment = {"TIDEMILL_FAILPOINT": failpoint} if failpoint else {}
    return scenario.place.run(*words, program=DEBUG, env=environment, may_die=bool(failpoint))


def backed_up(place):
    """A job with a backup, and results that are newer."""
    scenario = Totals(place)
    scenario.add_file(lines=300)
    scenario.run_and_kill("commit_after_write:kill@1")
    tool(scenario, "backup", "totals", "--into", "bk").exits(0)
    scenario.add_file(lines=300)
    scenario.finish()
    return scenario


@pytest.mark.gate("backup_after_rename_kill_1", "backup_before_rename_kill_1",
                  "backup_while_removing_kill_1", "backup_write_kill_1")
@pytest.mark.parametrize("failpoint", [f"{name}:{how}@1" for name in MAKING for how in ("kill", "enospc")
                                       if SLOW or how == "kill"])
def test_a_backup_that_fails_leaves_a_whole_one(place, failpoint):
    scenario = backed_up(place)
    into = ("backup", "totals", "--into", "bk", "--keep", "1")
    tool(scenario, *into, failpoint=failpoint).exits(-signal.SIGKILL if "kill" in failpoint else 1)
    tool(scenario, "backup", "--verify", "bk").exits(0)
    tool(scenario, *into).exits(0)
    check_equal(len(list((place / "bk").iterdir())), 1, "what is in the folder")
    scenario.check()


@pytest.mark.gate("restore_after_move_kill_9", "restore_before_decision_kill_1")
@pytest.mark.parametrize("failpoint", [
    *(f"restore_after_move:kill@{hit}" for hit in (range(1, 12) if SLOW else (2, 9))),
    "backup_write:enospc@3", "restore_before_decision:kill@1",
    *(["backup_write:kill@3", "restore_after_move:eio@3"] if SLOW else [])])
def test_a_restore_takes_effect_whole_or_not_at_all(place, failpoint):
    scenario = backed_up(place)
    tool(scenario, "restore", "bk", "totals", "--publish-again", failpoint=failpoint) \
        .exits(-signal.SIGKILL if "kill" in failpoint else 1)
    tool(scenario, "check", "totals").exits(0)
    said = scenario.run_once().exits(0).err
    aside = list(scenario.data.glob("replaced-*"))
    is_decided = failpoint.startswith("restore_after_move")
    check_equal(("is now finished" in said, len(aside)), (is_decided, int(is_decided)), said)
    for folder in aside:
        tool(scenario, "check", folder).exits(0)
        folder.rename(place / "aside")
    scenario.finish()  # this start removes PUBLISH_AGAIN
    check(not (scenario.data / "restore").exists(), "something is left")
    scenario.check()


# --- check ----------------------------------------------------------------------------------------

class Unread(Received):
    """Killed with input in its log that no batch has read."""

    def prepare(self):
        super().prepare()
        self.run_and_kill("commit_before_write:kill@4")

    def finish(self):
        self.logged = b""  # a log that is cut after its synced place looks like one that a kill tore
        super().finish()


def files_of(folder):
    return {path: path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def verdict(scenario):
    before = files_of(scenario.data)
    end = tool(scenario, "check", "--json", scenario.name).exits(0, 3)
    check(files_of(scenario.data) == before, "the check has changed something")
    check(not list(scenario.place.folder.glob("tidemill-*")), "temporary files are left")
    report = json.loads(end.out)
    check_equal(report["sound"], end.code == 0, "sound")
    return report


def judge(scenario, path, what):
    """Sound means that the job goes on rightly. Otherwise the file, or its folder, is named."""
    report = verdict(scenario)
    named = [scenario.place / found["file"] for found in report["damage"]]
    is_named = any(name in (path, *path.parents) or name.parent == path.parent for name in named)
    check(report["sound"] or is_named, "{}: {}", what, report)
    if all(found["part"] == "past" for found in report["damage"]):
        ends = len(scenario.ends)
        try:
            scenario.finish()
            scenario.check_output()
        except Exception as why:
            raise Wrong(f"{what}: {report}, but: {why}") from None
        del scenario.ends[ends:]


# People may edit and remove published dead letters, and a part that is gone counts as published.
UNKNOWABLE = re.compile(r"dead_letters/part-")


def damage_and_judge(place, make, count=None):
    """@param count: of the trials; without it, each file is damaged in each way"""
    scenario = make(place)
    scenario.prepare()
    check_equal(verdict(scenario)["damage"], [], "damage")
    backup, chance = Backup(place), random.Random(make.__name__)
    paths = [*files_of(scenario.data), *scenario.out.glob("**/.tidemill-*/[eo]p*")]
    trials = [(path, how) for path in paths for how in (flip, cut, remove)
              if path.stat().st_size > 0 and not UNKNOWABLE.search(str(path))
              and not (how is remove and path.name.startswith("epoch-") and "outbox" not in path.parts)]
    for path, how in chance.sample(trials, count) if count else trials:
        backup.restore()
        judge(scenario, path, f"{path.parent}: {how(path, chance)}")


SMALL = [WithChanges, Unpublished, UnpublishedRows, Unread, UnpublishedParts]


@pytest.mark.gate("Unpublished", "UnpublishedParts", "UnpublishedRows")
@pytest.mark.parametrize("make", SMALL)
def test_a_job_that_is_called_sound_goes_on_rightly(place, make):
    damage_and_judge(place, make, 3)


@pytest.mark.slow
@pytest.mark.parametrize("make", [*SMALL, AtRest, WithTables])
def test_whichever_file_is_damaged_the_verdict_is_right(place, make):
    damage_and_judge(place, make)


@pytest.mark.parametrize("how", ["the oldest is cut", "the next is gone"])
def test_an_older_log_that_lost_writes_is_found_and_refused(place, how):
    scenario = AtRest(place)
    scenario.prepare()
    scenario.run_once().exits(0)
    scenario.add_file()
    oldest, following = sorted(scenario.data.glob("store/*.log"))[:2]
    path = oldest if "cut" in how else following
    whole = path.read_bytes()
    if "cut" in how:
        path.write_bytes(whole[:len(whole) // 2])
    else:
        path.unlink()
    for _ in range(2):
        scenario.run("--once").exits(3).says(f"{oldest.name} was cut", "restore", "--fresh")
    check(oldest.name in str(verdict(scenario)["damage"]), "it is not found")
    path.write_bytes(whole)  # the refusals have destroyed nothing
    scenario.finish()
    scenario.check_output()


@pytest.mark.parametrize("make", [Totals, Received, BulkTotals, Stdout])
def test_what_a_kill_leaves_is_sound(place, make):
    scenario = make(place)
    scenario.prepare()
    chance = random.Random(make.__name__)
    for _ in range(100 if SLOW else 3):
        running = scenario.start("--once")
        time.sleep(chance.uniform(0, 0.15))  # any moment will do
        running.kill()
        if (scenario.data / "store").exists():
            check_equal(verdict(scenario)["damage"], [], "damage")
        if make is not Received:
            scenario.add_file()
