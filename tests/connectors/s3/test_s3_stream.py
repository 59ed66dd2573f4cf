"""One job feeds another through a bucket."""
import signal

import pytest

from buckets import Bucket
from harness import DEBUG, check_equal
from linked import Linked


def link_through(place, bucket):
    """-> the two jobs, and a function that runs one of them"""
    url = f"{bucket.url}/mid"
    link = (f'to_files("{url}", {{ format = "stream" }})',
            f'file_stream("{url}", {{ format = "stream", %s }})')

    def once(name, *words):
        return place.run("run", "--once", *words, f"{name}.lua", env=bucket.env)

    return Linked(place, "events", 's:map("n")', "records", link=link), once


def test_a_reader_notices_an_object_that_was_deleted_unread(place):
    bucket = Bucket()
    cut, once = link_through(place, bucket)
    for n in range(5):
        cut.add({"n": n})
        once("writer").exits(0)
        if n == 0:
            once("reader").exits(0)
    keys = bucket.keys("mid/part-")
    second = bucket.get(keys[1])
    for key in keys[0], keys[1], keys[3]:
        bucket.delete(key)
    once("reader").exits(3).says("that are missing")
    bucket.put(keys[1], second)
    once("reader", "--accept-loss", f"{bucket.url}/mid").exits(0).says("that are missing")
    check_equal(cut.rows(), [0, 1, 2, 4], "the rows")


@pytest.mark.parametrize("index", [0, 1])
def test_a_reader_notices_an_object_that_was_cut_short(place, index):
    bucket = Bucket()
    cut, once = link_through(place, bucket)
    for n in 0, 2:
        cut.add({"n": n}, {"n": n + 1})
        once("writer").exits(0)
    key = bucket.keys("mid/part-")[index]
    whole = bucket.get(key)
    bucket.put(key, whole.splitlines(keepends=True)[0])
    once("reader").exits(3).says(key)
    bucket.put(key, whole)
    bucket.put("mid/archive.json", whole)
    once("reader").exits(0).says("archive.json is not read")
    check_equal(cut.rows(), [0, 1, 2, 3], "the rows")


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write",
                                       "file_output_before_rename", "file_output_after_rename",
                                       "publish_after"])
def test_a_killed_writer_leaves_no_gap_and_repeats_no_row(place, failpoint):
    bucket = Bucket()
    cut, once = link_through(place, bucket)
    for n in range(3):
        cut.add({"n": 2 * n})
        place.run("run", "--once", "writer.lua", program=DEBUG, may_die=True,
                  env={**bucket.env, "TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"}).exits(-signal.SIGKILL)
        once("reader").exits(0)
        cut.add({"n": 2 * n + 1})
        once("writer").exits(0)
    once("reader").exits(0)
    check_equal(cut.rows(), [*range(6)], "the rows")
