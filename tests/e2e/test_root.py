"""Root uses commands on the job of another user: it acts as that user, but for files that it names.
These tests need root."""
import os

import pytest

import jobs
from harness import check, check_equal
from services import AS_NOBODY, NOBODY, Service, text

READING = [("stats",), ("why",), ("errors",), ("history", "--check"), ("state",),
           ("diff", "--since", "all"), ("replay", "--key", "a")]


def heavier(place):
    place.write("home/weight.lua", "return 10")
    place.write("home/new.lua", text("w", before='local w = require "weight"'))


@pytest.mark.gate
def test_root_leaves_no_files_in_a_job_that_runs(place):
    s = Service(place, is_strangers=True)
    job = s.start()
    s.feed("a", 1)
    for name, *options in [*READING, ("attach", "-e", 'past("sums"):count()'), ("retry",),
                           ("state", "sums", "b", "--set", "5"), ("reload",),
                           ("health", "--timeout", "1m"), ("profile", "--seconds", "0.05")]:
        s.command(name, "shop", *options).exits(0)
    check(" runs " in jobs.listing(s.command), "it is not listed as running")
    heavier(place)
    s.command("diff", "shop", "new.lua", "--since", "all").exits(1)
    s.command("reload", "shop", "new.lua", "--adopt", "new.lua").exits(0).says("service starts")
    s.feed("a", 11)
    s.command("undo", "shop", "--repair", "--yes").exits(0)
    s.feed("a", 3)
    s.command("stop", "shop").exits(0)
    job.wait().exits(0)
    s.check_owners()


def test_root_leaves_no_files_in_a_job_that_has_stopped(place):
    s = Service(place, is_strangers=True)
    s.put("a")
    s.begin("--once").wait().exits(0)
    s.command("history", "shop").exits(0)
    s.put("a")
    s.command("run", "--once", "--data", s.data, s.script, cwd=s.folder).exits(0).says(
        "running as the user nobody")
    s.check_owners()
    s.put("a")
    s.begin("--once").wait().exits(0)
    check_equal(s.sums(), {"a": 3}, "sums")


def test_files_that_root_names_may_be_in_its_own_folder(place):
    s = Service(place, is_strangers=True)
    s.put("a")
    s.begin("--once").wait().exits(0)
    s.command("replay", "shop", "--key", "a", "--save-test", "a.case").exits(0)
    s.command("test", "a.case").exits(0)
    s.command("replay", "shop", "--key", "b", "--save-test", "b.case").exits(1)
    heavier(place)
    s.command("reload", "shop", "new.lua", "--since", "all", "--yes").exits(0)
    check_equal(s.sums(), {"a": 10}, "sums")
    s.command("state", "shop", "--export", "states").exits(0)
    s.command("state", "shop", "sums", "a", "--delete").exits(0)
    s.command("state", "shop", "--import", "states").exits(0)
    s.put("a")
    s.command("run", "--once", "--stored", "shop").exits(0)
    check_equal(s.sums(), {"a": 20}, "sums")
    s.command("retry", "shop").exits(0)
    s.check_owners()
    check_equal({p.name: p.stat().st_uid for p in s.home.iterdir()},
                dict.fromkeys(["a.case", "new.lua", "states", "weight.lua"], 0), "root's files")


@pytest.mark.quick
def test_scripts_and_links_of_the_jobs_user_do_not_get_the_rights_of_root(place):
    note = place / "home/note"
    s = Service(place, is_strangers=True, script=text(before=f'io.open("{note}", "w")'))
    s.put("a")
    s.begin("--once", "--allow", "io").wait().exits(0)
    s.command("run", "--once", "--stored", "shop").exits(0)
    s.command("run", "--once", "--allow", "io", "--data", s.data, s.script, cwd=s.folder).exits(0)
    s.command("diff", s.script, "--since", "all", "--run-unsafe").exits(0)
    s.command("replay", "shop", "--key", "a", "--run-unsafe", "--save-test", "a.case").exits(0)
    check(not note.exists(), "the script has written to root's folder")
    note.write_text("root's")
    (s.folder / "states").symlink_to(note)
    s.command("state", "shop", "--export", s.folder / "states").exits(1).says(
        "Permission denied. Root acts as the job's user, nobody")
    (s.data / "LOCK").unlink()
    (s.data / "LOCK").symlink_to(note)
    s.command("history", "shop").exits(1)
    check_equal(note.read_text(), "root's", "root's file")


@pytest.mark.quick
def test_root_does_not_load_a_script_to_learn_its_job(place):
    note = place / "home/note"
    s = Service(place, is_strangers=True)
    s.put("a")
    s.begin("--once").wait().exits(0)
    for call, code, message in (('("su" .. "ms"', 2, "give the job's name"),
                                ('("other"', 2, "no job data")):
        script = text().replace('("sums", {batch = "20ms"}', call + ', {allow = {"io"}}')
        script = script.replace("return job", f'io.open("{note}", "w") return job')
        path = place.write("srv/shop/new.lua", '-- mill.job("sums")\n' + script)
        result = s.command("diff", path, "--since", "all")
        check(not note.exists(), "the script has written to root's folder")
        result.exits(code).says(message)


@pytest.mark.gate
def test_root_does_not_take_a_job_into_a_folder_that_is_closed_to_it(place):
    s = Service(place, is_strangers=True)
    s.put("a")
    s.begin("--once").wait().exits(0)
    place.write("home/open/in/1", "secret\n")
    (s.home / "open").chmod(0o777)
    lock = s.data / "LOCK"
    lock.write_text(lock.read_text().replace(str(s.folder), str(s.home / "open")))
    s.command("run", "--once", "--stored", "shop").exits(2).says("cannot go to the job's working")


def test_root_starts_a_new_job_as_root_on_a_volume_of_another_user(place):
    s = Service(place, is_strangers=True)
    place.write("home/in/1", "a\n")
    (place / "volume").mkdir()
    os.chown(place / "volume", NOBODY, NOBODY)
    for _ in range(2):
        s.command("run", "--once", "--data", place / "volume", s.script).exits(0).says_not("user")
    s.put("a")
    s.command("run", "--once", "--data", s.data, s.script, cwd=s.folder).exits(0).says(
        "running as the user nobody.*to run it as root")
    s.check_owners()


@pytest.mark.gate
def test_a_start_names_the_files_of_root_and_the_way_on(place):
    s = Service(place, is_strangers=True)
    s.put("a")
    s.begin("--once").wait().exits(0)
    left = s.data / "store/CURRENT"
    os.chown(left, 0, 0)
    left.chmod(0o600)
    s.begin("--once").wait().exits(3).says("store/CURRENT", f"chown -R nobody {s.data}")
    left.chmod(0o644)  # it can be read and replaced
    s.begin("--once").wait().exits(0)
    os.chown(s.data, 0, 0)
    s.begin("--once").wait().exits(3).says("belongs to root", f"chown -R nobody {s.data}")


@pytest.mark.gate
def test_another_user_is_told_whose_job_it_is(place):
    s = Service(place, is_strangers=True)
    s.start()
    other = {**AS_NOBODY, "user": NOBODY - 1, "cwd": place.folder}
    s.command("stats", "shop", **other).exits(1).says("belongs to the user nobody.*sudo")
    check(b" private " in s.command("jobs", **other).exits(0).says("sudo").out, "it is not listed")
    s.data.chmod(0o750)
    s.command("stop", "shop", **other).exits(3).says("belongs to the user nobody.*sudo")
