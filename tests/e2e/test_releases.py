"""A deployment by a link, current -> releases/N."""
import os
import shutil
import signal

import pytest

import control
from harness import check, check_equal, wait_until
from services import Service, text

SCRIPT = text("w", before='local w = require "lib.weight"')


def release(s, number, links=()):
    """Only the module differs: the weight is 10 to the power of the release."""
    s.place.write(f"releases/{number}/job.lua", SCRIPT)
    s.place.write(f"releases/{number}/lib/weight.lua", f"return {10 ** number}")
    for name in links:
        (s.place / f"releases/{number}/{name}").symlink_to(s.folder / name)
    os.symlink(f"releases/{number}", s.place / "link")
    os.replace(s.place / "link", s.place / "current")


def linked_service(place):
    s = Service(place)
    release(s, 0)
    s.script.unlink()
    s.script.symlink_to("../current/job.lua")
    return s


def wait_for_versions(s, count):
    def has_them():
        return len(s.command("history", "shop", "--json").exits(0).out.splitlines()) == count
    wait_until(has_them, f"the job has {count} versions")


@pytest.mark.parametrize("way", ["reload", "SIGHUP", "--watch"])
def test_a_running_job_takes_the_next_release_with_its_modules(place, way):
    s = linked_service(place)
    job = s.start(*[way] * (way == "--watch"), start_new_session=way == "SIGHUP")
    s.feed("a", 1)
    for number, wanted in ((1, 11), (2, 111)):
        release(s, number)
        if way == "reload":
            check(b"return 10" in s.command("history", "shop", "--diff", "0").exits(0).out,
                  "the next release is not shown")
            s.command("reload", "shop").exits(0)
        elif way == "SIGHUP":
            job.signal(signal.SIGHUP)
        wait_for_versions(s, number + 1)
        shutil.rmtree(place / f"releases/{number - 1}")
        s.feed("a", wanted)


def test_the_past_and_undo_outlast_their_releases(place):
    s = linked_service(place)
    job = s.start()
    s.feed("a", 1)
    release(s, 1)
    s.command("diff", "shop", "--since", "all").exits(1)
    s.command("reload", "shop", "--since", "all", "--yes").exits(0)
    shutil.rmtree(place / "releases/0")
    s.feed("a", 20)
    s.command("history", "shop", "--check").exits(0)
    s.command("undo", "shop").exits(0)
    s.feed("a", 21)
    job.signal(signal.SIGTERM).wait().exits(0)
    job = s.start()
    job.wait_for_text("was withdrawn")
    s.feed("a", 22)
    release(s, 2)
    shutil.rmtree(place / "releases/1")
    s.command("reload", "shop").exits(0)
    s.feed("a", 122)
    job.signal(signal.SIGTERM).wait().exits(0)
    release(s, 3)
    shutil.rmtree(place / "releases/2")
    s.command("reload", "shop", "../current/job.lua", "--since", "all", "--yes").exits(0)
    release(s, 4)
    s.put("a")
    s.begin("--once").wait().exits(0)
    check_equal(s.sums(), {"a": 15000}, "sums")


def test_a_service_follows_its_link_again_after_another_script(place):
    s = linked_service(place)
    job = s.start(start_new_session=True)
    place.write("home/new.lua", text(5))
    s.command("reload", "shop", "new.lua", "--adopt", "new.lua").exits(0)
    s.feed("a", 5)
    release(s, 1)
    s.command("reload", "--data", s.data, s.script, "--adopt", s.script).exits(0)
    s.feed("a", 15)
    release(s, 2)
    shutil.rmtree(place / "releases/1")
    job.signal(signal.SIGHUP).wait_for_text("reloaded .*shop.lua")
    s.feed("a", 115)


def start_in_current(s, *options):
    current = s.place / "current"
    job = s.place.start("run", "--data", s.data, *options, "job.lua", cwd=current,
                        env={"PWD": str(current)})
    control.wait_for_job(s.data)
    return job


@pytest.mark.parametrize("way", ["reload", "--watch"])
def test_a_job_whose_working_folder_is_the_link_follows_it(place, way):
    s = Service(place)
    (s.folder / "out").mkdir()
    release(s, 0, ["in", "out"])
    start_in_current(s, *[way] * (way == "--watch"))
    s.feed("a", 1)
    release(s, 1, ["in", "out"])
    if way == "reload":
        s.command("diff", "shop", "--since", "all").exits(1)
        s.command("reload", "shop").exits(0)
    wait_for_versions(s, 2)
    shutil.rmtree(place / "releases/0")
    s.feed("a", 11)
    s.command("reload", "shop", "--since", "all", "--yes").exits(0)
    s.feed("a", 30)


def test_a_job_does_not_follow_to_a_release_with_other_folders(place):
    s = Service(place)
    (s.folder / "out").mkdir()
    release(s, 0, ["in", "out"])
    start_in_current(s)
    s.feed("a", 1)
    release(s, 1, ["in"])
    s.command("reload", "shop").exits(3).says("leads to another folder now, and out is not")
    s.feed("a", 2)


@pytest.mark.gate("lib")
@pytest.mark.parametrize("closed", ["lib/weight.lua", "lib"])
def test_a_module_that_cannot_be_read_is_not_called_absent(place, closed):
    s = linked_service(place)
    s.give_away()
    job = s.start()
    s.feed("a", 1)
    release(s, 1)
    (place / "releases/1" / closed).chmod(0o700)
    why = r'shop.lua:3: module "lib.weight" cannot be read: \S*lib/weight.lua: Permission denied'
    s.command("reload", "shop").exits(2).says(why).says_not("allow")
    job.kill()
    for options in ((), ("--allow", "require")):
        s.begin(*options).wait().exits(2).says(why)
