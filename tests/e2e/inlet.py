"""A job that copies what a source receives to `out`."""
import json
import re
import signal

import oracle
from harness import wait_until


def write(place, source, options=""):
    place.write("job.lua", "local mill = require 'tidemill'\n"
                           f"local job = mill.job('job', {{batch = '50ms', {options}}})\n"
                           f"job:{source}:to_files('out')\nreturn job\n")


def start(place, **options):
    """@return the running job, with the `port` on which it listens"""
    running = place.start("run", "job.lua", **options)
    running.wait_for_text(r"listening on \S+\n")
    running.port = int(re.search(r"listening on \S+:(\d+)", running.err())[1])
    return running


def rows(place):
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def finish(place, running, count):
    """Stop the job once it has written so many rows."""
    wait_until(lambda: len(rows(place)) >= count or not running.is_running(), f"{count} rows")
    return running.signal(signal.SIGTERM).wait().exits(0)
