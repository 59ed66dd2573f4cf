"""Files that come with a script (mill.beside): the examples work from any folder, and an input is
read once, wherever the script is and however it is named."""
import os
import shutil

import pytest

import jobs
from harness import RELEASE, REPOSITORY, check, check_equal, wait_until

SCRIPTS = REPOSITORY / "scripts"
NEED_PEERS = {"kafka_wordcount", "network_wordcount", "sensors", "top_words"}
NOBODY = 65534

JOB = """local mill = require "tidemill"
local job = mill.job("job", { batch = "50ms" })
local names = mill.table(mill.beside("names.csv"), { key = "id" })
job:text_file_stream(%s):map(function(id) return %r .. names[id].name end):to_stdout()
return job
"""


def release(place, folder, mark="", source='mill.beside("in/")', ids="1\n"):
    place.write(f"{folder}/names.csv", "id,name\n1,ann\n2,bob\n3,eve\n")
    place.write(f"{folder}/in/a", ids)
    return place.write(f"{folder}/job.lua", JOB % (source, mark))


def once(place, *arguments, **options):
    end = place.run("run", "--once", "--data", place / "data", *arguments, **options).exits(0)
    return end.out.decode().replace('"', "").split()


def point(link, target):
    link.with_name("next").symlink_to(target)
    link.with_name("next").rename(link)


def install(place):
    """The examples, where root alone can write. @return options to run as another user"""
    shutil.copytree(SCRIPTS, place / "examples")
    (place / "home").mkdir()
    options = {"cwd": place / "home", "env": {"TMPDIR": str(place / "home")}}
    if os.geteuid() != 0:
        return options
    place.folder.chmod(0o755)
    os.chown(place / "home", NOBODY, NOBODY)
    return {**options, "program": jobs.copy_program(place, RELEASE), "user": NOBODY,
            "group": NOBODY, "extra_groups": []}


def files_in(folder):
    return {path: path.stat().st_mtime_ns for path in [folder, *folder.rglob("*")]}


@pytest.mark.parametrize("pattern", ["ads.lua", "*.lua", "nexmark/*.lua"])
def test_examples_and_their_tests_work_from_any_folder(place, pattern):
    options = install(place)
    before, scripts = files_in(place / "examples"), sorted((place / "examples").glob(pattern))
    check(scripts, "there are no such examples")
    if "nexmark" not in pattern:
        place.run("test", *scripts, **options).exits(0)
    else:  # the queries read the working folder's input
        for name in "events", "side.csv":
            (place / "home" / name).symlink_to(place / "examples/nexmark" / name)
    for script in scripts:
        if script.stem not in NEED_PEERS:
            shutil.rmtree(place / "home/out", ignore_errors=True)
            end = place.run("run", "--once", script, **options).exits(0)
            check(end.out or any(path.is_file() for path in (place / "home/out").rglob("[!.]*"))
                  or script.stem == "web_dashboard", "{} gives nothing", script.name)
    if "user" in options:
        place.run("run", scripts[0], **{**options, "cwd": place / "examples"}).says("give --data")
    check_equal(files_in(place / "examples"), before, "the installed files")


def test_an_example_without_its_files_says_what_it_lacks(place):
    place.write("etc/ads.lua", (SCRIPTS / "ads.lua").read_text())
    table = r"\n   etc/data/ads/ads.csv  \(or give --set ads=PATH\)"
    place.run("run", "etc/ads.lua").exits(2).says(
        "etc/ads.lua lacks files that belong beside it; copy them", table,
        r"\n   etc/data/ads/events/  \(or give --set input=PATH\)")
    check(not (place / ".tidemill").exists(), "it has made a data directory")
    end = place.run("test", "etc/ads.lua").exits(1)
    check(b"--set ads=PATH" in end.out and b"input=" not in end.out, "tests say {}", end.out)
    end = place.run("run", "--once", "etc/ads.lua", "--set", f"ads={SCRIPTS}/data/ads/ads.csv",
                    "--set", f"input={SCRIPTS}/data/ads/events").exits(0)
    check(b"spring" in end.out, "it prints {}", end.out)


def test_an_input_is_read_once_however_the_script_is_named(place):
    script = release(place, "shop")
    (place / "etc").mkdir()
    (place / "etc/linked.lua").symlink_to("../shop/job.lua")
    check_equal(once(place, "shop/job.lua"), ["ann"], "rows")
    for arguments, folder in ((["job.lua"], "shop"), ([script], "etc"), (["linked.lua"], "etc"),
                              (["--stored", "job"], ".")):
        place.append("shop/in/a", "2\n")
        check_equal(once(place, *arguments, cwd=place / folder), ["bob"], f"rows of {arguments}")
    (place / "shop").rename(place / "moved")
    place.append("moved/in/a", "3\n")
    check_equal(once(place, "moved/job.lua"), ["eve"], "rows after a move")


@pytest.mark.gate("scripts_job.lua0")
@pytest.mark.parametrize("path", ["scripts/job.lua", "{}/scripts/job.lua"])
def test_a_job_goes_on_whose_script_had_the_path_written_out(place, path):
    """As the examples of 0.2.0 had. And back."""
    ids = ""
    for number, source, name in ((1, '"scripts/in/"', "ann"), (2, 'mill.beside("in/")', "bob"),
                                 (3, '"scripts/in/"', "eve")):
        ids += f"{number}\n"
        release(place, "scripts", source=source, ids=ids)
        check_equal(once(place, path.format(place.folder)), [name], f"rows with {source}")


def test_another_folder_is_another_input(place):
    release(place, "shop")
    once(place, "shop/job.lua")
    release(place, "shop", source='"shop/cabin"')
    place.write("shop/cabin/a", "1\n")
    check_equal(once(place, "shop/job.lua"), ["ann"], "rows")


def test_each_release_brings_its_files(place):
    release(place, "releases/1", "1:")
    release(place, "releases/2", "2:")
    place.write("releases/2/names.csv", "id,name\n1,Ann\n2,Bob\n3,Eve\n")
    point(place / "current", "releases/1")
    (place / "shop.lua").symlink_to("current/job.lua")
    job = place.start("run", "shop.lua")

    def gives(*rows):
        wait_until(lambda: len(job.out().split()) >= len(rows), f"{rows} come")
        check_equal(job.out().decode().replace('"', "").split(), list(rows), "rows")

    gives("1:ann")
    point(place / "current", "releases/2")
    place.run("reload", "job").exits(0)
    place.append("current/in/a", "2\n")
    gives("1:ann", "2:Bob")
    place.run("undo", "job").exits(0)
    place.append("current/in/a", "3\n")
    gives("1:ann", "2:Bob", "1:eve")
    (place / "current/names.csv").rename(place / "names.csv")
    place.run("reload", "job").exits(2).says("lacks files", "current/names.csv")


def test_the_past_is_compared_with_a_script_in_another_place(place):
    release(place, "shop", "old:")
    place.run("run", "--once", "shop/job.lua").exits(0)
    release(place, "next", "new:")
    end = place.run("diff", "job", "next/job.lua").exits(1)
    check(b"old:ann" in end.out and b"new:ann" in end.out, "it prints {}", end.out)
