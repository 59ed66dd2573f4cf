"""Servers that differ from AWS, as their documents and bug reports describe them: a proxy changes
the answers of the real server."""
import gzip
import random
import re
import signal
import time
from collections.abc import Callable

import pytest

from buckets import Bucket
from harness import Place, check, check_equal, wait_until
from s3_proxy import FORBIDDEN, Answer, Handler, Proxy, error
from s3_reading import FETCH, Reader, lines
from test_s3_output import Job
from test_s3_source_faults import NUMBER, large

Ask = Callable[[], Answer]
MARK = "out +=潮/.tidemill-mark/MARK"


def refusal(status: int, code: str) -> Answer:
    body = error(status, code)[1]
    return status, [("Content-Length", str(len(body)))], body


def writes_mark(request: Handler) -> bool:
    return request.command == "PUT" and request.path.endswith("MARK")


def test_output_goes_to_a_server_that_takes_only_bare_etags(place: Place) -> None:
    def as_ceph(request: Handler, ask: Ask) -> Answer:
        is_quoted = request.command == "PUT" and '"' in request.headers.get("If-Match", "")
        return refusal(412, "PreconditionFailed") if is_quoted else ask()
    job = Job(place)
    with Proxy(job.bucket) as proxy:
        job.env, proxy.edit = proxy.env, as_ceph
        job.feed(8)
        first = job.start()
        wait_until(lambda: len(job.parts()) == 4, "the rows are there")
        job.check()
        job.once("--data", "other", "--adopt", job.url).exits(0).says_not("has changed")
        parts = job.parts()
        job.feed(8)
        first.wait().exits(3).says("--adopt")
    check_equal(job.parts(), parts, "parts")


class R2:
    """Takes one write of the mark a second."""

    def __init__(self) -> None:
        self.written, self.too_soon = -1.0, 0

    def __call__(self, request: Handler, ask: Ask) -> Answer:
        if writes_mark(request):
            if time.monotonic() - self.written < 1:
                self.too_soon += 1
                return refusal(429, "TooManyRequests")
            self.written = time.monotonic()
        return ask()


@pytest.mark.parametrize("roll", ["nil", '"1B"'])
def test_output_writes_its_mark_once_a_second(place: Place, roll: str) -> None:
    """An output that must catch up hurries, but only until the server objects."""
    job, as_r2 = Job(place), R2()
    job.write(f"roll = {roll}", "max_records_per_batch = 1")
    job.feed(5)
    with Proxy(job.bucket) as proxy:
        job.env, proxy.edit = proxy.env, as_r2
        job.once().exits(0).says_not("warning")
        job.feed(1)
        job.once().exits(0).says_not("warning")
    job.check()
    check(as_r2.too_soon <= (roll != "nil"), "{} writes came too soon", as_r2.too_soon)


@pytest.mark.parametrize("what", ["a short roll", "a large file"])
def test_output_keeps_the_pace_of_its_mark_with(place: Place, what: str) -> None:
    job, as_r2 = Job(place, 'roll = "100ms"'), R2()
    with Proxy(job.bucket) as proxy:
        job.env, proxy.edit = proxy.env, as_r2
        if what == "a large file":
            job.feed(40, pad=450_000)
        else:
            running = job.start()
            while len(job.parts()) < 2:
                job.feed(1)
                time.sleep(0.05)
            running.signal(signal.SIGTERM).wait().exits(0)
        job.once().exits(0)
    job.check()
    check_equal(as_r2.too_soon, 0, "writes that came too soon")


def test_output_that_waits_for_its_turn_notices_another_writer(place: Place) -> None:
    def take_over(request: Handler, ask: Ask) -> Answer:
        answer = ask()
        if writes_mark(request) and request.headers["If-Match"]:
            job.bucket.put(MARK, b"0 0123456789abcdef\n0\n")
        return answer
    job = Job(place)
    job.feed(4)
    with Proxy(job.bucket) as proxy:
        job.env, proxy.edit = proxy.env, take_over
        job.once().exits(3).says("--adopt")
    check_equal(job.parts(), [], "parts")


def test_output_leaves_one_version_of_its_mark(place: Place) -> None:
    def count_versions(key: str) -> int:
        found = job.bucket.client.list_object_versions(Bucket=job.bucket.name, Prefix=key)
        return sum(version["Key"] == key for version in found["Versions"])
    job = Job(place)
    job.bucket.client.put_bucket_versioning(Bucket=job.bucket.name,
                                            VersioningConfiguration={"Status": "Enabled"})
    for _ in range(2):
        job.bucket.put(MARK + "2", b"of somebody else")
    with Proxy(job.bucket) as proxy:
        job.env = proxy.env
        proxy.fail(FORBIDDEN, "^DELETE")
        job.feed(4)
        job.once().exits(0).says("pile up.*s3:DeleteObjectVersion.*lifecycle")
        check_equal((count_versions(MARK), len(proxy.faults)), (3, 1), "versions and refusals")
        proxy.heal()
        job.feed(4)
        job.once().exits(0).says_not("warning")
    job.check()
    check_equal((count_versions(MARK), count_versions(MARK + "2")), (1, 2), "versions")


@pytest.mark.gate
def test_output_asks_once_for_versions_that_the_server_does_not_list(place: Place) -> None:
    """R2 gives each write the id of a version, but keeps none."""
    job = Job(place)
    job.bucket.client.put_bucket_versioning(Bucket=job.bucket.name,
                                            VersioningConfiguration={"Status": "Enabled"})
    job.feed(4)
    with Proxy(job.bucket) as proxy:
        job.env = proxy.env
        proxy.fail(error(501, "NotImplemented"), "versions")
        job.once().exits(0).says_not("warning")
    check_equal(len(proxy.faults), 1, "listings of versions")


@pytest.mark.parametrize("how", [
    "unless asked", "and has no ranges", "always", "always, with another ETag"])
def test_a_source_reads_objects_that_the_server_unpacks(place: Place, how: str) -> None:
    def as_gcs(request: Handler, ask: Ask) -> Answer:
        data = stored.get(request.path.rpartition("/")[2])
        is_asked = "gzip" in request.headers.get("Accept-Encoding", "") and "always" not in how
        if data is None or (is_asked and how == "unless asked"):
            return ask()
        etag = dict((name.lower(), value) for name, value in ask()[1])["etag"]
        weak = f"W/{etag}" if how == "always" else 'W/"another"'
        return 200, [("ETag", etag if is_asked else weak)], (
            data if is_asked else gzip.decompress(data))
    bucket = Bucket()
    padded = lines(*(f"{n:<8}{random.randbytes(500).hex()}" for n in range(2, 9002)))
    stored = {"b": gzip.compress(lines(1)), "c.gz": gzip.compress(padded, 0)}
    if how == "always":  # one is packed twice, and one better than the job does it
        stored |= {"d.gz": gzip.compress(gzip.compress(lines(9002))),
                   "e": gzip.compress(lines(*range(9003, 20000)), 9)}
    for key, data in {"a": lines(0), **stored}.items():
        bucket.put(f"in/{key}", data)
    with Proxy(bucket) as proxy:
        proxy.edit = as_gcs
        job = Reader(place, bucket.url, proxy.env, steps=NUMBER)
        result = job.once().exits(0).says_not("replaced")
        job.once().exits(1 if "ETag" in how else 0)
        if "ETag" in how:
            result.says("2 files were left out.*Content-Encoding")
        else:
            job.command("diff", "job").exits(0).says_not("replaced")
    count = {"always": 20000, "always, with another ETag": 1}.get(how, 9002)
    check_equal(sorted(job.rows()), list(range(count)), "rows")


@pytest.mark.gate("stays")
@pytest.mark.parametrize("how", ["stays", "is replaced"])
def test_a_source_reads_an_object_that_is_listed_with_another_etag(place: Place, how: str) -> None:
    def as_gateway(request: Handler, ask: Ask) -> Answer:
        if how == "is replaced" and len(proxy.requests) == 2:
            bucket.put("in/a", large(10000))
        status, headers, body = ask()
        return status, [(name, '"0x' + value[1:] if name.lower() == "etag" else value)
                        for name, value in headers], body
    bucket = Bucket()
    bucket.put("in/a", large(0))
    with Proxy(bucket) as proxy:
        proxy.edit = as_gateway
        job = Reader(place, bucket.url, proxy.env, steps=NUMBER)
        check_equal("replaced" in job.once().exits(0).err, how != "stays", "the warning")
        job.once().exits(0)
    first = 0 if how == "stays" else 10000
    check_equal(job.rows(), list(range(first, first + 10000)), "rows")


@pytest.mark.parametrize("code", ["ThrottlingException", "KMS.ThrottlingException"])
def test_a_source_waits_when_it_is_throttled_with_status_400(place: Place, code: str) -> None:
    bucket = Bucket()
    bucket.put("in/a", b"a\n")
    with Proxy(bucket) as proxy:
        proxy.fail(error(400, code), FETCH, times=3)
        job = Reader(place, bucket.url, proxy.env)
        job.once().exits(0).says_not("left out")
    check_equal((job.rows(), len([r for r in proxy.requests if re.search(FETCH, r)])), (["a"], 4),
                "rows and requests")
