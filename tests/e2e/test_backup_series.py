"""Backups on a schedule: `backup --into --keep`, `--verify` and `restore`, also by root."""
import fcntl
import json
import os
import pwd
import random
import re
import shutil
import signal
import subprocess

import pytest

import jobs
import test_backup
from harness import DEBUG, Skip, check, check_equal, wait_until
from repairing import Ledger
from test_space import fill, small_disk

JOB = """local mill = require "tidemill"
local job = mill.job("job", {batch = "20ms"})
local lines = job:text_file_stream("in"):map(function(s) return assert(tonumber(s)) end)
lines:to_files("out", {format = "text", roll = "1h"})
lines:map_to_pair(function(n) return n, 1 end)
   :update_state_by_key(function(vs, s) return (s or 0) + #vs end, {emit = "changed"})
   :to_files("counts")
return job
"""
IN_FILES = {"TIDEMILL_TEST_CHANGES_FILE_BYTES": "64"}  # the store has files that never change
INTO = ("backup", "job", "--into", "bk")


def work(place, portion, **how):
    place.write("job.lua", JOB)
    place.write(f"in/{portion}", "".join(f"{portion * 100 + n}\n" for n in range(100)) + "bad\n")
    return place.run("run", "--once", "job.lua", **how)


def check_lines(place, portions):
    check_equal(sorted(map(int, jobs.lines_out(place))), list(range(100 * portions)), "lines")


def names(folder):
    return sorted(path.name for path in folder.iterdir())


def tree(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def back_up(place, *more, **how):
    return place / re.search(r"(\S+) is a", place.run(*INTO, *more, **how).exits(0).err)[1]


def test_keep_removes_only_old_backups_of_the_same_job(place):
    work(place, 0).exits(0)
    place.run("run", "--once", "--data", "other/job", "--option", "workers=1",
              place.write("o.lua", 'local j = require("tidemill").job("job") '
                          'j:text_file_stream("in"):count():to_stdout() return j')).exits(0)
    place.run("backup", "--data", "other/job", "--into", "bk").exits(0)
    place.write("bk/job-20200101T000000Z/mine", "not a backup")
    place.write("bk/notes", "text")
    others = names(place / "bk")
    made = [back_up(place, "--keep", 2).name for _ in range(3)]
    check_equal(place.run(*INTO, "--keep", 2, "--verify", "-q").exits(0).err, "", "what cron gets")
    ours = sorted(set(names(place / "bk")) - set(others))
    check_equal((len(ours), ours[0], made), (2, made[-1], sorted(made)), "backups")
    check(set(others) < set(names(place / "bk")), "something else is removed")
    check_equal((place / "bk" / ours[0]).stat().st_mode & 0o777, 0o700, "the mode")
    check(not (jobs.data_of(place) / "backup").exists(), "links are left")


@pytest.mark.gate
def test_wrong_words_are_refused(place):
    work(place, 0).exits(0)
    for words, text in ((("backup", "job", "x", "--keep", 1), "needs --into"),
                        ((*INTO, "--keep", 0), "at least 1"), ((*INTO, "x"), "not both"),
                        (("backup", "job", "--into", "job.lua"), "not a folder"),
                        (("backup", "job", "--into", ".tidemill/job/backup/x"), "another folder"),
                        (("backup", "--verify", "in"), "there is no backup in in"),
                        (("backup", "none", "--into", "bk"), "no job data"),
                        (("restore", "in", "job"), "no backup of job"),
                        (("restore", ".tidemill/job", "job"), "itself"),
                        (("check", "none"), "no job data")):
        place.run(*words).exits(2).says(text)
    check(not (place / "bk").exists(), "a folder was made")


def test_a_clock_that_was_set_back_does_not_remove_the_newest(place):
    work(place, 0).exits(0)
    back_up(place).rename(place / "bk/job-20991231T235959Z")
    work(place, 1).exits(0)
    place.run(*INTO, "--keep", 1).exits(0).says("the clock is behind")
    check_equal(names(place / "bk"), ["job-21000101T000000Z"], "backups")
    place.run("backup", "--verify", "bk").exits(0).says("up to batch 2")


@pytest.mark.gate
def test_backups_share_files_with_each_other_but_not_with_the_job_nor_damaged_ones(place):
    work(place, 0, program=DEBUG, env=IN_FILES).exits(0)
    first, second = back_up(place), back_up(place)
    name = next(first.glob("store/changes-*")).relative_to(first)
    check((first / name).samefile(second / name), "it is copied again")
    live = {path.stat().st_ino for path in tree(jobs.data_of(place))}
    check(not live & {path.stat().st_ino for path in tree(place / "bk")}, "the job's are shared")
    (second / name).write_bytes(b"x" * (second / name).stat().st_size)
    place.run("backup", "--verify", back_up(place)).exits(0)
    place.run("backup", "--verify", "bk").exits(3).says("2 of 3 backups failed")
    place.write(".tidemill/job/given_up/large", bytes(2**20))
    place.run("backup", "job", "linked").exits(0).says("with the job by hard links")


def test_verify_names_each_file_that_is_missing_cut_or_changed(place):
    work(place, 0, program=DEBUG, env=IN_FILES).exits(0)
    backup = back_up(place)
    before, data, chance = tree(backup), tree(jobs.data_of(place)), random.Random(1)
    check(len(before) > 7, "files: {}", list(before))
    for path, good in before.items():
        at = chance.randrange(max(len(good), 1))
        for bad in (None, good[:at] if good else b"x", good[:at] + b"\xa5\x5a" + good[at + 2:]):
            path.unlink(missing_ok=True)
            if bad is not None:
                path.write_bytes(bad)
            place.run("backup", "--verify", backup).exits(3).says(re.escape(f"{path}: "))
        place.run("restore", backup, "job").exits(3).says("nothing is restored")
        path.write_bytes(good)
    place.run("backup", "--verify", backup).exits(0)
    check_equal(json.loads(place.run("check", "--json", backup).exits(0).out)["kind"], "backup", "")
    check(tree(backup) == before and tree(jobs.data_of(place)) == data, "something has changed")


@pytest.mark.quick
def test_a_damaged_job_does_not_push_out_its_good_backups(place):
    work(place, 0, program=DEBUG, env=IN_FILES).exits(0)
    good = back_up(place)
    next(jobs.data_of(place).glob("dead_letters/part-*")).write_text("{\n")
    place.run(*INTO, "--keep", 1, "--verify").exits(3).says("dead_letters/part-", "no new backup")
    check_equal(names(place / "bk"), [good.name], "backups")


def test_another_disk_may_be_full_or_read_only(place):
    work(place, 0).exits(0)
    with small_disk(place / "bk", 1) as disk:
        good = back_up(place, "--verify")
        fill(disk, keep=8192)
        place.run(*INTO, "--keep", 1).exits(1).says("No space left", "no new backup")
        check_equal(names(disk), ["filler", good.name], "what is there")
        subprocess.run(["mount", "-o", "remount,ro", disk], check=True)
        place.run("backup", "--verify", "bk").exits(0)
        place.run("restore", "bk", "job").exits(0)
    work(place, 1).exits(0)
    check_lines(place, 2)


def test_a_second_backup_waits_for_the_first_and_ctrl_c_leaves_nothing(place):
    work(place, 0).exits(0)
    with open(place.write(".tidemill/job/backup/LOCK", "")) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        stopped, second = place.start(*INTO), place.start(*INTO)
        stopped.wait_for_text("waiting for up to")
        second.wait_for_text("waiting for up to")
        stopped.signal(signal.SIGINT).wait(may_die=True).exits(-signal.SIGINT)
    second.wait().exits(0)
    made = names(place / "bk")
    os.truncate(place.write(".tidemill/job/given_up/large", ""), 2**32)  # at 200 ms a MiB
    slow = place.start(*INTO, "--keep", 1, program=DEBUG,
                       env={"TIDEMILL_FAILPOINT": "backup_write:delay@1+"})
    wait_until(lambda: list(place.folder.glob("bk/.*/EPOCHS")), "it copies")
    slow.signal(signal.SIGINT).wait(may_die=True).exits(-signal.SIGINT)
    check_equal((len(made), names(place / "bk")), (1, made), "backups")


def test_several_at_once_all_succeed(place):
    work(place, 0).exits(0)
    running = test_backup.start(place)
    runs = [place.start(*words) for words in ((*INTO, "--keep", 2), ("check", "job")) * 4]
    for run in runs:
        run.wait().exits(0)
    running.kill()
    check_equal(len(names(place / "bk")), 2, "backups")
    place.run("backup", "--verify", "bk").exits(0)


# --- restore --------------------------------------------------------------------------------------

@pytest.mark.gate
def test_an_edit_before_the_first_start_gets_a_warning(place):
    work(place, 0).exits(0)
    place.run("state", "job", "--export", "states").exits(0)
    place.run("restore", back_up(place), "job").exits(0)
    place.run("state", "job", "--import", "states").exits(0).says("start the job before you edit")
    work(place, 1).exits(0)
    place.run("state", "job", "--import", "states").exits(0).says_not("backup")


def test_a_restore_takes_back_newer_results_and_keeps_what_it_replaces(place):
    work(place, 0).exits(0)
    backup = back_up(place)
    before = tree(backup)
    running = test_backup.start(place)
    place.run("restore", "bk", "job").exits(3).says("a job runs on")
    running.kill()
    work(place, 1).exits(0)
    place.run("restore", "bk", "job").exits(0).says("with --publish-again")
    place.run("run", "--once", "job.lua").exits(3).says("--publish-again")
    newest = next(jobs.data_of(place).glob("replaced-*"))
    place.run("restore", backup, "job", "--publish-again").exits(0).says("the previous data is in")
    work(place, 2).exits(0)
    check_lines(place, 3)
    check(tree(backup) == before, "the backup has changed")
    check(b"sound, up to batch 2" in place.run("check", newest).exits(0).out, "what was set aside")
    shutil.rmtree(place / "out")
    place.run("run", "--once", "job.lua").exits(3).says("not mounted")  # it counted once


def test_a_restore_leaves_backups_in_a_folder_of_the_name_that_it_uses_itself(place):
    work(place, 0).exits(0)
    folder = jobs.data_of(place) / "restore"
    place.run("backup", "job", "--into", folder).exits(0)
    before = tree(folder)
    place.run("restore", folder, "job").exits(0)
    work(place, 1).exits(0)
    check(tree(folder) == before, "the backup has changed")
    check_lines(place, 2)


def test_a_restored_job_gives_each_result_once(place):
    _, count = test_backup.back_up_at_work(place)
    place.run("check", "job").exits(0)
    shutil.rmtree(place / ".tidemill")
    place.run("restore", "copy", "job", "--publish-again").exits(0)
    place.run("backup", "job", "second").exits(0)  # has the rows that waited, too
    place.run("restore", "second", "job", "--publish-again").exits(0)
    place.run("run", "--once", "job.lua").exits(0)
    test_backup.check_results(test_backup.parts(place), count)


@pytest.mark.slow
@pytest.mark.parametrize("how", ["stopped", "running"])
def test_a_repaired_job_is_sound_and_can_be_restored(place, how):
    job = Ledger(place).start() if how == "running" else Ledger(place)
    job.repair(job.spoil()).exits(0)
    place.run("check", "job").exits(0)
    job.step()
    place.run("check", "job").exits(0)
    back_up(place, "--verify")
    if job.running:
        job.check()
        job.stop()
    place.run("restore", "bk", "job", "--publish-again").exits(0)
    job.step()
    job.check()


def test_a_backup_from_another_folder_has_the_rows_that_wait(place):
    place.write("work/job.lua", JOB)
    place.write("work/in/0", "".join(f"{n}\n" for n in range(100)))
    run = ("run", "--data", place / "data", "job.lua")
    running = place.start(*run, cwd=place / "work")
    wait_until(lambda: jobs.lines_out(place, "work/counts"), "a batch is committed")
    running.kill()
    place.run("backup", "--data", "data", "--into", "bk", "--verify").exits(0).says_not("warning")
    shutil.rmtree(place / "work/out")
    place.run("restore", "bk", "--data", "data", "--publish-again").exits(0)
    place.run(*run, "--once", cwd=place / "work").exits(0)
    check_equal(len(jobs.lines_out(place, "work/out")), 100, "lines")


@pytest.mark.gate
def test_looking_at_a_backup_does_not_change_it(place):
    work(place, 0).exits(0)
    backup = back_up(place)
    before = tree(backup)
    check(b"1" in place.run("state", "--data", backup).exits(0).out, "no state")
    place.run("history", "--data", backup).exits(0)
    check(tree(backup) == before, "it has changed")
    place.run("run", "--once", "--data", backup, "job.lua").exits(0)
    place.run(*INTO, "--keep", 1).exits(0).says("leaves 1 backup")
    check(backup.exists(), "a job's data directory is removed")


# --- root -----------------------------------------------------------------------------------------

@pytest.mark.gate
def test_root_backs_up_and_restores_without_taking_files_from_the_job(place):
    if os.geteuid() != 0:
        raise Skip("it needs root")
    user = pwd.getpwnam("nobody")
    os.chmod(place.folder, 0o755)
    as_user = {"program": jobs.copy_program(place, DEBUG), "user": user.pw_uid, "group": user.pw_gid,
               "extra_groups": []}
    as_root = {"umask": 0o077}
    for name in ("out", "counts", ".tidemill"):
        (place / name).mkdir()
        os.chown(place / name, user.pw_uid, user.pw_gid)
    (place / "private").mkdir(mode=0o700)

    def owners(folder):
        return {path.lstat().st_uid for path in (folder, *folder.rglob("*"))}

    work(place, 0, env=IN_FILES, **as_user).exits(0)
    place.run("backup", "job", "--into", "private/bk", "--verify", **as_root).exits(0)
    place.run("backup", "job", "private/one", **as_root).exits(0)
    place.run("check", "job", **as_root).exits(0)
    check_equal((owners(jobs.data_of(place)), owners(place / "private")), ({user.pw_uid}, {0}), "")
    work(place, 1, **as_user).exits(0)
    place.run("restore", "private/one", "job", "--publish-again", **as_root).exits(0)
    check_equal(owners(jobs.data_of(place)), {user.pw_uid}, "owners")
    subprocess.run(["chown", "-R", "nobody", place / "private/bk"], check=True)  # as rsync -a may
    shutil.rmtree(place / ".tidemill")
    place.run("restore", "private/bk", "job", "--publish-again", **as_root).exits(0)
    check_equal(owners(jobs.data_of(place)), {user.pw_uid}, "owners on a new machine")
    work(place, 2, **as_user).exits(0)
    check_lines(place, 3)
    (place / "bk").mkdir()
    os.chown(place / "bk", user.pw_uid, user.pw_gid)
    place.run(*INTO, **as_user).exits(0)
    subprocess.run(["chown", "-R", "root", *(place / "bk").glob("job-*")], check=True)
    place.run(*INTO, "--keep", 1, **as_user).exits(0).says(
        "1 backup alone that the user nobody may not read", "chown -R nobody").says_not("--fresh")
    os.chown(jobs.data_of(place) / "EPOCHS", 0, 0)
    said = place.run("check", "job").exits(3).out
    check(b"EPOCHS: the user nobody cannot " in said, "{}", said)


def test_a_backup_that_a_user_can_change_is_not_restored_as_root_s_job(place):
    if os.geteuid() != 0:
        raise Skip("it needs root")
    os.chmod(place.folder, 0o755)
    work(place, 0).exits(0)
    place.run("backup", "job", "saved").exits(0)
    subprocess.run(["chown", "-R", "nobody", place / "saved"], check=True)
    place.run("restore", "saved", "--data", "restored").exits(0)
    check_equal((place / "restored").owner(), "nobody", "the owner")
