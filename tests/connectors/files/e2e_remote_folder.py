"""to_files with `remote`: a folder that can be away."""
import shutil

import pytest

import jobs
from harness import DEBUG, check, check_equal, wait_until

BODY = """\
lines:to_files("far", {format = "text", remote = true})
lines:to_files("out", {format = "text"})"""


def add(place, number):
    place.write(f"in/{number:03}", f"{number}\n")


def lines(first, end):
    return [b"%d" % n for n in range(first, end)]


def begin(place, body=BODY):
    jobs.script(place, body, 'batch = "20ms"')
    add(place, 0)
    jobs.run_once(place).exits(0)


def test_rows_wait_for_a_folder_that_is_away(place):
    """Through a kill, and while an empty mount point stands in its place."""
    begin(place)
    running = place.start("run", "job.lua")
    (place / "far").rename(place / "away")
    (place / "far").mkdir()
    for number in range(1, 21):
        add(place, number)
        wait_until(lambda: len(jobs.lines_out(place)) > number, "the other output goes on")
        if number == 10:
            running.wait_for_text("not mounted.*--publish-again far")
            running.kill()
            running = place.start("run", "job.lua")
    check_equal(list((place / "far").iterdir()), [], "the mount point")
    (place / "away").rename(place / "far")
    wait_until(lambda: len(jobs.lines_out(place, "far")) > 20, "the rows that waited are there")
    check_equal(jobs.lines_out(place, "far"), lines(0, 21), "lines")


@pytest.mark.parametrize("failpoint", [
    "file_output_write", "file_output_after_sync", "file_output_before_rename",
    "file_output_after_rename"])
def test_a_part_that_was_taken_from_a_remote_folder_does_not_come_again(place, failpoint):
    begin(place, BODY.rpartition("\n")[0])
    add(place, 1)
    killed = place.run("run", "--once", "job.lua", program=DEBUG, may_die=True,
                       env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"})
    check(killed.code < 0, "it was not killed")
    taken = jobs.lines_out(place, "far")
    for part in (place / "far").glob("part-*"):
        part.unlink()
    add(place, 2)
    jobs.run_once(place).exits(0)
    check_equal(taken + jobs.lines_out(place, "far"), lines(0, 3), "lines")
    check_equal([p.name for p in (place / "far/.tidemill-mark").iterdir()], ["MARK"], "hidden")


def test_a_remote_folder_that_was_emptied_is_taken_up_on_request(place):
    begin(place)
    shutil.rmtree(place / "far")
    add(place, 1)
    jobs.run_once(place, "job.lua", "--publish-again", "far").exits(0)
    check_equal(jobs.lines_out(place, "far"), lines(1, 2), "lines")


def test_a_remote_folder_refuses_a_copy_of_the_data_directory(place):
    begin(place, BODY.rpartition("\n")[0])
    shutil.copytree(jobs.data_of(place), place / "copy")
    add(place, 1)
    jobs.run_once(place).exits(0)
    jobs.run_once(place, "job.lua", "--data", "copy").exits(3).says("--publish-again far")
    check_equal(jobs.lines_out(place, "far"), lines(0, 2), "lines")
    jobs.run_once(place, "job.lua", "--data", "copy", "--publish-again", "far").exits(0)
    check_equal(jobs.lines_out(place, "far"), [b"0", b"1", b"1"], "no part is replaced")


def test_a_folder_becomes_remote_and_local_again(place):
    local = BODY.replace("remote = true", "remote = false")
    begin(place, local)
    for number, body in enumerate((BODY, local, BODY), 1):
        jobs.script(place, body)
        add(place, number)
        jobs.run_once(place).exits(0)
    check_equal(jobs.lines_out(place, "far"), lines(0, 4), "lines")


@pytest.mark.gate
def test_two_outputs_do_not_share_a_remote_folder(place):
    """They have the same marks, so each would take the batch of the other for its own."""
    (place / "far").mkdir()
    (place / "too").symlink_to("far")
    jobs.script(place, BODY.replace('"out", {', '"too", {remote = true, '))
    add(place, 0)
    jobs.run_once(place).exits(3).says("(far and too|too and far) are one folder")


def test_the_path_of_a_remote_folder_changes(place):
    begin(place)
    jobs.script(place, BODY.replace('"far"', '"./far/"'))
    add(place, 1)
    jobs.run_once(place).exits(0)
    (place / "far").rename(place / "moved")
    jobs.script(place, BODY.replace('"far"', '"moved"'))
    add(place, 2)
    jobs.run_once(place).exits(3).says("only the path has changed.*--publish-again moved")
    jobs.run_once(place, "job.lua", "--publish-again", "moved").exits(0).says_not("no effect")
    check_equal(jobs.lines_out(place, "moved"), lines(0, 3), "lines")
