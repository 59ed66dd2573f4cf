"""Who may write to a database: marks, passwords, reloads, and commands that must not connect."""
import shutil
import signal

import pytest

import control
from harness import DEBUG, check, check_equal, wait_until
from targets import ALL, SERVERS, Job, Sqlite, logging


@pytest.mark.parametrize("kind", ALL)
def test_another_store_is_refused_until_it_adopts_the_target(place, kind):
    target, job = logging(place, kind)
    first = job.add().start()
    job.wait_for_log(first, target)
    job.once(data="other").exits(3).says(f"another data directory.*--adopt {kind.name}:log")
    job.check_log(target)
    job.once("--adopt", f"{kind.name}:log", data="other").exits(0)
    job.add()
    first.wait().exits(3).says("was taken over")
    check_equal(sorted(target.log()), [0, 0, 1, 1, 2, 2], "the rows")


@pytest.mark.parametrize("kind", ALL)
def test_a_mark_that_is_ahead_or_behind_stops_the_job(place, kind):
    target, job = logging(place, kind)
    job.add().once().exits(0)
    shutil.copytree(place / "data", place / "backup")
    job.add().once().exits(0)
    job.add().once(data="backup").exits(3).says("it is an old copy", "If it is a stray one")
    target.set_mark(1)
    job.once().exits(3).says("ends at batch 1 .it has lost data")
    job.once("--assume-published", f"{kind.name}:log").exits(0).says(":log keeps the rows that")
    job.check_log(target)
    job.once("--fresh").exits(0).says("keeps the rows that it got before --fresh")


def test_a_reload_to_another_server_does_not_call_its_override_idle(place):
    target, job = logging(place, Sqlite)
    running = job.add().start()
    job.wait_for_log(running, target)
    job.script('records:to_sqlite { file = "other.db", table = "log", create = true }')
    place.run("reload", "--data", "data").exits(3).says("--publish-again sqlite:log")
    place.run("reload", "--data", "data", "--publish-again", "sqlite:log").exits(0)
    running.signal(signal.SIGTERM).wait().exits(0).says("keeps the rows").says_not("has no effect")


@pytest.mark.parametrize("kind", ALL)
def test_a_restore_lets_the_next_start_send_rows_again(place, kind):
    target, job = logging(place, kind)
    job.add().once().exits(0)
    place.run("backup", "--data", "data", "saved").exits(0)
    before = job.count
    job.add().once().exits(0)
    place.run("restore", "saved", "--data", "data").exits(0)
    job.once().exits(3).says("it is an old copy")
    place.run("restore", "saved", "--data", "data", "--publish-again").exits(0)
    job.once().exits(0)
    check_equal(sorted(target.log()), sorted([*range(job.count), *range(before, job.count)]), "rows")
    target.set_mark(1)
    job.once().exits(3).says("it has lost data")  # it counted once


@pytest.mark.gate("Postgres")
@pytest.mark.parametrize("kind", SERVERS)
def test_a_password_is_checked_at_the_start_and_kept_nowhere(place, kind):
    target, word = kind(place), "s3s@me/%41:x"
    target.add_user(word)
    job = Job(place, "records:" + target.to_log('password = mill.secret("WORD")')).add()
    job.once().exits(2).says("set the environment variable WORD")
    job.once(env={"WORD": "n0t-it"}).exits(1).says("password").says_not("n0t-it")
    job.once(env={"WORD": word}).exits(0)
    job.check_log(target)
    for path in (place / "data").rglob("*"):
        check(not path.is_file() or b"s3s@me" not in path.read_bytes(), "{} has it", path)


@pytest.mark.parametrize("kind", ALL)
def test_a_reload_keeps_the_mark(place, kind):
    target, job = logging(place, kind)
    running = job.add().start()
    job.wait_for_log(running, target)
    job.script("records:map(function(r) return {n = r.n} end):" + target.to_log()).add()
    place.run("reload", "--data", "data").exits(0)
    job.add().wait_for_log(running, target)
    job.check_log(target)


def test_explain_and_lint_do_not_touch_the_database(place):
    target, job = logging(place, Sqlite)
    job.add()
    place.run("explain", "job.lua").exits(0)
    place.run("lint", "job.lua").exits(0, 1)
    check(not target.path.exists(), "the file was created")


# --- copies of a data directory

def copy(place):
    shutil.copytree(place / "data", place / "copy", ignore=shutil.ignore_patterns("control.sock"))


def leave_waiting(job, data):
    """Commit what is new, and send nothing."""
    failpoint = {"TIDEMILL_FAILPOINT": "commit_after_write:kill@1"}
    running = job.start("--once", data=data, program=DEBUG, env=failpoint)
    running.wait(may_die=True).exits(-signal.SIGKILL)


@pytest.mark.parametrize("kind", ALL)
def test_a_batch_of_a_copy_does_not_pass_for_the_one_with_its_number(place, kind):
    target, job = logging(place, kind)
    job.add().once().exits(0)
    copy(place)
    job.add()
    leave_waiting(job, "copy")
    job.add().once().exits(0)
    job.once(data="copy").exits(3).says("rows of batch 2 from a copy of this data directory",
                                        f"--publish-again {kind.name}:log")
    job.once("--assume-published", f"{kind.name}:log", data="copy").exits(3)
    job.check_log(target)
    job.once("--publish-again", f"{kind.name}:log", data="copy").exits(0)
    check_equal(sorted(target.log()), sorted([*range(9), *range(3, 9)]), "the rows")
    job.once().exits(3).says("copy")


@pytest.mark.parametrize("kind", ALL)
def test_of_copies_that_run_at_the_same_time_the_slower_is_refused(place, kind):
    target, job = logging(place, kind)
    job.add().once().exits(0)
    copy(place)
    slower = job.start(data="copy")
    control.wait_for_job(place / "copy")
    place.run("pause", "--data", "copy").exits(0)
    job.add().once().exits(0)
    job.add()
    place.run("resume", "--data", "copy")
    slower.wait().exits(3).says("copy")
    job.once().exits(0)
    job.check_log(target)


@pytest.mark.parametrize("kind", ALL)
def test_rows_that_wait_in_both_copies_arrive_once_and_a_moved_directory_goes_on(place, kind):
    target, job = logging(place, kind)
    job.add().once().exits(0)
    job.add()
    leave_waiting(job, "data")
    copy(place)
    job.once().exits(0)
    job.once(data="copy").exits(0)
    (place / "copy").rename(place / "moved")
    job.add().once(data="moved").exits(0)
    job.once().exits(3).says("it is an old copy")
    job.check_log(target)


@pytest.mark.parametrize("kind", SERVERS)
def test_a_mark_is_judged_after_batches_that_were_committed_while_its_server_was_down(place, kind):
    with kind.server_kind() as server:
        target = kind(place, server)
        job = Job(place, f"records:{target.to_log()}\nrecords:to_stdout()")
        job.add().once().exits(0)
        copy(place)
        job.add().once().exits(0)
        server.kill()
        for data in ("copy", "data", "copy"):
            running = job.start(data=data)
            for _ in range(2):
                last = b'"n": %d}' % (job.add().count - 1)
                wait_until(lambda: last in running.out(), "the batch is committed")
            running.kill()
        server.start()
        job.once(data="copy").exits(3).says("rows of batch 2 from a copy of this data directory")
        job.once().exits(0)
        job.check_log(target)
