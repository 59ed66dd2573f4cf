"""What bounds the files of a job: keep, keep_max, the notice of small files, and dead letters."""
import os
import time

import pytest

import jobs
import stepping
from harness import DEBUG, check, check_equal

HOUR = 3600
BY_DAY = 'lines:map(function(s) return {day = s, n = 1} end):to_files("out", {%s})'
FAILS = "lines:map(function(s) error('no') end):to_files('out')"
LETTERS = "max_error_ratio = 1, dead_letters_max = '1MiB'"


def parts(place):
    return sorted((place / "out").rglob("part-*"))


def figure(job, name):
    return sum(f["count"] for f in job.ask("stats")["figures"] if f["figure"] == name)


def notices(job):
    return [t for t in job.ask("stats")["troubles"] if t["kind"] == "connector_notice"]


def start(place, body, options="", **more):
    jobs.script(place, body, options)
    (place / "in").mkdir(exist_ok=True)
    return stepping.start(place, "job.lua", **more)


@pytest.mark.gate
def test_old_files_go_with_their_partitions_while_no_rows_come(place):
    job = start(place, BY_DAY % 'keep = "1h", partition_by = "day", roll = "2m"', 'batch = "1m"')
    job.feed("in/1", "a\nb\n", batches=30)
    mine = place.write("out/day=b/notes.json", "{}\n")
    job.feed("in/2", "c\n", batches=30)
    check_equal([p.parent.name for p in parts(place)], ["day=a", "day=b", "day=c"], "after 1 h")
    job.advance(8)
    check_equal(sorted(p.name for p in (place / "out").glob("day=*")), ["day=b", "day=c"], "left")
    check_equal([p.parent.name for p in parts(place)], ["day=c"], "parts")
    check(mine.exists(), "another file was deleted")
    check_equal(figure(job, "expired_files"), 2, "the count")
    job.kill()
    job = stepping.start(place, "job.lua", at=None)
    job.feed("in/3", "d\n", batches=3)
    job.stop()
    check_equal([p.parent.name for p in parts(place)], ["day=c", "day=d"], "after a kill")


@pytest.mark.parametrize("more", ["", ", remote = true"])
def test_files_of_earlier_runs_go_by_their_times(place, more):
    jobs.script(place, 'lines:to_files("out", {format = "text", keep = "1d"%s})' % more)
    for number in range(4):
        place.write(f"in/{number}", f"{number}\n")
        jobs.run_once(place).exits(0)
    for part, hours in zip(parts(place), (30, 25, 23, 10 ** 5)):  # the last: a clock was wrong
        os.utime(part, (time.time() - hours * HOUR,) * 2)
    place.write("in/4", "4\n")
    jobs.run_once(place).exits(0)
    check_equal(jobs.lines_out(place), [b"2", b"3", b"4"], "rows")


@pytest.mark.parametrize("more", ["", ", remote = true"])
def test_small_files_count_with_their_blocks_for_keep_max(place, more):
    job = start(place, BY_DAY % ('keep_max = "1MiB", partition_by = "day"' + more))
    for number in range(5):
        job.feed(f"in/{number}", "".join(f"{number}-{n}\n" for n in range(100)))
    job.stop()
    check_equal({p.parent.name[:5] for p in parts(place)}, {"day=3", "day=4"}, "batches")
    check_equal(len(parts(place)), 200, "parts")


def test_a_backup_is_restored_beside_a_folder_whose_files_have_expired(place):
    jobs.script(place, 'lines:to_files("out", {format = "text", keep = "1d"})')
    for number in range(3):
        place.write(f"in/{number}", f"{number}\n")
        jobs.run_once(place).exits(0)
        if number == 0:
            place.run("backup", "job", "saved").exits(0)
        os.utime(parts(place)[-1], (time.time() - 25 * HOUR,) * 2)
    check_equal(jobs.lines_out(place), [b"2"], "rows")
    place.run("restore", "saved", "job").exits(0)
    jobs.run_once(place, "job.lua", "--publish-again", "out").exits(0)
    check_equal(jobs.lines_out(place), [b"1", b"2"], "rows after the backup")


def test_stale_parts_of_a_remote_folder_go_before_those_written_since_the_restore(place):
    jobs.script(place, 'lines:to_files("out", {format = "text", remote = true, keep_max = "1MiB"})')

    def add(name):
        place.write(f"in/{name}", f"{name}\n" + ("x" * 999 + "\n") * 230)
        jobs.run_once(place).exits(0)
        return sorted(p.read_text().split()[0] for p in parts(place))
    add("a")
    place.run("backup", "job", "saved").exits(0)
    for name in "bcdef":
        add(name)
        (place / "in" / name).unlink()
    place.run("restore", "saved", "job", "--publish-again").exits(0)
    check_equal([add(name) for name in "wx"][-1], list("efwx"), "after two batches")
    check_equal([add(name) for name in "yz"][-1], list("wxyz"), "after four")


@pytest.mark.parametrize("by, own, saved", [
    ("nil", "", "day=a"), ('"day"', "day=a", "saved=1"), ('{"day", "n"}', "day=a/n=1", "n=1"),
    ('"day"', "day=a", "day=a/day=a"), ('{{["_/"] = type}}', "%5F%2F=table", "_=1"),
    ("function() return {a = 1, b = 2} end", "a=1/b=2", "saved")])
def test_a_copy_in_a_folder_that_is_no_partition_stays(place, by, own, saved):
    job = start(place, BY_DAY % f'keep = "10m", partition_by = {by}', 'batch = "1m"')
    job.feed("in/1", "a\n")
    part, = (place / "out" / own).glob("part-*")
    copy = place.write(f"out/{saved}/{part.name}", part.read_text())
    job.advance(15)
    job.stop()
    check_equal(parts(place), [copy], "parts")


@pytest.mark.parametrize("body, options, advice", [
    ('lines:to_files("s3://bucket/a", {keep = "1d"})', "", "lifecycle rule"),
    ('job:kafka{brokers = "127.0.0.1:1", topics = "t"}\n:to_files("out", {keep_max = "1GiB"})',
     'cluster = {brokers = "127.0.0.1:1"}', "remove keep and keep_max.*find FOLDER")])
def test_keep_is_refused_where_it_cannot_delete(place, body, options, advice):
    jobs.script(place, body, options)
    place.run("explain", "job.lua").exits(2).says(advice)


@pytest.mark.gate("plain")
@pytest.mark.parametrize("output, advice", [
    ('to_files("out")', "add roll"), ('to_files("out", {remote = true})', "add roll"),
    ('to_files("out", {roll = "1KiB"})', "raise roll"), ('save_as_text_files("out/a")', "roll"),
    ('to_files("out", {roll = "1h"})', None), ('to_files("out", {keep = "1h"})', None)],
    ids=["plain", "remote", "small_roll", "folders", "roll", "keep"])
def test_many_small_files_are_a_trouble(place, output, advice):
    job = start(place, "lines:" + output, program=DEBUG, env={"TIDEMILL_TEST_SMALL_PARTS": "5"})
    for number in range(12):
        check(number > 4 or not notices(job), "a trouble after {} files", number)
        job.feed(f"in/{number}", "x" * 2000 + "\n")
    check_equal([advice in t["reason"] for t in notices(job)], [True] if advice else [], "notices")
    check_equal(job.stop().err.count("small files"), 1 if advice else 0, "warnings")


@pytest.mark.parametrize("more", ["", ", remote = true"])
def test_the_small_files_of_each_partition_count(place, more):
    job = start(place, BY_DAY % ('partition_by = "day"' + more), program=DEBUG,
                env={"TIDEMILL_TEST_SMALL_PARTS": "5"})
    job.feed("in/1", "a\nb\nc\n")
    check(not notices(job), "a trouble after 3 files")
    job.feed("in/2", "a\nb\nc\n")
    check_equal(len(notices(job)), 1, "notices")
    job.stop().says("made 6 small files.*give partition_by fewer values")


def bad_lines(first, end):
    return "".join(f"{n:0900}\n" for n in range(first, end))


@pytest.mark.gate
def test_the_oldest_dead_letters_give_way_and_are_counted(place):
    job = start(place, FAILS, LETTERS + ", dead_letters_when_full = 'drop_oldest'")
    for first in range(0, 3000, 200):
        job.feed(f"in/{first:04}", bad_lines(first, first + 200))
    kept = [int(letter["record"]) for letter in jobs.letters_of(place)]
    check(400 <= len(kept) <= 1000, "{} are kept", len(kept))
    check_equal(kept, list(range(3000 - len(kept), 3000)), "the newest")
    check_equal(figure(job, "dropped_dead_letters"), 3000 - len(kept), "the count")
    job.feed("in/large", bad_lines(3000, 8000))  # one batch beyond the limit
    check_equal(figure(job, "dropped_dead_letters") + len(jobs.letters_of(place)), 8000, "all")
    text = place.run("stats", "job").exits(0).out.decode()
    check("dropped dead letters" in text and "kept until they give way" in text, "stats: {}", text)
    job.stop()
    job = stepping.start(place, "job.lua", at=None)
    for verb, is_listed in (("stats", False), ("errors", True)):
        check_equal(b"dead_letters_kept" in place.run(verb, "--json", "job").out, is_listed, verb)
    job.stop()


@pytest.mark.parametrize("portion", ["100000", "8000000"])
def test_no_letter_gives_way_during_a_retry(place, portion):
    options = LETTERS + ", dead_letters_when_full = 'drop_oldest'"
    job = start(place, FAILS, options, program=DEBUG, env={"TIDEMILL_TEST_RETRY_BYTES": portion})
    job.feed("in/1", bad_lines(0, 700))
    jobs.script(place, FAILS.replace("'no'", "('no'):rep(200)"), options)  # the letters grow
    place.run("reload", "job").exits(0)
    place.run("retry", "job")
    check_equal(sorted(int(x["record"]) for x in jobs.letters_of(place)), list(range(700)), "kept")
    job.feed("in/2", bad_lines(700, 1000))
    check(figure(job, "dropped_dead_letters") > 0, "nothing gives way after the retry")
    job.stop()


def test_the_log_warns_at_half_of_the_dead_letters_limit(place):
    warning = "of dead_letters_max = 1048576; at that size the job stops"
    job = start(place, FAILS, LETTERS)
    job.feed("in/1", bad_lines(0, 300))
    check(warning not in job.err(), "it warns early")
    job.feed("in/2", bad_lines(0, 200))
    job.feed("in/3", bad_lines(0, 1))
    check_equal(job.stop().err.count(warning), 1, "warnings")
    job = stepping.start(place, "job.lua", at=None)
    job.wait_for_text(warning)
    for part in (jobs.data_of(place) / "dead_letters").glob("part-*"):
        part.unlink()  # as the warning says; the running job must notice
    for number in range(5):
        job.feed(f"in/more{number}", bad_lines(0, 100))
    job.stop()
