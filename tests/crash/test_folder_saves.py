"""The parent of `tidemill run FOLDER` is frozen just when a job of it has ended."""
import signal
import time

import pytest

from harness import DEBUG, wait_until

SCRIPT = """local job = require("tidemill").job("a", {{ batch = "100ms" }})
job:rate_stream({{ rows_per_second = 10 }}):map(function() return "{}" end):to_stdout()
return job
"""


@pytest.mark.gate("folder_after_end")
@pytest.mark.real_time
@pytest.mark.parametrize("failpoint", ["folder_after_end"])
def test_a_save_just_after_the_end_of_a_job_starts_it_again(place, failpoint):
    place.write("jobs/a.lua", SCRIPT.format("first"))
    running = place.start("run", "jobs", program=DEBUG, env={"TIDEMILL_FAILPOINT": f"{failpoint}:stop@1"})
    wait_until(lambda: b"first" in running.out(), "the job runs")
    place.run("stop", "a").exits(0)
    running.wait_until_frozen()
    place.write("jobs/a.lua", SCRIPT.format("second"))
    time.sleep(0.1)  # the times of files are coarse: the save must be plainly in the past
    running.signal(signal.SIGCONT)
    wait_until(lambda: b"second" in running.out(), "the saved script runs")
    running.signal(signal.SIGTERM).wait().exits(0)
