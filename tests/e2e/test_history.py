"""`tidemill history`: the versions of a job's script, while the job runs and when it does not."""
import json

import pytest

import control
import jobs
import test_rotation
from harness import check, check_equal, wait_until


def history(place, *words, job="job"):
    return place.run("history", job, *words).exits(0).out.decode()


def versions(place, job="job"):
    return [json.loads(line) for line in history(place, "--json", job=job).splitlines()]


def run_version(place, n, *words):
    place.write("words.lua", f"return {{'{n}'}}\n")
    place.write("job.lua", f"""local mill = require "tidemill"
local words = require "words"
local job = mill.job("job", {{batch = "20ms"}})
job:text_file_stream("in"):map(function(s) return s .. {n} end):to_files("out", {{format = "text"}})
return job
""")
    place.write(f"in/{n}", "line\n")
    jobs.run_once(place, "job.lua", *words).exits(0)


def test_a_job_tells_its_history_whether_it_runs_or_not(place):
    for n in range(1, 4):
        run_version(place, n, "--set", f"n={n}")
    came = versions(place)
    check_equal([(v["number"], v["epoch"], v["set"]) for v in came],
                [(1, 3, {"n": "3"}), (2, 2, {"n": "2"}), (3, 1, {"n": "1"})], "versions")
    listed, difference = history(place), history(place, "--diff", "2")
    check("--set n=3 (before: 2)" in listed, "the list: {}", listed)
    running = place.start("run", "--stored", "job")
    control.wait_for_job(jobs.data_of(place))
    check_equal(history(place), listed, "the list of a job that runs")
    check_equal(history(place, "--diff", "2"), difference, "the difference of a job that runs")
    place.run("history", "job", "--diff", "3").exits(2).says("nothing to compare version 3 with")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)


def test_a_running_job_goes_back_to_a_stored_version(place):
    """Also if the file cannot be run. What it goes back from is the version before."""
    for n in range(1, 4):
        run_version(place, n, "--set", f"n={n}")
    place.write("job.lua", "this is no script\n")
    running = place.start("run", "--stored", "job")
    control.wait_for_job(jobs.data_of(place))
    for n, (words, wanted) in enumerate(((["job"], 2), (["job"], 3), (["job", "3"], 1))):
        place.run("undo", *words).exits(0).says("reloaded, from batch")
        place.write(f"in/more{n}", "more\n")
        wait_until(lambda: jobs.lines_out(place)[3 + n:], "its row is there")
        check_equal(jobs.lines_out(place)[3 + n:], [b"more%d" % wanted], "what it wrote")
    check_equal([v["set"]["n"] for v in versions(place)], ["1", "3", "2"], "the versions")
    place.run("undo", "job", "9").exits(2).says("there is no version 9")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)


@pytest.mark.gate
def test_the_difference_has_the_script_and_its_modules(place):
    run_version(place, 1)
    run_version(place, 2)
    lines = history(place, "--diff").splitlines()
    check_equal([line for line in lines if line.startswith(("---", "+++", "-r", "+r"))],
                ["--- job.lua\tversion 2", "+++ job.lua\tversion 1", "--- words.lua\tversion 2",
                 "+++ words.lua\tversion 1", "-return {'1'}", "+return {'2'}"], "the files")


def test_a_released_data_directory_has_a_history(place):
    """It knows the texts, but not when they came."""
    test_rotation.unpack_released(place)
    check_equal([sorted(v) for v in versions(place)], [["number", "path"]], "what is known")
    check("time not known" in history(place), "the list")
    place.append("job.lua", "-- changed\n")
    place.append("in/app.log", "more\n")
    jobs.run_once(place, "job.lua", "--adopt", "job.lua", "--set", "n=1").exits(0)
    new, old = versions(place)
    check(new["epoch"] > 1 and new["set"] == {"n": "1"} and "set" not in old, "{} {}", new, old)
    check("+-- changed" in history(place, "--diff"), "the difference")
