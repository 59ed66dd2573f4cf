"""What the store knows of a script besides its text is committed with the script's first batch:
which texts were withdrawn, and the link by which it was started."""
import itertools
import json
import os
import signal

import pytest

import control
import jobs
import oracle
from harness import DEBUG, check_equal, wait_until

AROUND_THE_COMMIT = ["commit_before_write", "commit_after_write"]


def save(place, version, path="job.lua"):
    jobs.script(place, f'lines:map(function(line) return line .. " {version}" end)'
                       ':to_files("out", {format = "text"})', "batch = '50ms'", path=path)


def run(place, line, path="job.lua", **more):
    place.write(f"in/{line}", f"{line}\n")
    return jobs.run_once(place, path, program=DEBUG, **more)


def check_rows(place, *rows):
    check_equal(oracle.part_bytes(place / "out").decode().splitlines(), list(rows), "rows")


def start_idle(place, failpoint):
    """A start may reach the failpoint, too: then it is for a later hit."""
    for hit in itertools.count(1):
        running = place.start("run", "job.lua", program=DEBUG,
                              env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@{hit}"})
        wait_until(lambda: not running.is_running() or has_run_a_batch(place), "the first batch")
        if running.is_running():
            return running


def has_run_a_batch(place):
    if not control.socket_of(jobs.data_of(place)).exists():
        return False
    end = place.run("stats", "--json", "job")
    return end.code == 0 and json.loads(end.out).get("batches", 0) > 0


@pytest.mark.parametrize("failpoint", AROUND_THE_COMMIT)
def test_an_undo_and_its_note_of_the_withdrawn_text_are_one_commit(place, failpoint):
    for line, version in (("a", "good"), ("b", "bad")):
        save(place, version)
        run(place, line).exits(0)
    running = start_idle(place, failpoint)
    place.run("undo", "job")
    check_equal(running.wait(may_die=True).code, -signal.SIGKILL, "the job's end")
    is_undone = failpoint == "commit_after_write"
    newest = json.loads(place.run("history", "--json", "job").exits(0).out.splitlines()[0])
    check_equal(newest.get("repair_from"), 2 if is_undone else None, "from where to repair")
    end = run(place, "c").exits(0)
    check_equal("job.lua was withdrawn" in end.err, is_undone, "the warning in " + end.err)
    check_rows(place, "a good", "b bad", "c good" if is_undone else "c bad")


def release(place, version):
    save(place, version, f"releases/{version}/job.lua")
    os.symlink(f"releases/{version}", place / "link")
    os.replace(place / "link", place / "current")


@pytest.mark.gate("commit_after_write")
@pytest.mark.parametrize("failpoint", AROUND_THE_COMMIT)
def test_a_first_batch_and_the_link_to_its_script_are_one_commit(place, failpoint):
    release(place, "one")
    end = run(place, "a", "current/job.lua", may_die=True,
              env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"})
    check_equal(end.code, -signal.SIGKILL, "the job's end")
    release(place, "two")
    run(place, "b", "current/job.lua").exits(0)
    check_rows(place, "a one" if failpoint == "commit_after_write" else "a two", "b two")
