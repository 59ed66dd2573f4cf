"""A cluster writes each row to a folder or a bucket once."""
import json
import os
import signal

import pytest

from buckets import Bucket
from delivering import WORDS, Delivering, Taker, records_of
from harness import SLOW, check, check_equal
from proxy import METADATA, Proxy

CREATE_TOPICS = 19
PLAIN = 'log():to_files("out")'
PARTITIONED = ('format = "csv", compress = "gzip", roll = "1s", '
               'partition_by = { { digit = function(r) return r.k:sub(-1) end } }')


def interrupt(job, failpoint, rows):
    """The first instance is killed or freezes, and one with an empty disk takes over."""
    job.start("a", TIDEMILL_FAILPOINT=failpoint)
    job.send()
    if ":stop" in failpoint:
        job.wait_for_freeze("a")
    else:
        job.ended("a").exits(-signal.SIGKILL)
    job.send().start("b")
    job.check_log(rows)
    if ":stop" in failpoint:
        job.running["a"].signal(signal.SIGCONT)
        job.wait_for_shares()
    job.send().check_log(rows)
    for data in list(job.running):
        job.stop(data)
    job.check_log(rows)


@pytest.mark.parametrize("failpoint", ["file_output_after_sync:stop@1"] + SLOW * [
    "file_output_before_rename:stop@2", "file_output_after_rename:kill@3", "publish_before:stop@1"])
def test_cluster_to_files_gives_each_part_once(place, failpoint):
    job = Delivering(place, f'log():to_files("out", {{ {PARTITIONED} }})')
    interrupt(job, failpoint, Taker(place / "out"))
    left = [path.name for path in place.folder.glob("out/.tidemill-*/*")]
    check_equal(len(left), 5, f"hidden files ({left})")


@pytest.mark.parametrize(
    "failpoint",
    ["file_output_before_rename:stop@3"] + SLOW * ["file_output_after_rename:kill@3"])
def test_cluster_to_s3_gives_each_object_once(place, failpoint):
    bucket = Bucket()
    job = Delivering(place, f'log():to_files("{bucket.url}/out", {{ {PARTITIONED} }})',
                     env=bucket.env)
    interrupt(job, failpoint, lambda: [
        (row["k"], row["n"]) for key in sorted(bucket.keys("out/digit"))
        for row in records_of(key, bucket.get(key))])


@pytest.mark.slow
def test_cluster_stop_closes_rolled_files_and_the_next_owner_knows_their_columns(place):
    job = Delivering(place, 'log():to_files("out", { format = "csv", roll = "1h" })\n'
                     'log():to_files("typed", { format = "parquet", roll = "1h" })\n'
                     'log():to_files("now", { remote = true })')
    rolled, now = Taker(place / "out"), Taker(place / "now")
    for count, (data, lines) in enumerate([("a", ["x 1"]), ("b", WORDS), ("c", ["x many"])], 1):
        job.start(data)
        job.send(lines).check_log(now)
        job.send().check_log(now)
        check_equal(list(place.folder.glob("out/part-*")), [], "files before the stop")
        job.stop(data).says_not("may be left")
        job.check_log(rolled)
        check_equal([sorted(rows[0]) for _, rows in rolled.files], [["k", "more", "n"]] * count,
                    "the columns of each file")
    check_equal([path.read_bytes()[-4:] for path in place.folder.glob("typed/part-*")],
                [b"PAR1"] * 3, "Parquet files")
    kept, = (place / "c/refused").iterdir()
    check_equal(json.loads(json.loads(kept.read_text())["data"])["more"], "many", "the misfit")


@pytest.mark.parametrize(
    "output",
    [PLAIN] + SLOW * ['log():to_sqlite { file = "out/db", table = "t", create = true }'])
def test_cluster_writes_nothing_to_a_path_that_is_not_shared(place, output):
    (place / "out").mkdir()
    job = Delivering(place, output)
    job.start("a").wait_for_text("has 16 of 16")
    job.send().wait_until(lambda: job.figure("a", "sent") == 200, "the rows are written")
    job.stop("a")
    (place / "out").rename(place / "of_a")
    (place / "out").mkdir()
    running = job.send().start("b")
    running.wait_for_text("lacks the cluster's mark.*not the same on all machines")
    check_equal(job.figure("b", "sent"), 0, "rows in the wrong place")
    job.stop("b")
    (place / "out").rename(place / "of_b")
    (place / "of_a").rename(place / "out")
    job.start("b").wait_for_text("has 16 of 16")
    job.wait_until(lambda: job.figure("b", "sent") == 200, "the rows that waited are written")


@pytest.mark.slow
def test_cluster_and_single_job_never_share_a_folder(place):
    job, rows = Delivering(place, PLAIN, is_cluster="nil"), Taker(place / "out")
    job.start("single")
    job.send().check_log(rows)
    job.stop("single")
    job.write(is_cluster="cluster")
    job.start("a").wait_for_text("a job that runs alone.*--adopt out")
    job.stop("a")
    check(not list(place.folder.glob("out/part-*")), "the cluster has written")
    job.start("a", "--adopt", "out")
    job.check_log(Taker(place / "out"))
    job.write(is_cluster="nil")
    job.start("single").wait().exits(3)


@pytest.mark.slow
def test_cluster_takes_no_topic_for_deleted_because_a_broker_lags(place):
    job, rows = Delivering(place, PLAIN), Taker(place / "out")
    with Proxy(job.kafka) as proxy:
        job.write(address=proxy.address)
        job.start("a")
        job.send().check_log(rows)
        job.stop("a")
        asked = proxy.requests[CREATE_TOPICS]

        def hide(_, kind, frame):
            lags = kind == METADATA and proxy.requests[CREATE_TOPICS] == asked
            return frame.replace(b"-output-", b"-hidden-") if lags else frame
        proxy.on_request = hide
        job.start("a")
        job.send().check_log(rows)
        job.stop("a").says_not("was deleted")


@pytest.mark.slow
def test_cluster_rolls_a_large_backlog_by_size(place):
    job = Delivering(place, 'log():map(function(r) return { k = r.k, n = r.n, x = ("x"):rep(9000) } '
                     'end):to_files("out", { roll = "20MiB" })\nlog():to_files("now")')
    job.send(WORDS * 25).start("a")
    job.check_log(Taker(place / "now"))
    job.wait_until(lambda: len(list(place.folder.glob("out/part-*"))) == 2, "two files are full")
    job.stop("a")
    sizes = [path.stat().st_size >> 20 for path in sorted(place.folder.glob("out/part-*"))]
    check_equal(sizes[:-1], [20, 20], "MiB of the full files")
    job.check_log(Taker(place / "out"))


def test_cluster_failed_attempts_leave_no_files(place):
    job = Delivering(place, PLAIN)
    running = job.send().start("a", TIDEMILL_FAILPOINT="file_output_after_sync:enospc@1+")
    running.wait_for_text("its rows wait")
    job.stop("a")
    check_equal(list(place.folder.glob("out/.tidemill-*/2-*")), [], "staged files")


def test_cluster_reports_a_folder_that_hangs(place):
    owner = place / "out/.tidemill-mark/MARK"
    owner.parent.mkdir(parents=True)
    os.mkfifo(owner)  # opening it blocks, as on a mount whose server is gone
    job = Delivering(place, PLAIN)
    running = job.start("a", TIDEMILL_TEST_FORWARDER_HANG_MS="1000")
    running.wait_for_text("has 16 of 16")
    job.wait_until(lambda: job.send(["x"]) and "have not answered" in running.err(), "it warns")
    job.wait_until(lambda: job.figure("a", "up") == 0, "stats shows it")
    with owner.open("w"):
        owner.unlink()
    job.check_log(Taker(place / "out"))
    job.wait_until(lambda: job.figure("a", "up") == 1, "it is up again")
