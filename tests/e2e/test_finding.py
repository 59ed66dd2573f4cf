"""Commands find a job by its name from any folder, and data directories are private."""
import json
import os
import stat
import uuid

import pytest

import control
import jobs
from harness import check, check_equal
from services import Service, text


def listed(service):
    lines = jobs.listing(service.command, "--json").splitlines()
    return [(job["job"], job["state"]) for job in map(json.loads, lines)]


def test_a_service_is_found_by_its_name_and_by_that_of_its_job(place):
    s = Service(place)
    job = s.start()
    s.feed("a", 1)
    for name in ("shop", "sums", s.data):
        check(b"a" in s.command("state", name).exits(0).out, "no state is shown")
    s.command("stats", "shop").exits(0).says_not(".")
    s.command("stats", "other").exits(1).says("has no such service")
    check_equal(listed(s), [("shop", "runs")], "jobs")
    check_equal(s.command("jobs", "--names").exits(0).out, b"shop\n", "names")
    s.command("stop", "sums").exits(0).says("sums is the job in .*lib/shop")
    job.wait().exits(0)
    s.command("history", "sums").exits(0)
    check_equal(list(s.home.iterdir()), [], "files in the user's folder")


def test_a_name_of_two_jobs_is_never_guessed(place):
    first, second = Service(place, "a"), Service(place, "b")
    running = [first.start(), second.start()]
    first.command("stop", "sums").exits(2).says("any of 2 jobs", "--data .*lib/a, or --data .*b")
    place.write("home/job.lua", text(name="a"))
    (first.home / "in").mkdir()
    first.command("run", "--once", "job.lua").exits(0)
    first.command("stop", "a").says(r"a is the job in \.tidemill/a here; for the service")
    check(all(job.is_running() for job in running), "a service was stopped")


def test_a_script_does_not_reload_the_service_that_it_was_copied_from(place):
    real, copy = Service(place, "sums"), Service(place, "copy")
    real.start()
    copy.start()
    place.write("home/new.lua", text(10))
    copy.command("reload", "new.lua", "--adopt", "new.lua").exits(2).says("any of 2 jobs")
    copy.command("reload", "copy", "new.lua", "--adopt", "new.lua").exits(0).says(
        "the service starts with .*copy.lua")
    copy.script.write_text(text(10))
    copy.command("reload", copy.script, "--adopt", copy.script).exits(0).says("in .*lib/copy")
    real.feed("a", 1)


def test_a_job_in_another_folder_is_shown_but_not_changed(place):
    name, env = f"job-{uuid.uuid4().hex}", {"TIDEMILL_SERVICES": ""}
    jobs.script(place, "lines:to_stdout()", name=name)
    (place / "in").mkdir()
    (place / "other").mkdir()
    job = place.start("run", "job.lua")
    control.wait_for_job(jobs.data_of(place, name))
    elsewhere = {"cwd": place / "other", "env": env}
    place.run("stats", name, **elsewhere).exits(0).says(f"is the job in {place.folder.resolve()}")
    place.run("stop", name, **elsewhere).exits(2).says(f"add --data .*/.tidemill/{name}")
    (place / "other/.tidemill").mkdir()
    place.run("stats", name, **elsewhere).exits(1).says("no job runs")
    check(job.is_running(), "it was stopped")


def test_paths_of_the_script_are_the_jobs_and_arguments_the_users(place):
    s = Service(place)
    job = s.start()
    s.feed("a", 1)
    place.write("home/new.lua", text("w", before='local w = require "lib.weight"'))
    place.write("home/lib/weight.lua", "return 10")
    check(b"10" in s.command("diff", "shop", "new.lua", "--since", "all").exits(1).out, "no 10")
    s.command("diff", "new.lua", "--since", "all").exits(1).says("sums is the job in")
    s.command("replay", "shop", "--key", "a", "--save-test", "a.case").exits(0)
    s.command("test", "a.case").exits(0)
    s.command("reload", s.script).exits(0).says("shop.lua is the job in")
    s.command("stop", "shop").exits(0)
    job.wait().exits(0)
    s.put("a")
    s.command("run", "--once", "--stored", "shop").exits(0)
    check_equal(s.sums(), {"a": 2}, "sums")
    s.command("reload", "shop", "new.lua", "--since", "all", "--yes").exits(0).says(
        "the service starts with .*etc/shop.lua; copy .*new.lua there")
    check_equal(s.sums(), {"a": 20}, "sums")
    check_equal(sorted(p.name for p in s.home.iterdir()), ["a.case", "lib", "new.lua"], "files")


def test_commands_have_the_credentials_of_a_service_while_it_runs(place):
    script = text("#sign(line)", before='local sign = mill.hmac(mill.secret("K"))')
    s = Service(place, script=script)
    key = place.write("credentials/K", "key")
    job = s.start(env={"CREDENTIALS_DIRECTORY": str(key.parent)})
    s.feed("a", 64)
    s.command("diff", "shop", "--since", "all").exits(0)
    job.signal(15).wait().exits(0)
    key.unlink()
    s.begin(env={"CREDENTIALS_DIRECTORY": str(key.parent)}).wait().exits(2).says(
        "no file .*credentials/K", "LoadCredential=K:")
    key.parent.rmdir()
    s.command("diff", "shop", "--since", "all").exits(2).says("set the environment variable K",
                                                              "LoadCredential=K:")
    s.command("diff", "shop", "--since", "all", env={**s.env, "K": "key"}).exits(0)


@pytest.mark.gate
def test_the_log_of_a_service_says_what_fresh_has_deleted(place):
    s, env = Service(place), {"TIDEMILL_SERVICE": "1"}
    s.put("a")
    s.begin("--once", "--fresh", env=env).wait().exits(0).says_not("deleted")
    s.begin("--once", "--fresh").wait().exits(0).says_not("deleted")
    s.begin("--once", "--fresh", env=env).wait().exits(0).says(
        "deleted the job's state.* in .*lib/shop", "deleted the files .* in .*out")


def mode_of(path):
    return stat.S_IMODE(path.stat().st_mode)


def test_a_new_data_directory_is_private_and_results_follow_the_umask(place):
    jobs.copy_lines(place)
    place.write("in/1", "a\n")
    jobs.run_once(place, umask=0o002).exits(0)
    check_equal(mode_of(jobs.data_of(place)), 0o700, "mode of the data directory")
    check_equal({mode_of(p) for p in (place / "out").glob("part-*")}, {0o664}, "modes of results")
    os.chmod(jobs.data_of(place), 0o750)
    jobs.run_once(place).exits(0)
    check_equal(mode_of(jobs.data_of(place)), 0o750, "mode that the user has chosen")
    jobs.script(place, "lines:to_stdout()", path="other.lua")
    jobs.run_once(place, "other.lua", "--data", "a/b/c/", umask=0o022).exits(0)
    check_equal([mode_of(place / p) for p in ("a/b", "a/b/c")], [0o755, 0o700], "modes")


@pytest.mark.gate
def test_a_script_in_place_of_a_job_leads_to_the_name(place):
    place.write("job.lua", text(name="sums"))
    (place / "in").mkdir()
    place.run("stats", "job.lua").exits(1).says("job.lua is a script.*`tidemill jobs` lists")
    place.run("run", "--once", "job.lua").exits(0)
    for command in ("stats", "state", "history", "errors", "stop", "attach"):
        for path in ("job.lua", "./job.lua"):
            place.run(command, path).says("job.lua is a script.*name of a job: sums")


def test_a_job_that_was_killed_is_listed_as_killed(place):
    s = Service(place)
    job = s.start()
    job.kill()
    check(" killed " in jobs.listing(s.command), "it is not listed as killed")
    shown = json.loads(jobs.listing(s.command, "--json"))
    check_equal((shown["state"], shown["killed"]), ("ended", True), "its JSON")
    job = s.start()
    s.command("stop", "shop").exits(0)
    job.wait().exits(0)
    check(" ended " in jobs.listing(s.command), "it is not listed as ended")
