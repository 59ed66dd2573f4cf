"""Logs under load that logrotate rotates, and an engine that is killed: every line once."""
import os
import shutil
import signal
import time

import pytest

import jobs
import rotation
from harness import Skip, check, wait_until

SECONDS = float(os.environ.get("TIDEMILL_SOAK_MINUTES", "2")) * 60
KILLS = 3
LINES_PER_SECOND = 5000
ROTATE_EVERY_S = 4

WAYS = {
    "create.log": "create",
    "copytruncate.log": "copytruncate",
    "compress.log": "create\n   compress",
    "delaycompress.log": "create\n   compress\n   delaycompress",
    "dateext.log": "create\n   dateext\n   dateformat -%Y%m%d-%s",
}


def configure(place, name, way):
    """postrotate asks the log's writer to open it again, and waits until it has."""
    flag = place / f"{name}.reopen"
    wait = "" if way == "copytruncate" else \
        f"   postrotate\n      touch {flag}; while [ -e {flag} ]; do sleep 0.01; done\n" \
        f"   endscript\n"
    text = f"{place / 'in' / name} {{\n   {way}\n   rotate 10000\n{wait}}}\n"
    return place.write(f"{name}.conf", text)


@pytest.mark.slow
def test_logs_under_load_are_rotated_by_logrotate_and_the_engine_is_killed(place):
    program = shutil.which("logrotate", path="/usr/sbin:/usr/bin:/sbin")
    if program is None:
        raise Skip("logrotate is not installed")
    (place / "in").mkdir()
    logs = [rotation.BusyLog(place / "in", name, LINES_PER_SECOND) for name in WAYS]
    files = [configure(place, name, way) for name, way in WAYS.items()]
    jobs.copy_lines(place)
    arguments = ("run", "--option", "batch=200ms", "job.lua")
    running, begin, kills, rotations = place.start(*arguments), time.monotonic(), 0, 0
    for log in logs:
        log.start()
    while time.monotonic() - begin < SECONDS:
        time.sleep(ROTATE_EVERY_S)
        if time.monotonic() - begin > SECONDS * (kills + 1) / (KILLS + 1) and kills < KILLS:
            check(running.kill(), "it ended before it was killed:\n{}", running.err())
            kills += 1
            running = place.start(*arguments)
        place.run("-f", "-s", place / "logrotate.state", *files, program=program).exits(0)
        rotations += 1
    for log in logs:
        log.stop()
    written = sum(log.written for log in logs)
    wait_until(lambda: time.sleep(2) or rotation.has_all(place / "in", jobs.lines_out(place)),
               "all is read", 60)
    running.signal(signal.SIGTERM).wait(30).exits(0)
    lost = rotation.check_busy(logs, place / "in", jobs.lines_out(place), ["copytruncate.log"])
    print(f"   {written} lines, {rotations} rotations of {len(logs)} logs, {kills} kills; "
          f"{lost} lines were lost by copytruncate itself", flush=True)
