"""to_files into a bucket: each row once, through kills and the server's faults."""
import collections
import json
import random
import re
import shutil
import signal
import time

import pytest

import duck
import file_rows
import stepping
from buckets import Bucket, Store
from harness import DEBUG, REPOSITORY, check, check_equal, wait_until
from s3_proxy import BUSY, FORBIDDEN, LOST_ANSWER, LOST_REQUEST, SLOW, Proxy

VALUES = ("a b", "a=b", "a+b", "潮汐")


class Job:
    def __init__(self, place, options='partition_by = "p"', bucket=None):
        self.place, self.bucket, self.count = place, bucket or Bucket(), 0
        self.url, self.env = f"{self.bucket.url}/out +=潮", self.bucket.env
        self.write(options)
        (place / "in").mkdir()

    def write(self, options, reading=""):
        self.place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("job", {{ batch = "50ms" }})
job:file_stream("in", {{ format = "json", {reading} }})
   :to_files("{self.url}", {{ {options} }})
return job
""")

    def feed(self, count, pad=0):
        """@param pad: random bytes in each row of one partition"""
        rows = [{"n": n, "p": VALUES[n % 4], "pad": random.randbytes(pad * (n % 4 == 0)).hex()}
                for n in range(self.count, self.count + count)]
        self.count += count
        self.place.write("next", "".join(json.dumps(row) + "\n" for row in rows)).rename(
            self.place / f"in/{self.count:09d}.json")

    def start(self, *more):
        return self.place.start("run", *more, "job.lua", env=self.env)

    def once(self, *more):
        return self.start("--once", *more).wait()

    def kill_at(self, failpoint, *more):
        self.place.run("run", "--once", *more, "job.lua", program=DEBUG, may_die=True,
                       env={**self.env, "TIDEMILL_FAILPOINT": failpoint}).exits(-signal.SIGKILL)

    def parts(self):
        return [key for key in self.bucket.keys() if "/part-" in key]

    def rows(self):
        rows = [{**row, **file_rows.partition_of(key)} for key in self.parts()
                for row in file_rows.rows_of(key, self.bucket.get(key))]
        return sorted([int(row["n"]), row["p"]] for row in rows)

    def wanted(self):
        return [[n, VALUES[n % 4]] for n in range(self.count)]

    def check(self):
        check_equal(self.rows(), self.wanted(), "rows")
        check_equal(self.bucket.open_uploads(), [], "open uploads")


@pytest.mark.parametrize("case", [(name, roll) for roll in ("nil", '"10KiB"') for name in (
    "commit_before_write", "commit_after_write", "file_output_before_rename",
    "file_output_after_rename", "publish_after")])
def test_output_to_a_bucket_survives_a_kill(place, case):
    job = Job(place, f'format = "csv", compress = "gzip", partition_by = "p", roll = {case[1]}')
    job.feed(1000)
    job.kill_at(f"{case[0]}:kill@2", "--option", "batch_bytes=4KiB")
    job.once().exits(0)
    job.check()


def test_output_to_a_bucket_survives_503_and_lost_answers(place):
    job, chance = Job(place, 'partition_by = { "p", "n" }, roll = "1h"'), random.Random(1)
    job.feed(250)
    with Proxy(job.bucket) as proxy:
        proxy.fail(LOST_ANSWER, "PUT .*MARK", times=2)
        proxy.rule = lambda line: chance.choice([BUSY, LOST_ANSWER, LOST_REQUEST] + [None] * 20)
        job.env = proxy.env
        job.once().exits(0).says("keeps trying")
    check(len(proxy.faults) > 10, "only {} faults", len(proxy.faults))
    job.check()


@pytest.mark.parametrize("options", ((), ("--fresh",)))
def test_output_that_is_killed_between_parts_leaves_no_upload_open(place, options):
    job = Job(place, 'part_size = "5MiB", roll = "1h"')
    job.feed(24, pad=2**20)
    with Proxy(job.bucket) as proxy:
        proxy.fail(SLOW, "partNumber=2", times=1)
        job.env = proxy.env
        running = job.start("--once")
        wait_until(lambda: proxy.faults, "the second part is sent")
        running.kill()
        check_equal((len(job.bucket.open_uploads()), job.parts()), (1, []), "uploads and parts")
        job.once(*options).exits(0)
    job.check()


@pytest.mark.parametrize("case", (
    (FORBIDDEN, "AccessDenied|403"), (BUSY, "SlowDown|503"), (SLOW, "keeps trying")))
def test_output_that_waits_for_a_bucket_shares_its_files(place, case):
    job = Job(place, 'timeout = "2s"')
    with Proxy(job.bucket) as proxy:
        job.env = proxy.env
        job.feed(1)
        running = stepping.start(place, "job.lua", env=job.env)
        running.try_advance()
        wait_until(job.parts, "a part is there")
        proxy.fail(case[0])
        for _ in range(15):
            job.feed(10)
            check_equal(running.try_advance().get("records"), 10, "records of a batch")
        running.wait_for_text(case[1])
        proxy.heal()
        wait_until(lambda: "unpublished" not in running.try_advance(ms=0), "the bucket works again")
        running.advance()  # closes the file in which rows have collected
    job.check()
    check(len(job.parts()) <= 5, "{} parts", len(job.parts()))


def test_output_goes_on_after_its_newest_rows_were_dropped(place):
    job = Job(place, 'backlog = "1MiB", when_full = "drop_oldest"')
    with Proxy(job.bucket) as proxy:
        job.env = proxy.env
        proxy.fail(BUSY, "part-")
        job.feed(4)
        running = job.start()
        running.wait_for_text("keeps trying")
        job.feed(4, pad=2**20)
        running.wait_for_text("dropped")
        proxy.heal()
        job.feed(4)
        wait_until(lambda: job.rows()[-4:] == job.wanted()[-4:], "later rows arrive")


def test_output_goes_on_without_the_right_to_abort_uploads(place):
    job = Job(place, 'roll = "1h"')
    job.feed(12, pad=2**20)
    with Proxy(job.bucket) as proxy:
        job.env = proxy.env
        proxy.fail(BUSY, "PUT .*part-", times=5)
        proxy.fail(FORBIDDEN, "GET .*uploads")
        job.start("--once").wait().exits(0).says("may stay open")
    job.check()


def test_output_that_rolls_is_sent_whole_at_a_stop(place):
    job = Job(place, 'partition_by = "p", roll = "1h"')
    job.feed(4)
    with Proxy(job.bucket) as proxy:
        job.env, proxy.rule = proxy.env, lambda line: time.sleep(1.5 * ("part-" in line))
        running = job.start()
        wait_until(lambda: list(place.folder.glob(".tidemill/job/outbox/open-*")), "rows roll")
        running.signal(signal.SIGINT).wait().exits(0).says("still being written")
    job.check()


def test_output_to_a_wrong_bucket_ends_the_job_at_its_start(place):
    job = Job(place)
    job.feed(5)
    job.env = {**job.bucket.env, "AWS_SECRET_ACCESS_KEY": "wrong"}
    job.once().exits(1).says("to_files at job.lua:4", "secret")
    job.env, url, job.url = job.bucket.env, job.url, "s3://no-such-bucket/x"
    job.write("")
    job.once().exits(1).says("NoSuchBucket|does not exist")
    job.url = url
    job.write("")
    job.once().exits(0)
    job.check()


def test_output_of_a_job_that_has_lost_its_bucket_stops(place):
    job = Job(place)
    job.feed(8)
    first = job.start()
    wait_until(lambda: len(job.parts()) == 4, "the rows are there")
    job.once("--data", "other").exits(3).says("--adopt")
    job.once("--data", "other", "--adopt", job.url).exits(0)
    parts = job.parts()
    job.feed(8)
    first.wait().exits(3).says("--adopt")
    check_equal(job.parts(), parts, "parts")


def test_output_of_an_old_copy_is_refused_and_never_passes_for_sent(place):
    job = Job(place)
    job.feed(4)
    job.once().exits(0)
    shutil.copytree(place / ".tidemill/job", place / "copy")
    job.feed(4)
    job.once().exits(0)
    job.feed(4)
    job.once("--data", "copy").exits(3).says("--publish-again")
    job.once("--data", "copy", "--publish-again", job.url).exits(0)
    check_equal(job.rows(), sorted(job.wanted() + job.wanted()[4:8]), "rows")


def test_output_that_rolls_goes_to_its_old_prefix_when_the_script_changes(place):
    job = Job(place, 'roll = "1h"')
    job.feed(1000)
    job.kill_at("commit_before_write:kill@3", "--option", "batch_bytes=4KiB")
    job.url = f"{job.bucket.url}/new"
    job.write("")
    job.once().exits(0).says("no longer writes to")
    job.check()
    check_equal(len({key.split("/")[0] for key in job.parts()}), 2, "prefixes")


def test_output_survives_30_kills_of_the_job_and_5_of_the_server(place):
    chance = random.Random(1)
    with Store() as server:
        job = Job(place, 'format = "parquet", partition_by = "p", part_size = "5MiB"',
                  Bucket(server))
        for kill in range(30):
            count = len(job.parts())
            job.feed(400, pad=64000 if kill % 6 == 0 else 10)
            running = job.start()
            if kill % 2:
                wait_until(lambda: len(job.parts()) > count, "another part is there")
            job.feed(100)
            time.sleep(chance.uniform(0, 0.3))
            if kill % 6 == 0:
                server.kill()
                server.start()
            check(running.kill(), "it has ended: {}", running.err())
        job.once().exits(0)
        job.bucket.download(place / "got", "out +=潮")
        check_equal(job.bucket.uploads_on_disk(), [], "open uploads")
    check_equal(duck.query(place, "SELECT n, p FROM 'got/*/*.parquet' ORDER BY n"), job.wanted(),
                "rows")


def test_output_of_binary_rows_has_their_bytes(place):
    job = Job(place, """roll = "1h", format = mill.format { name = "n", frame = { size = 1 },
        encode = function(e) return string.char(e.n) end }""")
    job.feed(256)
    job.once().exits(0)
    check_equal(b"".join(map(job.bucket.get, job.parts())), bytes(range(256)), "the objects")


def test_output_of_the_example_answers_its_query(place):
    bucket, script = Bucket(), REPOSITORY / "scripts/access_archive.lua"
    place.run("run", "--once", "--set", f"output={bucket.url}/web", script, env=bucket.env).exits(0)
    bucket.download(place / "logs")
    text = "".join(p.read_text() for p in (REPOSITORY / "scripts/data/access").iterdir())
    counts = collections.Counter(re.findall(r'\[(\d+)/Oct/2026.*HTTP/1.1" (\d+)', text))
    query = re.search("SELECT .*", script.read_text())[0].replace("s3://", "")
    check_equal(duck.query(place, query), sorted(
        [f"2026-10-{day}", int(status), n] for (day, status), n in counts.items()), "rows")
