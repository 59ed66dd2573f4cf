"""Closed windows leave the state of a job that has no further input."""
import re

from harness import wait_until

SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("j", { batch = "50ms" })
job:file_stream("in", { format = "json" }):event_time("t", { unit = "ms" }):key_by(|| -> "k")
   :tumbling("10ms", { emit = "update" }):count():running():max():to_files("out")
return job
"""


def test_a_job_without_input_settles_its_last_windows(place):
    """The run with --once ends in the batch that closes them."""
    place.write("job.lua", SCRIPT)
    place.write("in/a.json", "".join(f'{{"t":{1000 + 10 * n}}}\n' for n in range(100)))
    place.run("run", "--once", "job.lua").exits(0)
    place.start("run", "job.lua")
    wait_until(lambda: re.search(rb"running_max.* 1 +\d+ B\n", place.run("stats", "j").out),
               "the state has less than a KiB")
