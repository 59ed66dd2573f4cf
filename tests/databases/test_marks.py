"""Who may write to a database: marks, passwords, reloads, and commands that must not connect."""
import shutil

from harness import check, check_equal, test
from targets import ALL, SERVERS, Job, Sqlite, logging


@test(each=ALL)
def another_store_is_refused_until_it_adopts_the_target(place, kind):
    target, job = logging(place, kind)
    first = job.add().start()
    job.wait_for_log(first, target)
    job.once(data="other").exits(3).says(f"another data directory.*--adopt {kind.name}:log")
    job.check_log(target)
    job.once("--adopt", f"{kind.name}:log", data="other").exits(0)
    job.add()
    first.wait().exits(3).says("was taken over")
    check_equal(sorted(target.log()), [0, 0, 1, 1, 2, 2], "the rows")


@test(each=ALL)
def a_mark_that_is_ahead_or_behind_stops_the_job(place, kind):
    target, job = logging(place, kind)
    job.add().once().exits(0)
    shutil.copytree(place / "data", place / "backup")
    job.add().once().exits(0)
    job.add().once(data="backup").exits(3).says("it is an old copy")
    target.set_mark(1)
    job.once().exits(3).says("ends at batch 1 .it has lost data")
    job.once("--assume-published", f"{kind.name}:log").exits(0)
    job.check_log(target)
    job.once("--fresh").exits(0).says("keeps the rows that it got before --fresh")


@test(each=SERVERS)
def a_password_is_checked_at_the_start_and_kept_nowhere(place, kind):
    target, word = kind(place), "s3s@me/%41:x"
    target.add_user(word)
    job = Job(place, "records:" + target.to_log('password = mill.secret("WORD")')).add()
    job.once().exits(2).says("set the environment variable WORD")
    job.once(env={"WORD": "n0t-it"}).exits(1).says("password").says_not("n0t-it")
    job.once(env={"WORD": word}).exits(0)
    job.check_log(target)
    for path in (place / "data").rglob("*"):
        check(not path.is_file() or b"s3s@me" not in path.read_bytes(), "{} has it", path)


@test(each=ALL)
def a_reload_keeps_the_mark(place, kind):
    target, job = logging(place, kind)
    running = job.add().start()
    job.wait_for_log(running, target)
    job.script("records:map(function(r) return {n = r.n} end):" + target.to_log()).add()
    place.run("reload", "--data", "data").exits(0)
    job.add().wait_for_log(running, target)
    job.check_log(target)


@test
def explain_and_lint_do_not_touch_the_database(place):
    target, job = logging(place, Sqlite)
    job.add()
    place.run("explain", "job.lua").exits(0)
    place.run("lint", "job.lua").exits(0, 1)
    check(not target.path.exists(), "the file was created")
