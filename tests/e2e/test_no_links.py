"""A job, its outputs and its backups on a file system without links."""
import errno
import json
import shutil
import subprocess

import pytest

import control
import jobs
import oracle
from harness import DEBUG, REPOSITORY, check, check_equal, wait_until

JOB = """local mill = require "tidemill"
local job = mill.job("job", {batch = "20ms"})
local lines = job:text_file_stream("in")
lines:to_files("roll", {format = "text", roll = "1000h"})
lines:map_to_pair(function(s) return s % 7, 1 end)
   :update_state_by_key(function(vs, s) return (s or 0) + #vs end, {emit = "changed"})
   :to_files("out")
job:text_file_stream("bad"):map(error):to_files("none")
return job
"""


def totals(place):
    return dict(map(json.loads, oracle.part_bytes(place / "out").splitlines()))


@pytest.mark.parametrize("failing", ["LINK=EPERM SYMLINK=EPERM", "LINK=ENOSYS", "SYMLINK=EPERM"])
def test_a_job_and_its_backup_need_no_links(place, failing):
    library = place / "no_links.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, REPOSITORY / "tests/e2e/no_links.c"],
                   check=True)
    env = {"LD_PRELOAD": str(library), "TIDEMILL_TEST_BULK_BYTES": "1"}
    for call, name in (word.split("=") for word in failing.split()):
        env[f"{call}_ERRNO"] = str(getattr(errno, name))
    how = {"program": DEBUG, "env": env}
    place.write("job.lua", JOB)
    place.write("in/1", "".join(f"{n}\n" for n in range(700)))
    place.write("bad/1", "x\n")
    running = place.start("run", "job.lua", **how)
    control.wait_for_job(jobs.data_of(place))
    wait_until(lambda: sum(totals(place).values()) == 700 or not running.is_running(), "totals")
    place.run("backup", "job", "copy", **how).exits(0)
    check(list((place / "copy/waiting").iterdir()), "the backup has no rows that wait")
    running.kill()
    for folder in ".tidemill", "roll":
        shutil.rmtree(place / folder)
    place.write("in/2", "".join(f"{n}\n" for n in range(700, 1400)))
    again = [word for name in ("roll", "out", "none") for word in ("--publish-again", name)]
    place.run("run", "--once", "--data", "copy", *again, "job.lua", **how).exits(0)
    check_equal(totals(place), dict.fromkeys(range(7), 200), "totals")
    check_equal(oracle.part_bytes(place / "roll").split(), [b"%d" % n for n in range(1400)], "lines")
