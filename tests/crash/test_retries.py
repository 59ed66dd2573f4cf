"""A retry that is killed at each of its steps feeds each letter once."""
import signal

import pytest

import retrying
from harness import DEBUG

FAILPOINTS = ("commit_before_write", "commit_after_write", "file_output_before_rename",
              "file_output_after_rename", "retry_before_removal", "retry_after_removal")


@pytest.mark.gate("file_output_before_rename", "retry_after_removal", "retry_before_removal")
@pytest.mark.parametrize("failpoint", FAILPOINTS)
def test_a_killed_retry_feeds_each_letter_once(place, failpoint):
    retrying.save(place, retrying.PLACES)
    events = []
    for i in range(3):
        events += retrying.write(place, str(i), range(30 * i + 1, 30 * i + 31))
        place.run("run", "--once", "job.lua").exits(0)
    retrying.save(place, retrying.PLACES[3:])
    for count in (1, 3, 2):
        env = {"TIDEMILL_FAILPOINT": f"{failpoint}:kill@{count}",
               "TIDEMILL_TEST_RETRY_BYTES": "4000"}
        place.run("retry", "job", program=DEBUG, env=env, may_die=True).exits(-signal.SIGKILL)
    retrying.save(place)
    place.run("retry", "job").exits(0)
    retrying.check_as_without_bugs(place, events)
    place.run("history", "job", "--check").exits(0)
