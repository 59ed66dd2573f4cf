"""What a job keeps of its past, how much, and when it gives that up."""
import json
import os
import random
import shutil

import pytest

import jobs
import kept_past
import oracle
import past_jobs
from harness import DEBUG, check, check_equal, wait_until
from test_space import MIB, fill, small_disk

TOTALS = ("lines:map_to_pair(function(s) return s, 1 end)"
          ":update_state_by_key(function(v, s) return (s or 0) + #v end, {emit = 'changed'})"
          ":keys():to_files('out', {format = 'text'})")
DROPPED = "the past is dropped"


def add_lines(place, name, count):
    chance = random.Random(name)
    place.write("next", b"".join(b"%063x\n" % chance.getrandbits(252) for _ in range(count)))
    (place / "in").mkdir(exist_ok=True)
    (place / "next").rename(place / "in" / name)


def check_all_came(place):
    check(sorted(jobs.lines_out(place)) == sorted(oracle.lines_in(place / "in")), "lines differ")


def past_of(place, *job):
    return json.loads(place.run("stats", "--json", *(job or ["job"])).exits(0).out)["past"]


def test_each_batch_is_recorded_with_a_hash_that_does_not_depend_on_workers(place):
    add_lines(place, "a", 3000)
    jobs.script(place, TOTALS.replace("to_files('out', ", "to_stdout("), "batch_bytes = '64KiB'")
    runs = []
    for workers in (1, 3):
        jobs.run_once(place, "job.lua", "--fresh", "--option", f"workers={workers}").exits(0)
        runs.append([(b.records, b.rows) for b in kept_past.check_whole(jobs.data_of(place))])
    check_equal([(records, rows[0][0]) for records, rows in runs[0]],
                [(1024, 1024), (1024, 1024), (952, 952)], "records and rows")
    check_equal(len({rows[0][1] for _, rows in runs[0]}), 3, "different hashes")
    check_equal(runs[1], runs[0], "batches with three workers")


def test_a_reload_takes_a_checkpoint_and_can_end_the_past(place):
    data = jobs.data_of(place)
    add_lines(place, "a", 10)
    jobs.script(place, TOTALS, "batch = '50ms'")
    running = place.start("run", "job.lua")
    jobs.wait_until_published(place)
    check_equal(past_of(place)["first_batch"], 1, "the first batch")
    check(b"from batch 1 on" in place.run("stats", "job").exits(0).out, "stats does not show it")
    jobs.script(place, TOTALS + " -- other", "batch = '50ms'")
    place.run("reload", "job").exits(0)
    check_equal([c.cause for c in kept_past.checkpoints(data)],
                [kept_past.BEGINNING, kept_past.SCRIPT], "checkpoints")
    jobs.script(place, TOTALS, "batch = '50ms', keep = false")
    place.run("reload", "job").exits(0)
    check(not (data / "past").exists(), "the past is still there")
    jobs.script(place, TOTALS, "batch = '50ms'")
    place.run("reload", "job").exits(0)
    running.signal(15).wait().exits(0).says_not("the past")
    check(kept_past.check_whole(data)[0].number > 3, "it does not begin with the last reload")


@pytest.mark.gate
def test_a_checkpoint_knows_how_long_the_input_has_been_silent(place):
    """The store does not. A fork must close the window in the same batch."""
    body = ('events:event_time("t", {unit = "ms", max_delay = "0s", idle = "1500ms"}):key_by("k")'
            ':tumbling("100ms"):count():to_files("out")')
    job = past_jobs.SteppedJob(place, body, 'batch = "100ms"').start()
    job.feed([{"k": "a", "t": 1_700_000_000_000}])
    job.running.advance(ms=700)
    job.reload(body + " -- other")
    job.running.advance()
    check(not oracle.part_bytes(place / "out"), "the window has closed before the input is idle")
    job.running.advance(ms=1000)
    check(oracle.part_bytes(place / "out"), "the window is open")
    job.stop()
    job.ask("diff", "job.lua").exits(0).says_not("repeatable")


def test_a_past_that_others_have_outdated_begins_anew(place):
    data = jobs.data_of(place)
    jobs.script(place, TOTALS)

    def run(name, *more):
        add_lines(place, name, 10)
        return jobs.run_once(place, "job.lua", *more).exits(0)
    run("a")
    place.run("backup", "job", "saved").exits(0)
    check(not (place / "saved/past").exists(), "the backup has the past")
    shutil.move(data / "past", place / "old")
    run("b").says_not("the past")
    check_equal([b.number for b in kept_past.check_whole(data)], [2], "batches")
    shutil.rmtree(data / "past")
    shutil.move(place / "old", data / "past")  # as if a release without a past had run batch 2
    run("c").says("the past starts over.*an older tidemill")
    check_equal([b.number for b in kept_past.check_whole(data)], [3], "batches")
    run("d", "--fresh").says_not("the past")
    check_equal([b.records for b in kept_past.check_whole(data)], [40], "after --fresh")


@pytest.mark.gate
def test_the_copy_of_a_table_is_only_for_the_jobs_user(place):
    """Its file may be that, too."""
    place.write("tokens.csv", "name,token\nann,abracadabra\n").chmod(0o600)
    jobs.script(place, 'local tokens = mill.table("tokens.csv", {key = "name"}) '
                       'lines:filter(function(name) return tokens[name] end):to_files("out")')
    add_lines(place, "a", 1)
    jobs.run_once(place, umask=0o022).exits(0)
    files = [path for path in jobs.data_of(place).rglob("*") if path.is_file()]
    check_equal([oct(path.stat().st_mode) for path in files if b"abracadabra" in path.read_bytes()],
                ["0o100600"], "modes")


@pytest.mark.gate
def test_no_folder_of_a_command_stays(place):
    """One that root has made would keep the job's user from making his own in it."""
    forks = jobs.data_of(place) / "past/forks"
    jobs.script(place, TOTALS)
    add_lines(place, "a", 1)
    jobs.run_once(place).exits(0)
    place.run("history", "job").exits(0)
    check(not forks.exists(), "the folder of history is left")


def size_of(folder):
    files = (os.lstat(path) for path in folder.rglob("*"))
    return sum({s.st_ino: s.st_size for s in files}.values())


def test_over_a_day_the_past_stays_within_keep_max(place):
    """A batch is four minutes, and 64 lines. The log is not packed: with these sizes the past
    reaches its limit, and both stores are in the same shape when a run ends."""
    jobs.script(place, TOTALS.replace("to_files('out', ", "to_stdout("),
                "batch = '4m', batch_bytes = '4KiB', workers = 1, "
                "keep = '24h', keep_max = '1536KiB'")
    said, extra = "", []
    for part in range(4):
        add_lines(place, str(part), 64 * 90)
        for more in (["--data", "with"], ["--data", "without", "--option", "keep=false"]):
            said += jobs.run_once(place, "job.lua", "--clock", "virtual", *more, program=DEBUG,
                                  env={"TIDEMILL_TEST_PACKED_BYTES": str(MIB)}).exits(0).err
        extra.append(size_of(place / "with") - size_of(place / "without"))
        check(len(kept_past.check_whole(place / "with")) >= 10, "hardly anything is kept")
    check(0.5 * MIB < max(extra) <= 1.5 * MIB, "the past took {} bytes", extra)
    check("has reached keep_max" in said and DROPPED not in said, "it said: {}", said)


@pytest.mark.gate
def test_a_state_too_large_for_keep_max_is_said_once(place):
    jobs.script(place, TOTALS, "batch = '1m', batch_bytes = '64KiB', keep_max = '1MiB'")
    add_lines(place, "a", 40_000)
    end = jobs.run_once(place, "job.lua", "--clock", "virtual").exits(0)
    check_equal(end.err.count("too large for keep_max"), 1, "warnings in " + end.err)
    check(not (jobs.data_of(place) / "past").exists(), "something is kept")
    check_all_came(place)


def test_a_full_disk_drops_the_past_first(place):
    """The job needs the room that its past has. Nobody makes any other. Checkpoints share most of
    their files with the store, so the past gets the copy of a large table."""
    place.write("wide.csv", "name,text\n" + "".join(f"{n},{'x' * 1000}\n" for n in range(16_000)))
    jobs.script(place, 'mill.table("wide.csv", {key = "name"}) ' + TOTALS,
                "batch = '1m', batch_bytes = '256KiB', workers = 1")
    add_lines(place, "a", 60_000)
    with small_disk(place / "disk", 256) as disk:
        words = ("job.lua", "--clock", "virtual", "--data", "disk/data", "--option", "keep=16m")
        jobs.run_once(place, *words).exits(0).says_not("the past")
        store_bytes = size_of(disk / "data/store")
        check(size_of(disk / "data") - store_bytes > store_bytes, "the past frees too little")
        fill(disk)
        add_lines(place, "b", 4000)
        jobs.run_once(place, *words).exits(0).says(DROPPED + ".*the disk is full")
        check_all_came(place)


@pytest.mark.parametrize("failpoint", ["commit_before_write:enospc@3", "past_write:enospc@2"])
def test_a_write_that_finds_the_disk_full_drops_the_past_and_it_is_counted(place, failpoint):
    jobs.script(place, TOTALS, "batch = '50ms', batch_bytes = '4KiB'")
    add_lines(place, "a", 10)
    running = place.start("run", "job.lua", program=DEBUG, env={
        "TIDEMILL_FAILPOINT": failpoint, "TIDEMILL_TEST_FREE_BYTES": str(500 * MIB)})
    for count, name in enumerate("bcde", 1):
        wait_until(lambda: (place / "out").exists() and len(jobs.lines_out(place)) == 10 * count,
                   "the rows")
        add_lines(place, name, 10)
    running.wait_for_text(DROPPED)
    check_equal(past_of(place)["drops"], 1, "drops")
    wait_until(lambda: len(jobs.lines_out(place)) == 50, "all rows")
    running.signal(15).wait().exits(0)
    check_all_came(place)


@pytest.mark.gate
def test_the_past_leaves_the_last_room_to_the_job(place):
    jobs.script(place, TOTALS)
    add_lines(place, "a", 10)
    jobs.run_once(place).exits(0)
    add_lines(place, "b", 10)
    end = jobs.run_once(place, program=DEBUG, env={"TIDEMILL_TEST_FREE_BYTES": "1000"})
    end.exits(0).says(DROPPED + ".*nearly full")
    check(not (jobs.data_of(place) / "past").exists(), "the past is still there")
    check_all_came(place)
