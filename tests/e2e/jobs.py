"""Scripts that the tests run, and short ways to run them."""
import json
import re
import subprocess

import control
import oracle
from harness import REPOSITORY, wait_until

WORDCOUNT = REPOSITORY / "scripts" / "wordcount.lua"
DEBUG_LOG = ["--log-level", "debug"]
SCRIPT_WAITS = "a new script is ready, and waits for its turn"  # in that log
# Any warning but the one that a job rightly gives when the machine holds up its publishing thread,
# and that of the small times which many tests use.
WARNING = (r"warning(?!: \d+ batches are not published yet; no input is taken"
           r"|: event_time at \S+ the time \d+ is read as milliseconds)")


def script(place, body, options="", name="job", path="job.lua"):
    """A script around statements that may use `mill`, `job` and `lines` (the files in `in`).
    The statements begin in line 4."""
    return place.write(path, f'local mill = require "tidemill"\n'
                             f'local job = mill.job("{name}", {{{options}}})\n'
                             f'local lines = job:text_file_stream("in")\n{body}\nreturn job\n')


def run_once(place, path="job.lua", *options, **more):
    return place.run("run", "--once", *options, path, **more)


def run_wordcount(place, *options, **more):
    return place.run("run", "--once", "--set", "input=in", "--set", "output=out", *options,
                     WORDCOUNT, **more)


def copy_lines(place, source_options="{}", path="job.lua"):
    """A job that copies its input's lines to `out`, as they are."""
    return place.write(path, f'local mill = require "tidemill"\n'
                             f'local job = mill.job("job")\n'
                             f'job:text_file_stream("in", {source_options})\n'
                             f'   :to_files("out", {{format = "text"}})\n'
                             f'return job\n')


def lines_out(place, folder="out"):
    """The rows of a text output, in order."""
    return oracle.part_bytes(place / folder).split(b"\n")[:-1]


def copy_program(place, program):
    """For a user who may not reach it. Another process copies it: a child of another test could
    inherit a file that is open here, and a program that is open for writing cannot be started."""
    subprocess.run(["cp", program, place / "tidemill"], check=True)
    return str(place / "tidemill")


def data_of(place, name="job"):
    return place / ".tidemill" / name


def letters_of(place, name="job"):
    return oracle.dead_letters(data_of(place, name))


def listing(run, *options, frozen=0):
    """What `tidemill jobs` prints when the jobs have answered. It rightly calls one silent that the
    machine holds up for a second.
    @param run: such as Place.run; frozen: how many jobs cannot answer"""
    out = b""

    def have_answered():
        nonlocal out
        out = run("jobs", *options).exits(0).out
        return len(re.findall(rb"\bsilent\b", out)) <= frozen
    wait_until(have_answered, "the jobs answer")
    return out.decode()


def wait_until_published(place, name="job"):
    """Until a running job has committed a batch, and has published all that it has committed."""
    control.wait_for_job(data_of(place, name))

    def is_published():
        with control.Client(data_of(place, name)) as client:
            if client.ask("status")["epoch"] == 0:
                return False
        return json.loads(place.run("why", "--json", name).exits(0).out)["unpublished"] == 0
    wait_until(is_published, "a batch is committed and published")


def wait_for_batches(place, count, name="job"):
    """Until a job with the machine's clock has run so many more batches, also idle ones."""
    with control.Client(data_of(place, name)) as client:
        seen = set()
        wait_until(lambda: seen.add(client.ask("status")["batch_time"]) or len(seen) > count,
                   f"{count} more batches have run")
