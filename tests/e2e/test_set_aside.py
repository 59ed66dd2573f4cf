"""--fresh sets aside what may be the only copy."""
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

import pytest

import jobs
import oracle
from harness import DEBUG, Skip, check, check_equal, wait_until
from test_only_copy import feed, lines_in, write

ASIDE = ".tidemill/job/before-fresh"
SAID = "has set the job's data aside in " + ASIDE
COUNTED = """:map(function(line) return line == "bad" and error("no") or line end)
   :map_to_pair(function(line) return line, 1 end):running():count()
   :map(function(word, n) return word .. n end)"""
OUTPUTS = {"parts": (':to_files("%s", {format = "text"})', "part-*"),
           "partitions": (':map(function(w) return {w = w, p = 1} end)'
                          ':to_files("%s", {partition_by = "p"})', "p=1/part-*"),
           "folders": (':save_as_text_files("%s/b")', "b-*/part-*")}


def counting(place, kind="parts", folder="out"):
    write(place, COUNTED + OUTPUTS[kind][0] % folder)
    feed(place, "a\nbad\n").exits(0)
    feed(place, "a\n").exits(0)


def kept(place, name="out"):
    return lines_in(place / ASIDE / "results" / name, "part-*")


def bring_back(place, folder="out"):
    """As docs/reference/running.md says."""
    place.run("restore", ASIDE, "job").exits(0)
    (place / folder).rename(place / f"{folder}.new")
    shutil.move(place / ASIDE / "results/out", place / folder)


def check_goes_on(place, folder="out"):
    bring_back(place, folder)
    feed(place, "a\n").exits(0)
    check_equal(lines_in(place / folder, "part-*"), ["a1", "a2", "a3"], "results")
    check_equal(len(jobs.letters_of(place)), 1, "dead letters")


@pytest.mark.parametrize("kind", OUTPUTS)
def test_fresh_sets_results_and_state_aside_and_they_come_back(place, kind):
    counting(place, kind)
    pattern = OUTPUTS[kind][1]
    before = lines_in(place / "out", pattern)
    place.write("out/notes", "mine")
    feed(place, "b\n", "--fresh").exits(0).says(SAID, f"results in out to {ASIDE}/results/out") \
        .says_not("deletes|drops")
    check_equal(len(lines_in(place / "out", pattern)), 1, "new results")
    check_equal(jobs.letters_of(place), [], "new dead letters")
    check((place / "out/notes").exists(), "a file of somebody else is gone")
    check_equal(lines_in(place / ASIDE / "results/out", pattern), before, "what is set aside")
    check(any((place / ASIDE / "past").iterdir()), "the past is not set aside")
    bring_back(place)
    feed(place, "a\n").exits(0)
    after = lines_in(place / "out", pattern)
    check(after[:2] == before and "a3" in after[2], "the job goes on with {}", after)
    check_equal(len(jobs.letters_of(place)), 1, "dead letters")


def test_fresh_sets_aside_what_was_received_and_not_yet_read(place):
    write(place, OUTPUTS["parts"][0] % "out")
    running = place.start("run", "--once", "job.lua", stdin=subprocess.PIPE)
    running.process.stdin.write(b"a\n")
    running.process.stdin.flush()
    wait_until(lambda: oracle.received_lines(jobs.data_of(place)) == b"a\n", "it is received")
    running.kill()
    feed(place, "", "--fresh").exits(0).says(SAID)
    bring_back(place)
    feed(place, "").exits(0)
    check_equal(jobs.lines_out(place), [b"a"], "results")


def test_fresh_sets_aside_the_open_file_of_a_killed_job_that_listens(place):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    jobs.script(place, f'job:listen("tcp://127.0.0.1:{port}")'
                ':to_files("out", {format = "text", roll = "1h"}) lines:print()', 'batch = "20ms"')
    (place / "in").mkdir()
    running = place.start("run", "job.lua")
    jobs.wait_until_published(place)
    with socket.create_connection(("127.0.0.1", port)) as peer:
        peer.sendall(b"a\n")
    wait_until(lambda: lines_in(place / "out", ".tidemill-*/open-*"), "the row is written")
    running.kill()
    jobs.run_once(place, "job.lua", "--fresh").exits(0).says(SAID)
    bring_back(place)
    jobs.run_once(place).exits(0)
    check_equal(jobs.lines_out(place), [b"a"], "results")


@pytest.mark.gate
def test_only_the_last_copy_stays_and_discard_deletes(place):
    counting(place)
    feed(place, "", "--fresh").exits(0).says(SAID)
    feed(place, "b\n", "--fresh").exits(0).says(f"stays in {ASIDE}").says_not(SAID)
    check_equal(kept(place), ["a1", "a2"], "after a --fresh of a job without input")
    feed(place, "c\n", "--fresh").exits(0).says(SAID + ".*the earlier copy there is deleted")
    check_equal(kept(place), ["b1"], "after the next")
    feed(place, "", "--discard").exits(2).says("--discard needs --fresh")
    feed(place, "", "--fresh", "--discard").exits(0).says(f"has deleted {ASIDE}").says_not(SAID)
    check(not (place / ASIDE).exists() and not jobs.lines_out(place), "something is left")


def test_fresh_sets_nothing_aside_if_the_input_can_be_read_again(place):
    place.write("in/a", "a\n")
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0)
    jobs.run_once(place, "job.lua", "--fresh").exits(0).says_not("aside")
    check(not (place / ASIDE).exists(), "something is set aside")


def test_fresh_sets_aside_the_results_of_a_source_that_is_gone(place):
    write(place, OUTPUTS["parts"][0] % "out")
    feed(place, "a\n").exits(0)
    place.write("in/a", "b\n")
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0)
    jobs.run_once(place, "job.lua", "--fresh").exits(0).says(SAID)
    check_equal(kept(place), ["a", "b"], "what is set aside")


@pytest.mark.gate("is_gone")
@pytest.mark.parametrize("how", ("is gone", "cannot be opened"))
def test_fresh_sets_aside_what_is_left_of_a_store_that(place, how):
    counting(place)
    if how == "is gone":
        shutil.rmtree(jobs.data_of(place) / "store")
    else:
        place.write(".tidemill/job/store/CURRENT", "rubbish")
    feed(place, "", "--fresh", "--adopt", "out").exits(0).says(how, SAID)
    check_equal(len(oracle.dead_letters(place / ASIDE)), 1, "dead letters")
    check_equal(lines_in(place / "out", "part-*"), ["a1", "a2"], "results")


def test_folders_of_one_name_are_set_aside_apart(place):
    place.write("job.lua", """local job = require("tidemill").job("job")
        local lines = job:stdin()
        lines:to_files("a/out", {format = "text"})
        lines:map(string.upper):to_files("b/out", {format = "text"})
        return job""")
    feed(place, "x\n").exits(0)
    feed(place, "", "--fresh").exits(0).says("b/out to .*/results/out-2")
    check_equal((kept(place), kept(place, "out-2")), (["x"], ["X"]), "what is set aside")


@pytest.mark.gate
def test_results_on_another_file_system_are_copied_if_they_fit(place):
    here = place.folder.stat().st_dev
    if not os.access("/dev/shm", os.W_OK) or os.stat("/dev/shm").st_dev == here:
        raise Skip("there is no second file system")
    with tempfile.TemporaryDirectory(dir="/dev/shm") as other:
        out = pathlib.Path(other) / "out"
        counting(place, folder=out)
        before = oracle.snapshot(out)
        place.run("run", "--once", "--fresh", "job.lua", program=DEBUG,
                  env={"TIDEMILL_TEST_FREE_BYTES": "1"}).exits(3).says("do not fit.*--discard")
        check(oracle.snapshot(out) == before, "a refusal has changed the results")
        feed(place, "", "--fresh").exits(0).says(SAID)
        check_equal(lines_in(out, "part-*"), [], "results")
        check_goes_on(place, out)


@pytest.mark.parametrize("failpoint", (
    "fresh_after_marker:kill@1", "fresh_after_store:kill@1", "fresh_after_store:kill@4",
    "fresh_after_outputs:kill@1", "fresh_after_outputs:kill@2",
    "fresh_after_outputs:kill@3", "store_after_create:kill@1",
    "fresh_before_unmark:kill@1"))
def test_a_kill_in_fresh_loses_nothing(place, failpoint):
    """An earlier copy is there, and the next start has --fresh again, as that of a service has."""
    write(place, OUTPUTS["parts"][0] % "out")
    feed(place, "earlier\n").exits(0)
    feed(place, "", "--fresh").exits(0)
    counting(place)
    place.run("run", "--once", "--fresh", "job.lua", program=DEBUG, may_die=True,
              env={"TIDEMILL_FAILPOINT": failpoint}).exits(-9)
    feed(place, "", "--fresh").exits(0).says(ASIDE)
    check_equal(jobs.lines_out(place), [], "results")
    check_goes_on(place)


def test_discard_ends_a_fresh_that_was_interrupted(place):
    counting(place)
    place.run("run", "--once", "--fresh", "job.lua", program=DEBUG,
              env={"TIDEMILL_FAILPOINT": "fresh_after_store:eio@3"}).exits(1).says("--discard")
    feed(place, "", "--fresh", "--discard").exits(0)
    check_equal(list(place.folder.rglob("part-*")), [], "what is left")


def test_backups_checks_and_restores_leave_the_copy_alone(place):
    counting(place)
    feed(place, "b\n", "--fresh").exits(0)
    before = oracle.snapshot(place / ASIDE)
    place.run("check", "job").exits(0)
    place.run("backup", "job", "saved").exits(0)
    place.run("backup", "job", "--into", "all", "--verify").exits(0)
    check(not list(place.folder.glob("[sa]*/**/before-fresh")), "a backup has the copy")
    place.run("restore", "saved", "job").exits(0)
    check(before and oracle.snapshot(place / ASIDE) == before, "the copy has changed")
