"""A full disk: the engine stops accepting, says so, and goes on when there is space. The disk is a
small tmpfs where this user may mount one; a process that may not still runs the failpoints of
tests/crash."""
import contextlib
import os
import signal
import subprocess
import threading
import time

import pytest

import jobs
import oracle
from harness import DEBUG, RELEASE, REPOSITORY, Skip, check, wait_until
from services import Service

MIB = 2**20


@contextlib.contextmanager
def small_disk(folder, mebibytes):
    folder.mkdir()
    mount = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m", "none", folder],
                           capture_output=True, check=False)
    if mount.returncode != 0:
        raise Skip("this user cannot mount a small disk")
    try:
        yield folder
    finally:
        subprocess.run(["umount", "-l", folder], check=True)


def fill(folder, keep=0):
    """Leave `keep` bytes."""
    with open(folder / "filler", "ab", buffering=0) as file:
        space = os.statvfs(folder)
        left = space.f_bavail * space.f_frsize - keep
        with contextlib.suppress(OSError):
            while left > 0:
                left -= file.write(b"x" * min(left, 4 * MIB))


def enlarge(folder):
    """Only what is used of the disk takes memory."""
    subprocess.run(["mount", "-o", "remount,size=4g", folder], check=True)


def make_input(place, lines):
    place.write("in/a", b"".join(b"%060d\n" % n for n in range(lines)))


def quota(place):
    """Environment of a program for which the small disk is a quota: mounting a disk with a real one
    takes more than some kernels have."""
    library = place / "quota.so"
    source = REPOSITORY / "tests/e2e/quota.c"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
    return {"LD_PRELOAD": str(library)}


def free_space_and_wait(running, folder, reason="No space left on device"):
    """It waits, says so, and goes on by itself when there is space."""
    running.wait_for_text(f"{reason}.*waiting for space")
    time.sleep(1.5)
    check(running.is_running(), "it did not wait: {}", running.err())
    (folder / "filler").unlink()
    return running.wait().exits(0)


def check_lines(place, came):
    check(sorted(came) == oracle.lines_in(place / "in"), "lines differ")


def test_a_full_output_disk_is_waited_for(place):
    make_input(place, 100_000)
    with small_disk(place / "disk", 32) as disk:
        fill(disk, keep=2 * MIB)
        jobs.script(place, "lines:to_files('disk/out', {format = 'text'})")
        running = place.start("run", "--once", "--option", "batch_bytes=1MiB", "job.lua")
        free_space_and_wait(running, disk)
        check_lines(place, jobs.lines_out(place, "disk/out"))
        oracle.check_nothing_temporary(jobs.data_of(place), disk / "out")


NEEDS_SPACE = {
    "state": "lines:map_to_pair(function(s) return s, 1 end)"
             ":update_state_by_key(function(v, s) return (s or 0) + #v end, {emit = 'changed'})"
             ":keys():to_files('out', {format = 'text'})",
    "spill": "lines:map_to_pair(function(s) return s, s:rep(2) end)"
             ":reduce_by_key(function(a) return a end):keys():to_files('out', {format = 'text'})",
    "outbox": "lines:to_stdout({format = 'text'})",
    "dead letters": "lines:map(function() error(('x'):rep(300)) end):print()",
}


@pytest.mark.parametrize("what", NEEDS_SPACE)
def test_a_full_data_disk_is_waited_for(place, what):
    make_input(place, 20_000 if what == "dead letters" else 100_000)  # twice what fits, or more
    with small_disk(place / "disk", 128) as disk:
        fill(disk, keep=3 * MIB)
        jobs.script(place, NEEDS_SPACE[what],
                    options="shuffle_memory = '1MiB', max_error_ratio = 1, workers = 1")
        running = place.start("run", "--once", "--data", "disk/data", "job.lua")
        end = free_space_and_wait(running, disk)
        if what == "outbox":
            came = end.out.splitlines()
        elif what == "dead letters":
            came = [letter["record"] for letter in oracle.dead_letters(disk / "data")]
        else:
            came = jobs.lines_out(place)
        check_lines(place, came)
        oracle.check_nothing_temporary(disk / "data")


def test_a_quota_is_waited_for_like_a_full_disk(place):
    make_input(place, 100_000)
    with small_disk(place / "disk", 128) as disk:
        fill(disk, keep=3 * MIB)
        jobs.script(place, NEEDS_SPACE["state"], options="batch_bytes = '1MiB'")
        running = place.start("run", "--once", "--data", "disk/data", "job.lua", env=quota(place))
        free_space_and_wait(running, disk, "store.*Disk quota exceeded")
        check_lines(place, jobs.lines_out(place))


def test_a_data_disk_that_fills_up_between_commits_is_waited_for(place):
    """The disk is too small for the room that the store would like to set aside for its log."""
    make_input(place, 20_000)
    with small_disk(place / "disk", 8) as disk:
        jobs.copy_lines(place)
        running = place.start("run", "--once", "--data", "disk/data", "--option",
                              "batch_bytes=64KiB", "job.lua", program=DEBUG,
                              env={"TIDEMILL_FAILPOINT": "commit_before_write:stop@2"})
        running.wait_until_frozen()
        fill(disk)
        running.signal(signal.SIGCONT)
        free_space_and_wait(running, disk)
        check_lines(place, jobs.lines_out(place))
        jobs.run_once(place, "job.lua", "--data", "disk/data").exits(0).says("nothing new")


def test_too_few_threads_are_said_and_lose_nothing(place):
    s = Service(place, is_strangers=True)
    user = 2**20 + os.getpid()  # the limit counts all threads of a user
    try:
        for folder in (s.data, s.folder):
            os.chown(folder, user, user)
    except OSError:
        raise Skip("root has no such user here") from None
    s.as_user = {"user": user, "group": user, "extra_groups": []}
    s.put("a")
    place.run("--nproc=100", s.program, "run", "--data", s.data, "--option", "workers=200", s.script,
              program="prlimit", cwd=s.folder, **s.as_user
              ).exits(1).says("cannot start a thread: .*TasksMax=, ulimit -u")
    s.start()
    s.feed("a", 2)


@pytest.mark.gate("-n_24")
@pytest.mark.parametrize("limit", ["-n 16", "-n 24", "-n 40"])
def test_too_few_open_files_are_said_and_lose_nothing(place, limit):
    make_input(place, 1000)
    jobs.copy_lines(place)
    end = place.run("-c", f'ulimit {limit}; exec "$0" "$@"', RELEASE, "run", "--once", "job.lua",
                    program="/bin/sh")
    end.exits(0, 1, 3)
    if end.code != 0:
        end.says("[Tt]oo many open files")
        jobs.run_once(place).exits(0)
    check_lines(place, jobs.lines_out(place))


def test_a_limit_of_file_sizes_is_like_a_kill_or_said(place):
    make_input(place, 10_000)
    jobs.copy_lines(place)
    end = place.run("-c", 'ulimit -f 300; exec "$0" "$@"', RELEASE, "run", "--once", "job.lua",
                    program="/bin/sh", may_die=True)
    if end.code != -signal.SIGXFSZ:
        end.exits(1, 3).says("[Ff]ile too large")
    jobs.run_once(place).exits(0)
    check_lines(place, jobs.lines_out(place))


def test_a_run_that_waits_for_space_can_be_stopped_and_started_again(place):
    make_input(place, 100_000)
    with small_disk(place / "disk", 32) as disk:
        fill(disk, keep=2 * MIB)
        jobs.script(place, "lines:to_files('disk/out', {format = 'text'})")
        running = place.start("run", "--once", "--option", "batch_bytes=1MiB", "job.lua")
        running.wait_for_text("waiting for space")
        running.signal(signal.SIGTERM).wait().exits(1).says("are left")
        (disk / "filler").unlink()
        jobs.run_once(place).exits(0)
        check_lines(place, jobs.lines_out(place, "disk/out"))


# So many KiB are left: each lets the start come further before the disk is full.
@pytest.mark.parametrize("kibibytes", [0, 4, 8, 16, 24, 48, 80, 128])
def test_a_start_on_a_full_disk_waits(place, kibibytes):
    make_input(place, 1000)
    with small_disk(place / "disk", 8) as disk:
        fill(disk, keep=kibibytes * 1024)
        jobs.script(place, "lines:to_stdout({format = 'text'})")
        running = place.start("run", "--once", "--data", "disk/data", "job.lua")
        end = free_space_and_wait(running, disk)
        check_lines(place, end.out.splitlines())


def test_fresh_on_a_full_disk_removes_what_the_store_has_written(place):
    """A store that cannot be opened for want of space still knows where its results are."""
    make_input(place, 1000)
    with small_disk(place / "disk", 8) as disk:
        jobs.copy_lines(place)
        jobs.run_once(place, "job.lua", "--data", "disk/data", "--option", "keep=false").exits(0)
        fill(disk)
        running = place.start("run", "--once", "--fresh", "--data", "disk/data", "job.lua")
        free_space_and_wait(running, disk)
        check_lines(place, jobs.lines_out(place))


@contextlib.contextmanager
def kept_full(folder):
    """Another program takes every page that gets free."""
    is_done = threading.Event()

    def take():
        with open(folder / "filler", "ab", buffering=0) as file:
            while not is_done.wait(0.001):
                with contextlib.suppress(OSError):
                    while file.write(b"x" * 4096) == 4096:
                        pass
    fill(folder)
    other = threading.Thread(target=take)
    other.start()
    try:
        yield
    finally:
        is_done.set()
        other.join()


def test_a_disk_that_another_program_keeps_full_is_waited_for(place):
    make_input(place, 1000)
    with small_disk(place / "disk", 8) as disk:
        jobs.script(place, NEEDS_SPACE["state"], options="batch = '100ms'")
        running = place.start("run", "--data", "disk/data", "job.lua")
        wait_until(lambda: jobs.lines_out(place), "the first epoch is published")
        with kept_full(disk):
            place.write("in/b", b"".join(b"%060d\n" % n for n in range(1000, 11_000)))
            running.wait_for_text("waiting for space")
            time.sleep(3)  # it tries again each second
            check(running.is_running(), "it did not wait: {}", running.err())
        (disk / "filler").unlink()
        wait_until(lambda: len(jobs.lines_out(place)) == 11_000, "all is published")
        running.signal(signal.SIGTERM).wait().exits(0)
        check_lines(place, jobs.lines_out(place))


def test_a_new_script_waits_for_space_too(place):
    make_input(place, 1000)
    with small_disk(place / "disk", 8) as disk:
        jobs.script(place, NEEDS_SPACE["state"])
        jobs.run_once(place, "job.lua", "--data", "disk/data").exits(0)
        place.write("in/b", b"".join(b"%060d\n" % n for n in range(1000, 21_000)))
        jobs.script(place, "-- changed\n" + NEEDS_SPACE["state"])
        fill(disk, keep=300 * 1024)
        running = place.start("run", "--once", "--data", "disk/data", "job.lua")
        free_space_and_wait(running, disk)
        check_lines(place, jobs.lines_out(place))


@pytest.mark.parametrize("which", ["data", "out"])
def test_a_disk_that_is_full_at_the_start_is_named(place, which):
    place.write("in/a", "1\n")
    with small_disk(place / "disk", 8) as disk:
        fill(disk)
        jobs.script(place, f"lines:to_files('{'disk/out' if which == 'out' else 'out'}',"
                    " {format = 'text'})")
        options = ["--data", "disk/data"] if which == "data" else []
        running = place.start("run", "--once", *options, "job.lua")
        running.wait_for_text("waiting for space")
        running.signal(signal.SIGTERM)
        running.wait().exits(1, 3).says("No space left on device", "disk|to_files at")
        (disk / "filler").unlink()
        jobs.run_once(place, "job.lua", *options).exits(0)
        check_lines(place, jobs.lines_out(place, "disk/out" if which == "out" else "out"))


def test_a_backup_that_does_not_fit_is_removed(place):
    """And the next one, to another disk too, is whole."""
    make_input(place, 1000)
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0)
    with small_disk(place / "disk", 32) as disk:
        fill(disk, 8192)
        (disk / "empty").mkdir()
        for name in ("copy", "empty"):
            place.run("backup", "job", disk / name).exits(1) \
                .says("what was copied is removed.*No space left on device")
        check(sorted(p.name for p in disk.iterdir()) == ["empty", "filler"], "something is left")
        check(not list((disk / "empty").iterdir()), "something is left in the folder")
        (disk / "filler").unlink()
        place.run("backup", "job", disk / "copy").exits(0)
        place.run("run", "--once", "--data", disk / "copy", "job.lua").exits(0).says("nothing new")
