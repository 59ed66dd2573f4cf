"""A file is what is in it: whatever happens to a file that was read, each line counts once. The
table in docs/reference/connectors/files.md has a test for each row, between two runs and in a
running job."""
import gzip
import os
import random
import shutil
import signal
import subprocess

import pytest

import archives
import jobs
import rotation
import stepping
from harness import RELEASE, REPOSITORY, Skip, check_equal, wait_until

PATTERNS = {"all names": "{}", "the log's name": '{pattern = "app.log"}'}
CASES = {f"{way.__name__}, {name}": (way, pattern)
         for way in rotation.LOGROTATE for name, pattern in PATTERNS.items()}


def run_all(place, log, **more):
    """@return how it ended; every line that was written is out, once"""
    end = jobs.run_once(place, **more).exits(0)
    check_equal(sorted(jobs.lines_out(place)), log.written, "lines")
    return end


def wait_for_all(place, log):
    wait_until(lambda: len(jobs.lines_out(place)) >= len(log.written), "all lines are out")


# --- logrotate ------------------------------------------------------------------------------------

@pytest.mark.parametrize("case", CASES)
def test_logs_are_rotated_between_runs(place, case):
    """Lines are written after a run and before the rotation, and some after it."""
    rotate, pattern = CASES[case]
    log = rotation.Log(place)
    jobs.copy_lines(place, pattern)
    log.write(3)
    run_all(place, log)
    for _ in range(3):
        log.write(2)
        rotate(log, late=1)
        log.write(2)
        run_all(place, log).says_not(jobs.WARNING)
    run_all(place, log).says("nothing new")


@pytest.mark.parametrize("case", CASES)
def test_logs_are_rotated_while_a_job_runs(place, case):
    rotate, pattern = CASES[case]
    log = rotation.Log(place)
    jobs.copy_lines(place, pattern)
    running = place.start("run", "--option", "batch=20ms", "job.lua")
    log.write(3)
    wait_for_all(place, log)
    for _ in range(4):
        log.write(2)
        rotate(log, late=1)
        log.write(2)
        wait_for_all(place, log)
    running.signal(signal.SIGTERM).wait().exits(0)
    run_all(place, log).says("nothing new")


@pytest.mark.parametrize("pattern", PATTERNS)
def test_a_log_is_rotated_twice_between_runs(place, pattern):
    log = rotation.Log(place)
    jobs.copy_lines(place, PATTERNS[pattern])
    log.write(3)
    run_all(place, log)
    log.write(2)
    rotation.create_and_compress(log)
    log.write(2)  # of a file that no run has seen under its first name
    rotation.create_and_compress(log)
    log.write(2)
    run_all(place, log)


# --- what else happens to files -------------------------------------------------------------------

def rename(path):
    return path.rename(path.with_name("other"))


def pack(path):
    subprocess.run(["gzip", path], check=True)
    return path.with_name(path.name + ".gz")


def move_over_file_systems(path):
    """As mv does, and as a file looks whose file system gives inode numbers anew."""
    shutil.copy2(path, path.with_name("copy.tmp"))
    path.unlink()
    return path.with_name("copy.tmp").rename(path)


def replace_by_a_copy(path):
    """As rsync and editors write, and as a container's layer takes a file up."""
    shutil.copy(path, path.with_name("copy.tmp"))
    return path.with_name("copy.tmp").rename(path)


SURE = [rename, pack, move_over_file_systems]


@pytest.mark.parametrize("change", [*SURE, replace_by_a_copy])
def test_a_file_that_was_read_is_known_again(place, change):
    log = rotation.Log(place)
    jobs.copy_lines(place)
    log.write(5)
    run_all(place, log)
    change(log.path)
    end = run_all(place, log).says("nothing new")
    if change in SURE:
        end.says_not(jobs.WARNING)
    else:
        end.says("in/app.log is another file now.*--reread in/app.log")


@pytest.mark.parametrize("change", [*SURE[:1], move_over_file_systems, replace_by_a_copy])
def test_a_file_is_read_on_whatever_it_is_now(place, change):
    log = rotation.Log(place)
    jobs.copy_lines(place)
    log.write(5)
    run_all(place, log)
    log.write(2)
    new = change(log.path)
    log.write(2, new)
    run_all(place, log)


def test_a_file_that_was_unpacked_is_known_again(place):
    log = rotation.Log(place)
    jobs.copy_lines(place)
    log.write(5)
    pack(log.path)
    run_all(place, log)
    subprocess.run(["gzip", "-d", place / "in/app.log.gz"], check=True)
    run_all(place, log).says("nothing new")
    log.write(2)
    run_all(place, log)


def test_reread_reads_a_file_that_was_taken_for_a_known_one(place):
    log = rotation.Log(place)
    jobs.copy_lines(place)
    log.write(5)
    run_all(place, log)
    replace_by_a_copy(log.path)
    log.write(1)
    run_all(place, log).says("--reread in/app.log reads it from its start")
    for _ in range(2):  # the second time it has nothing to do
        jobs.run_once(place, "job.lua", "--reread", "in/app.log").exits(0)
        check_equal(sorted(jobs.lines_out(place)), sorted(log.written * 2), "lines")


def test_another_file_that_begins_the_same_is_read_from_its_start(place):
    """The first line of each log is the same, and the new one is longer than what was read."""
    place.write("in/app.log", b"started\n1\n2\n")
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0)
    (place / "in/app.log").unlink()
    place.write("in/app.log", b"started\n3\n4\n5\n")
    jobs.run_once(place).exits(0)
    with open(place / "in/app.log", "r+b") as file:
        file.write(b"started\n6\n7\n8\n9\n")
    jobs.run_once(place).exits(0)
    check_equal(jobs.lines_out(place), b"started 1 2 started 3 4 5 started 6 7 8 9".split(), "lines")


def test_a_copy_with_the_name_of_a_rotated_log_is_not_read_again(place):
    log = rotation.Log(place)
    jobs.copy_lines(place)
    log.write(10)
    run_all(place, log)
    shutil.copy(log.path, place / "in/app.log.1")
    log.write(1)
    run_all(place, log).says("in/app.log.1 is a copy of.*--reread in/app.log.1")
    jobs.run_once(place, "job.lua", "--reread", "in/app.log.1").exits(0)
    check_equal(sorted(jobs.lines_out(place)), sorted(log.written + log.written[:10]), "lines")


@pytest.mark.gate("1")
@pytest.mark.parametrize("later", [1, 200])
def test_a_copy_that_lacks_most_of_what_was_read_is_not_read_again(place, later):
    """The program wrote on between the copy and the cut, and the job was quick."""
    log = rotation.Log(place)
    jobs.copy_lines(place)
    log.write(20)
    shutil.copy(log.path, place / "in/app.log.1")
    log.write(80)
    run_all(place, log)
    os.truncate(log.path, 0)
    log.write(later)
    run_all(place, log)


HEADER = "".join(f"# line {n} of what all these files begin with\n" for n in range(120))  # > 4 KiB


@pytest.mark.parametrize("name", ["x.csv", "x.csv.gz"])
def test_files_that_begin_alike_are_others(place, name):
    """Named as a log and its rotated ones, at once and one after the other; then written anew."""
    def write(path, text):
        data = text.encode()
        path.unlink(missing_ok=True)
        path.write_bytes(gzip.compress(data) if path.suffix == ".gz" else data)
        wanted.extend(data.splitlines())
    wanted = []
    jobs.copy_lines(place)
    (place / "in").mkdir()
    for run, count in enumerate([30, 30, 2, 90]):
        write(place / "in" / name, HEADER + f"{run} a\n" * count)
        write(place / "in" / name.replace("x", f"x-{run}"), HEADER + f"{run} b\n" * 40)
        jobs.run_once(place).exits(0)
        check_equal(sorted(jobs.lines_out(place)), sorted(wanted), "lines")


def test_small_files_that_are_equal_are_read_although_they_get_the_inode_of_a_removed_one(place):
    jobs.copy_lines(place)
    for n in range(5):
        place.write(f"in/state{n}.txt", "ok\n")
        jobs.run_once(place).exits(0)
        (place / f"in/state{n}.txt").unlink()
    check_equal(jobs.lines_out(place), [b"ok"] * 5, "lines")


def test_what_is_lost_is_said(place):
    """The engine is killed in the middle of a file, and then the file is removed."""
    log = rotation.Log(place)
    log.write(1000)
    jobs.copy_lines(place, "{max_records_per_batch = 1}")
    running = stepping.start(place, "job.lua")
    running.advance()
    check_equal(len(jobs.lines_out(place)), 1, "lines that are out")
    running.kill()
    log.path.unlink()
    place.write("in/b", b"b\n")
    jobs.run_once(place).exits(0).says(r"in/app.log is gone, and \d+ bytes of it were not read")
    jobs.run_once(place).exits(0).says_not("is gone")


# --- new_files_only -------------------------------------------------------------------------------

@pytest.mark.parametrize("rotate", rotation.LOGROTATE)
def test_a_log_that_is_not_to_be_read_stays_so_when_it_is_rotated(place, rotate):
    log = rotation.Log(place)
    jobs.copy_lines(place, "{new_files_only = true}")
    log.write(5)
    jobs.run_once(place).exits(0)
    rotate(log)
    log.written.clear()
    log.write(2)
    run_all(place, log)


# --- file systems ---------------------------------------------------------------------------------

REMOUNT = """
truncate -s 8M disk
mkfs.ext4 -q -I 128 disk
mkdir -p in other
mount -o loop disk in
echo 1 > in/a
"$PROGRAM" run --once job.lua
echo 2 >> in/a
umount in
mount -o loop "$(readlink -f job.lua)" other 2>/dev/null || losetup -f --show job.lua > loop || true
mount -o loop disk in
"$PROGRAM" run --once job.lua
umount in
[ ! -s loop ] || losetup -d "$(cat loop)"
"""

COPY_UP = """
mkdir -p low layers in
mount -t tmpfs none layers
mkdir layers/low layers/up layers/work
echo 1 > layers/low/a
mount -t overlay -o lowerdir=layers/low,upperdir=layers/up,workdir=layers/work none in
"$PROGRAM" run --once job.lua
echo 2 >> in/a
"$PROGRAM" run --once job.lua
"""


MOUNTS = {"a remount without birth times": REMOUNT, "a copy into a container's layer": COPY_UP}
# The mounts alone: a machine that refuses them skips the test, and any later failure is one.
PROBES = {REMOUNT: REMOUNT.partition("echo 1")[0] + "umount in",
          COPY_UP: COPY_UP.partition('"$PROGRAM"')[0]}


@pytest.mark.parametrize("case", MOUNTS)
def test_a_file_is_known_again_after(place, case):
    """In a name space of its own, so that nothing stays mounted."""
    jobs.copy_lines(place)
    (place / "probe").mkdir()
    probe = place.run("-m", "sh", "-ec", f"cd probe; {PROBES[MOUNTS[case]]}", program="unshare")
    if probe.code != 0:
        raise Skip(f"this user cannot mount that here: {probe.err.strip().splitlines()[0]}")
    end = place.run("-m", "sh", "-exc", MOUNTS[case], program="unshare", env={"PROGRAM": RELEASE})
    end.exits(0)
    check_equal(jobs.lines_out(place), [b"1", b"2"], "lines")


# --- what the first released version knew ---------------------------------------------------------

def unpack_released(place):
    """A job that it ran over in/app.log (1 to 3) and in/old.log.gz (4 to 6), with its data."""
    archives.unpack(REPOSITORY / "tests/released/archives/0.1.0/logs.tar.gz", place.folder)


def test_a_released_data_directory_knows_its_files(place):
    unpack_released(place)
    jobs.run_once(place).exits(0).says("nothing new: 2 files").says_not(jobs.WARNING)
    place.append("in/app.log", b"7\n")
    pack((place / "in/app.log").rename(place / "in/app.log.1"))
    place.write("in/app.log", b"8\n")
    jobs.run_once(place).exits(0)
    check_equal(jobs.lines_out(place), [b"%d" % n for n in range(1, 9)], "lines")
    jobs.run_once(place).exits(0).says("nothing new: 3 files")


# --- under load -----------------------------------------------------------------------------------

@pytest.mark.parametrize("case", CASES)
def test_a_busy_log_is_rotated_while_the_engine_is_killed(place, case):
    """tests/soak does this for longer, with logrotate itself."""
    rotate, pattern = CASES[case]
    chance = random.Random(case)
    (place / "in").mkdir()
    jobs.copy_lines(place, pattern)
    arguments = ("run", "--option", "batch=20ms", "job.lua")
    running = place.start(*arguments)
    log = rotation.BusyLog(place / "in", "app.log", 5000)
    log.start()
    try:
        wait_until(lambda: jobs.lines_out(place), "the log is known")
        for turn in range(1, 9):
            wanted = log.written + chance.randrange(500)
            wait_until(lambda: log.written > wanted, "the log grows")  # noqa: B023
            if turn % 3 == 0:
                running.kill()
            rotate(log)
            if turn % 3 == 0:
                running = place.start(*arguments)
    finally:
        log.stop()
    wait_until(lambda: rotation.has_all(place / "in", jobs.lines_out(place)), "all lines are out")
    running.signal(signal.SIGTERM).wait().exits(0)
    losers = ["app.log"] if "copytruncate" in case else []
    rotation.check_busy([log], place / "in", jobs.lines_out(place), losers)
