"""Times that depend on their file are the same after a crash, and so are windows in a zone."""
import collections
import datetime
import os
import zoneinfo

import pytest

import oracle
from harness import check_equal
from scenarios import JOBS, Scenario

FALL = 1729990800  # 2024-10-27: 03:00 in Berlin becomes 02:00
SECONDS = range(FALL - 4500, FALL + 4500, 5)


class LocalTimes(Scenario):
    script, name = JOBS / "local_times.lua", "local_times"

    def prepare(self):
        zone = zoneinfo.ZoneInfo("Europe/Berlin")
        text = "".join(f"{datetime.datetime.fromtimestamp(s, zone):%b %d %T} k\n" for s in SECONDS)
        os.utime(self.place.write("in/log", text), (FALL + 100 * 86400,) * 2)


@pytest.mark.gate("3")
@pytest.mark.parametrize("batch", (3, 5, 7))
def test_a_crash_within_the_repeated_hour_changes_no_time(place, batch):
    scenario = LocalTimes(place, workers=2)
    scenario.prepare()
    for failpoint in f"commit_after_write:kill@{batch}", "commit_write:kill@1":
        scenario.run("--once", failpoint=failpoint, may_die=True).exits(-9)
    scenario.run("--once").exits(0)
    wanted = collections.Counter(s // 900 * 900000 for s in SECONDS)
    came = sorted((window[b"start_ms"], n) for _, n, window in oracle.part_rows(scenario.out))
    check_equal(came, sorted(wanted.items()), "the windows")
