"""file_stream("s3://...") with a server that fails, objects that change, and kills."""
import concurrent.futures
import gzip
import itertools
import random
import re
import signal
import time

import pytest

from buckets import Bucket, Store
from harness import Place, check, check_equal, wait_until
from s3_proxy import BUSY, CUT_ANSWER, FORBIDDEN, LOST_ANSWER, SLOW, Proxy, error
from s3_reading import FETCH, LIST, Reader, lines

NUMBER = ":map(function(line) return tonumber(line:sub(1, 8)) end)"


def large(first):
    """Ten thousand numbered lines, which need two ranges."""
    return lines(*(f"{first + n:<999}" for n in range(10000)))


def test_a_source_counts_once_through_kills_of_engine_and_server(place):
    chance = random.Random(1)
    with Store() as server:
        bucket = Bucket(server)

        def put(number):
            data = lines(*range(number * 10, number * 10 + 10))
            key = f"in/day={number % 7}/{number * 7919 % 10007}"
            bucket.put(key, gzip.compress(data) if number % 50 == 0 else data)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(put, range(1000)))
        job = Reader(place, bucket.url, bucket.env,
                     'format = "text", max_bytes_per_batch = "1000B"', NUMBER)
        for kill in range(30):
            point = (None, "commit_before_write", "commit_after_write")[kill % 3]
            before = len(job.rows())
            running = job.start(**({"TIDEMILL_FAILPOINT": f"{point}:kill@2"} if point else {}))
            for number in range(1000 + kill * 5, 1005 + kill * 5):
                put(number)
            if kill % 6 == 0:
                server.kill()
                server.start()
            wait_until(lambda: not running.is_running() or len(job.rows()) > before, "it goes on")
            time.sleep(chance.random() / 10)
            running.signal(signal.SIGKILL).wait(may_die=True).exits(-signal.SIGKILL)
        job.once().exits(0)
        check_equal(sorted(job.rows()), list(range(11500)), "rows")
        check_equal(job.copies(), [], "copies that are left")


@pytest.mark.parametrize("fault", ["busy", LOST_ANSWER, CUT_ANSWER])
def test_a_source_tries_each_request_again(place, fault):
    bucket = Bucket()
    bucket.put("in/a", large(0))
    with Proxy(bucket) as proxy:
        faults = itertools.cycle([BUSY if fault == "busy" else fault, None])
        proxy.rule = lambda line: next(faults)
        job = Reader(place, bucket.url, proxy.env, steps=NUMBER)
        job.once().exits(0)
        check_equal(job.rows(), list(range(10000)), "rows")
        check_equal(len(proxy.faults), 3, "faults: of the listing and of each range")


@pytest.mark.parametrize("how", ["replaced", "removed"])
def test_a_source_reads_nothing_of_an_object_that_changes_while_it_is_fetched(place, how):
    bucket = Bucket()
    bucket.put("in/a", large(0))
    with Proxy(bucket) as proxy:
        def change(_):
            if len(proxy.requests) == 3:
                bucket.put("in/a", large(10000)) if how == "replaced" else bucket.delete("in/a")
        proxy.rule = change
        job = Reader(place, bucket.url, proxy.env, steps=NUMBER)
        job.once().exits(0).says("in/a was removed or replaced before 10000000 bytes")
        job.once().exits(0)
        check_equal(job.rows(), list(range(10000, 20000)) if how == "replaced" else [], "rows")


def test_a_source_says_what_was_removed_while_it_was_down(place):
    bucket = Bucket()
    bucket.put("in/a", lines(*"abcde"))
    job = Reader(place, bucket.url, bucket.env, 'format = "text", max_records_per_batch = 2')
    job.start("--once", TIDEMILL_FAILPOINT="commit_after_write:kill@1").wait(may_die=True)
    bucket.delete("in/a")
    job.once().exits(0).says("in/a was removed or replaced before 6 bytes")
    check_equal((job.rows(), job.copies()), (["a", "b"], []), "rows and copies")


@pytest.mark.parametrize("point", ["commit_write", "spill_write"])
def test_a_source_goes_on_after_a_full_disk(place, point):
    bucket = Bucket()
    for number in range(70):  # more than stay open
        bucket.put(f"in/{number:02}", lines(number))
    job = Reader(place, bucket.url, bucket.env, steps=NUMBER)
    job.once(TIDEMILL_FAILPOINT=f"{point}:enospc@1").exits(0).says("space|full")
    check_equal(job.rows(), list(range(70)), "rows")


def test_a_source_names_what_is_wrong_with_its_bucket(place):
    bucket = Bucket()
    Reader(place, "s3://no-such", bucket.env).start().wait().exits(1).says("no-such.*bucket")
    with Proxy(bucket) as proxy:
        job = Reader(place, bucket.url, proxy.env)
        proxy.fail(FORBIDDEN, times=1)
        job.once().exits(1).says("AccessDenied")
        bucket.put("in/a", b"a\n")
        bucket.put("in/b", b"b\n")
        job.once(TIDEMILL_TEST_OBJECTS="1").exits(1).says("more than 1 objects")
        proxy.fail(BUSY)
        job.once(TIDEMILL_TEST_S3_READ_MS="200").exits(1).says("SlowDown")


def test_a_source_reads_the_others_if_one_object_is_forbidden(place):
    bucket = Bucket()
    for key in "abc":
        bucket.put(f"in/{key}", lines(key))
    with Proxy(bucket) as proxy:
        proxy.fail(FORBIDDEN, "/in/b$")
        job = Reader(place, bucket.url, proxy.env)
        job.start().wait_for_text("in/b.*AccessDenied.*left out for now")
        job.wait_for_rows(2)
        proxy.heal()
        job.wait_for_rows(3)
        check_equal(job.rows(), list("acb"), "rows")


def test_a_source_that_is_refused_all_objects_fails_with_once(place: Place) -> None:
    bucket = Bucket()
    for key in "abc":
        bucket.put(f"in/{key}", lines(key))
    with Proxy(bucket) as proxy:
        proxy.fail(FORBIDDEN, FETCH)
        job = Reader(place, bucket.url, proxy.env)
        job.once().exits(1).says(r"each object .* is refused \(3 in all.*s3:GetObject")
        proxy.heal()
        proxy.fail(FORBIDDEN, "/in/b$")
        job.once().exits(0).says("in/b.*left out for now")
        job.once().exits(1).says("1 in all")
        job.once("--skip-file", f"{bucket.url}/in/b").exits(0)
    check_equal(job.rows(), list("ac"), "rows")


@pytest.mark.parametrize("which", ["all", "new ones", "one"])
def test_a_source_that_is_refused_each_object_has_an_outage(place: Place, which: str) -> None:
    def is_up() -> bool:
        return job.stats()["sources"][0]["up"] == 1
    bucket = Bucket()
    bucket.put("in/a", lines("a"))
    with Proxy(bucket) as proxy:
        job = Reader(place, bucket.url, proxy.env)
        running = job.start()
        job.wait_for_rows(1)
        proxy.fail(FORBIDDEN, FETCH if which == "all" else "/in/[^a]$")
        refused = "bcd" if which == "new ones" else "b"
        for key in refused:
            bucket.put(f"in/{key}", lines(key))
            running.wait_for_text(f"in/{key}.*left out for now")
        check_equal(is_up(), which == "one", "whether it is up")
        proxy.heal()
        bucket.put("in/e", lines("e"))
        job.wait_for_rows(len(refused) + 2)
        check(is_up(), "it is still down")
        check(which == "one" or job.rows() == list(f"a{refused}e"), "the order: {}", job.rows())


def test_a_source_asks_less_often_for_many_archived_objects(place):
    bucket = Bucket()
    for number in range(150):
        bucket.put(f"in/{number}", b"a\n")
    with Proxy(bucket) as proxy:
        proxy.fail(error(403, "InvalidObjectState"), FETCH)
        job = Reader(place, bucket.url, proxy.env)
        job.start().wait_for_text("archived")
        wait_until(lambda: len(proxy.faults) > 300, "it tries again")
        job.stop()
        again = [at for at, line in enumerate(proxy.requests) if re.search(FETCH, line)][300]
        listings = [r for r in proxy.requests[:again] if re.search(LIST, r) and "max-keys" not in r]
        check_equal(len(listings), 1 + 15, "listings until then")


def test_a_source_reads_on_once_when_a_listing_misses_an_object(place):
    bucket = Bucket()
    bucket.put("in/a", lines(*"abc"))
    job = Reader(place, bucket.url, bucket.env, 'format = "text", max_records_per_batch = 2')
    job.start("--once", TIDEMILL_FAILPOINT="commit_after_write:kill@1").wait(may_die=True)
    bucket.delete("in/a")
    bucket.put("in/b", lines("x"))
    job.start()
    job.wait_for_rows(3)
    bucket.put("in/a", lines(*"abc"))
    bucket.put("in/c", lines("y"))
    job.wait_for_rows(5)
    check_equal(job.rows(), list("abxcy"), "rows")


@pytest.mark.parametrize("how", ["live", "once"])
def test_a_source_stops_while_its_server_hangs(place, how):
    bucket = Bucket()
    with Proxy(bucket) as proxy:
        proxy.fail(SLOW)
        job = Reader(place, bucket.url, proxy.env, 'format = "text", timeout = "1h"')
        running = job.start(*(["--once"] if how == "once" else []))
        wait_until(lambda: proxy.faults, "it asks")
        job.stats()
        running.signal(signal.SIGINT).wait().says_not("0 files")


OUTAGES = {"busy": (BUSY, LIST), "forbidden": (FORBIDDEN, ""), "slow": (SLOW, LIST),
           "objects": (BUSY, FETCH), "forbidden objects": (FORBIDDEN, FETCH)}


@pytest.mark.parametrize("name", OUTAGES)
def test_a_source_closes_no_window_in_an_outage(place, name):
    bucket = Bucket()
    bucket.put("in/a", b"900\n")
    with Proxy(bucket) as proxy:
        def begin_outage(line):
            if re.search(FETCH, line):
                bucket.put("in/b", b"950\n")
                proxy.fail(*OUTAGES[name])
        proxy.rule = begin_outage
        job = Reader(place, bucket.url, proxy.env,
                     'format = "text", order = "name", timeout = "3s"',
                     ':event_time(function(t) return 1.7e12 + t end, '
                     '{ max_delay = "1ms", idle = "300ms" })'
                     ':map_to_pair(function() return "k", 1 end):tumbling("1s"):count()',
                     'job:rate_stream { rows_per_second = 10 }:to_files("ticks")')
        running = job.start()
        wait_until(lambda: proxy.faults, "the outage begins")
        job.wait_for_rows(len(job.rows("ticks")) + 20, "ticks")
        if name != "slow":
            running.wait_for_text("the job tries again")
            wait_until(lambda: [source["up"] for source in job.stats()["sources"]] == [0, 1],
                       "only the bucket is down")
        check(not job.rows(), "a window has closed")
        proxy.heal()
        job.wait_for_rows(1)
        check_equal([row[1] for row in job.rows()], [2], "counts")


def test_a_source_skips_the_object_that_it_waits_for(place):
    bucket = Bucket()
    for key in "ab":
        bucket.put(f"in/{key}", lines(key))
    with Proxy(bucket) as proxy:
        proxy.fail(BUSY, "/in/a$")
        job = Reader(place, bucket.url, proxy.env)
        job.start().wait_for_text("the job tries again")
        job.command("reload", "job", "--skip-file", f"{bucket.url}/in/a").exits(2).says("stop the")
        job.stop()
        job.start("--skip-file", f"{bucket.url}/in/a")
        job.wait_for_rows(1)
        job.write(steps=":map(function(line) return line end)")
        job.command("reload", "job").exits(0)
        check_equal(job.rows(), ["b"], "rows")
