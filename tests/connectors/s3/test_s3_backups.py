"""`backup` and `restore` with S3. The proxy counts what is sent, and chooses the moment of a kill.
The oracles are the job's own files, and the lines that a restored job writes."""
import contextlib
import hashlib
import itertools
import os
import random
import re
import shutil
import signal
import subprocess
import threading
import time

import pytest

import jobs
from buckets import SECRET, Bucket, Store
from harness import DEBUG, check, check_equal, wait_until
from s3_proxy import BUSY, CUT_ANSWER, ETAG, FORBIDDEN, LOST_ANSWER, LOST_REQUEST, SLOW, Proxy
from services import Service

JOB = """local mill = require "tidemill"
local job = mill.job("job", {batch = "20ms"})
job:text_file_stream("in"):map(function(s) return assert(tonumber(s)) end)
   :to_files("out", {format = "text", roll = "1h"})
return job
"""
PREFIX = "night ly=+备份/"
SLAB, LIST = r"\S*/[0-9a-f]{64}$", r"\S*/job-\w+Z$"
LARGE = ".tidemill/job/given_up/large"
MIB = 2**20


class Vault(Proxy):
    """A job that has read one file, and a folder for its backups."""

    def __init__(self, place, server=None):
        self.place, self.bucket, self.portions = place, Bucket(server), 0
        super().__init__(self.bucket)
        self.url = f"{self.bucket.url}/{PREFIX}"
        place.write("job.lua", JOB)
        self.work()

    def feed(self):
        lines = "".join(f"{self.portions * 100 + n}\n" for n in range(100))
        (self.place / "in").mkdir(exist_ok=True)
        self.place.write("next", lines + "bad\n").rename(self.place / f"in/{self.portions}")
        self.portions += 1

    def work(self, *options):
        self.feed()
        self.place.run("run", "--once", *options, "job.lua").exits(0)

    def start(self, *words, hooks=None, **how):
        """@param hooks: variables that only the debug build reads"""
        how.update({"program": DEBUG} if hooks else {})
        return self.place.start(*words, env={**self.env, **(hooks or {})}, **how)

    def run(self, *words, **how):
        return self.start(*words, **how).wait()

    def back_up(self, *options, **how):
        return self.run("backup", "job", self.url, *options, **how)

    def verify(self):
        return self.run("backup", "--verify", self.url)

    def names(self):
        return [key[len(PREFIX):] for key in self.bucket.keys(PREFIX + "job-")]

    def slabs(self):
        return {key[-64:]: key for key in self.bucket.keys() if re.search(SLAB, key)}

    def check_no_waste(self):
        lists = b"".join(self.bucket.objects(PREFIX + "job-").values()).decode()
        check_equal(set(self.slabs()), set(re.findall("^piece (.*)", lists, re.M)), "slabs")
        check_equal(self.bucket.open_uploads(), [], "open uploads")

    def check_restore(self, name=""):
        shutil.rmtree(self.place / ".tidemill")
        self.run("restore", self.url + name, "job", "--publish-again").exits(0)
        self.work()
        check_equal(sorted(map(int, jobs.lines_out(self.place))), list(range(100 * self.portions)),
                    "lines")

    @contextlib.contextmanager
    def held_at(self, pattern, *words, after=0, **how):
        """A command that waits at such a request until the block ends, or that has ended."""
        reached, released, numbers = threading.Event(), threading.Event(), itertools.count()

        def hold(line):
            if re.search(pattern, line) and next(numbers) == after:
                reached.set()
                released.wait()
                return None if running.is_running() else LOST_REQUEST
        self.rule = hold
        running = self.start(*words, "--s3-option", "timeout=1h", **how)
        try:
            wait_until(lambda: reached.is_set() or not running.is_running(), "the request")
            self.heal()
            yield running
        finally:
            released.set()


def tree(folder):
    return {path: path.read_bytes() for path in folder.rglob("*")
            if path.is_file() and path.name != "LOCK"}


def test_backup_sends_only_what_is_new(place):
    data = random.Random(1).randbytes(9 * MIB)
    with Vault(place) as v:
        place.write(LARGE, data[:8 * MIB])
        place.write(LARGE + " %empty\n", "")
        v.back_up().exits(0).says("is a backup of .tidemill/job, up to batch 1", "sent 8")
        v.work()
        place.append(LARGE, data[8 * MIB:])
        v.bytes_sent = 0
        check_equal(v.back_up("--verify", "-q").exits(0).err, "", "what cron gets")
        check(MIB < v.bytes_sent < 1.2 * MIB, "{} bytes were sent", v.bytes_sent)
        v.verify().exits(0).says("sound, up to batch 1", "sound, up to batch 2")
        files = tree((place / LARGE).parent)
        v.check_restore()
        check(tree((place / LARGE).parent) == files, "the files differ")
        v.check_restore(v.names()[0])
        check((place / LARGE).read_bytes() == data[:8 * MIB], "it is not the older file")


def test_backup_of_a_running_job_has_its_open_file(place):
    with Vault(place) as v:
        job = place.start("run", "job.lua")
        wait_until(lambda: place.run("stats", "job").code == 0, "the job has its data directory")
        v.feed()
        wait_until(lambda: "to batch 1\n" not in v.back_up("--verify").exits(0).err, "a batch")
        v.run("restore", v.url, "job").exits(3).says("a job runs")
        v.feed()
        job.signal(signal.SIGTERM).wait().exits(0)
        v.check_restore()


def test_backup_has_the_beginning_of_files_that_grow_meanwhile(place):
    def send(line):
        job.process.stdin.write(line)
        job.process.stdin.flush()
        wait_until(lambda: line in job.out(), "the line is committed")
    with Vault(place) as v:
        place.write("live.lua", f"""local job = require("tidemill").job("live", {{batch = "20ms"}})
local lines = job:stdin()
lines:to_stdout({{format = "text"}})
lines:to_files("{v.bucket.url}/rows", {{format = "text", roll = "1h"}})
return job""")
        job = v.start("run", "live.lua", stdin=subprocess.PIPE)
        send(b"before\n")
        with v.held_at("PUT .*lock", "backup", "live", v.url, "--verify") as running:
            send(b"after\n")
        running.wait().exits(0)
        job.kill()
        shutil.rmtree(place / ".tidemill")
        v.run("restore", v.url, "live").exits(0)
        v.run("run", "live.lua", stdin=subprocess.DEVNULL).exits(0)
        check_equal(list(v.bucket.objects("rows/part-").values()), [b"before\n"], "rows")


def test_backup_is_not_called_damaged_when_another_server_answers(place):
    with Vault(place) as v:
        v.back_up().exits(0)
        v.fail((200, b"<html>Down for maintenance</html>"), "GET " + LIST)
        v.back_up("--keep", 2).says_not("Until you remove it").exits(1).says("not an S3 response")
        v.verify().exits(1).says_not("damaged")


def test_backup_to_another_kind_of_url_does_not_stay_on_this_disk(place):
    with Vault(place) as v:
        for url in "s3a://b/p", "S3://b", "gs://b", "s3:/b":
            v.run("backup", "job", url).exits(2).says("s3://BUCKET/PREFIX")
            v.run("backup", "job", "--into", url).exits(2)
        v.run("backup", "job", "--into", "./gs://b").exits(0)
        v.run("backup", "job", "--into", "gs://b").exits(0)


def test_backup_frees_its_lease_at_a_signal(place):
    """Else a backup after a reboot, or of the restored job, would wait for ten minutes."""
    with Vault(place) as v:
        with v.held_at("PUT " + SLAB, "backup", "job", v.url) as running:
            running.signal(signal.SIGTERM).wait(may_die=True)
        wait_until(lambda: list(v.bucket.objects().values()) == [b"free\n"], "it is free")


def test_backup_keep_removes_only_what_is_its_own(place):
    with Vault(place) as v:
        v.back_up().exits(0)
        v.bucket.put(PREFIX + "notes", "text")
        others = v.bucket.objects()
        v.work("--fresh")
        for _ in range(3):
            before = v.names()
            v.work()
            said = v.run("backup", "job", "--into", v.url, "--keep", 2).exits(0)
        said.says("removed 1 old backup", "leaves 1 backup")
        check_equal(v.names()[:-1], [before[0], before[2]], "older backups")
        check(others.items() < v.bucket.objects().items(), "something else is removed")
        v.check_no_waste()
        v.run("restore", v.url, "job").exits(2).says("backups of 2 data directories")
        slabs = set(v.slabs())
        v.bucket.put(PREFIX + before[2], "damaged")
        v.back_up("--keep", 1).exits(0).says("frees no space")
        check(slabs <= set(v.slabs()), "slabs of the damaged list are removed")
        v.verify().exits(3).says("1 of 3 backups failed")


def test_backup_damage_is_named_refused_and_fixed(place):
    with Vault(place) as v:
        place.write(LARGE, "good")
        v.back_up().exits(0)
        key = v.slabs()[hashlib.sha256(b"good").hexdigest()]
        for bad, options in (None, []), (b"", []), (bytes(5 * MIB), []), (b"evil", ["--verify"]):
            v.bucket.delete(key) if bad is None else v.bucket.put(key, bad)
            before = tree(place / ".tidemill")
            v.verify().exits(3).says("given_up/large: its slab")
            v.run("restore", v.url, "job").exits(3).says("nothing is restored")
            check(tree(place / ".tidemill") == before, "the job has changed")
            v.back_up("--keep", 1, *options).exits(0)
            check_equal(v.bucket.get(key), b"good", "the slab")
        names = v.names()
        v.fail((200, b"evil", ETAG), "GET " + SLAB)
        v.back_up("--keep", 1, "--verify").exits(3).says("no new backup.*not what was sent")
        v.heal()
        next(place.folder.glob(".tidemill/job/dead_letters/*.json*")).write_text("{no\n")
        v.back_up("--keep", 1, "--verify").exits(3).says("job is damaged")
        check_equal(v.names(), names, "backups")
        v.back_up().exits(0)
        v.run("restore", v.url, "job").exits(3).says("dead_letters", "the backup before it is")


def test_backup_killed_at_each_write_leaves_whole_backups(place):
    with Vault(place) as v:
        for count in itertools.count():
            v.back_up("--keep", 1).exits(0).says_not("waiting")
            v.check_no_waste()
            place.write(LARGE, str(count))
            with v.held_at("^PUT|^DELETE", "backup", "job", v.url, "--keep", 1, after=count) as run:
                if not run.kill():
                    break
            v.verify().exits(0)
        check(count >= 7, "only {} kills", count)
        v.check_restore()


@pytest.mark.parametrize("name", ("SIGINT", "SIGKILL"))
def test_backup_and_restore_end_at_a_signal_while_the_server_is_silent(place, name):
    def interrupt(pattern, *words):
        with v.held_at(pattern, *words, after=2) as running:
            running.signal(signal.Signals[name]).wait(may_die=True).exits(-signal.Signals[name])
    with Vault(place) as v:
        interrupt("PUT " + SLAB, "backup", "job", v.url)
        sent = v.slabs()
        check_equal((v.names(), len(sent)), ([], 2), "backups and slabs")
        v.requests.clear()
        v.back_up().exits(0)
        check(not any(line[-64:] in sent for line in v.requests), "a slab is sent again")
        v.work()
        interrupt("GET " + SLAB, "restore", v.url, "job")
        interrupt("GET " + SLAB, "backup", "--verify", v.url)
        left = [*place.folder.glob("tidemill*"), *place.folder.glob(".tidemill/job/restore")]
        check_equal(len(left), 2 if name == "SIGKILL" else 0, "folders that are left")
        check(b"up to batch 2" in place.run("check", "job").exits(0).out, "the job has changed")
        v.run("restore", v.url, "job").exits(0).says("replaced-")


@pytest.mark.parametrize("fault", ("503", LOST_REQUEST, LOST_ANSWER, CUT_ANSWER))
def test_backup_and_restore_bear_a_fault_at_each_second_request(place, fault):
    with Vault(place) as v:
        v.back_up().exits(0)
        v.work()
        turns = itertools.cycle([BUSY if fault == "503" else fault, None])
        v.rule = lambda line: next(turns)
        v.back_up("--keep", 1).exits(0).says("trying again", "removed 1 old")
        v.check_no_waste()
        v.check_restore()


def test_backup_goes_on_after_a_kill_of_the_server(place):
    with Store() as server, Vault(place, server) as v:
        with v.held_at("PUT " + SLAB, "backup", "job", v.url, "--verify", after=2) as running:
            server.kill()
        running.wait_for_text("trying again")
        server.start()
        running.wait().exits(0)
        v.check_restore()


@pytest.mark.parametrize("data", (".tidemill/job", "copy/job"))
def test_backup_waits_for_another_of(place, data):
    with Vault(place) as v:
        shutil.copytree(place / ".tidemill", place / "copy")
        v.work()
        with v.held_at("PUT " + LIST, "backup", "job", v.url) as first:
            second = v.start("backup", "--data", data, v.url, "--keep", 2)
            second.wait_for_text("waiting for up to 10 minutes")
        first.wait().exits(0)
        second.wait().exits(0)
        check_equal(v.verify().exits(0).err.count("is sound"), 2, "backups")


@pytest.mark.gate
def test_backup_that_lost_its_lease_lists_nothing(place):
    with Vault(place) as v:
        shutil.copytree(place / ".tidemill", place / "copy")
        v.work()
        with v.held_at("PUT " + SLAB, "backup", "job", v.url, after=4) as first:
            v.run("backup", "--data", "copy/job", v.url, "--keep", 1,
                  hooks={"TIDEMILL_TEST_BUCKET_LEASE_MS": "1"}).exits(0)
        first.wait().exits(3).says("no new backup.*has taken over")
        v.verify().exits(0)


@pytest.mark.gate
def test_backup_takes_another_name_and_restore_notices_a_removal(place):
    with Vault(place) as v:
        with v.held_at("PUT " + LIST, "backup", "job", v.url) as running:
            taken = PREFIX + v.requests[-1].rpartition("/")[2]
            v.bucket.put(taken, "of another job")
        running.wait().exits(0)
        check_equal((v.bucket.get(taken), len(v.names())), (b"of another job", 2), "backups")
        v.bucket.delete(taken)
        with v.held_at("GET " + SLAB, "restore", v.url, "--data", "new/job") as running:
            v.work()
            v.back_up("--keep", 1).exits(0)
        running.wait().exits(1).says("removed while it was read").says_not("missing")


@pytest.mark.gate
def test_backup_names_what_is_wrong(place):
    with Vault(place) as v:
        one = v.url + "job-20200101T000000Z"
        for code, text, *words in (
                (1, "no new backup.*bucket does not exist", "backup", "job", "s3://missing"),
                (1, "bucket does not exist", "restore", "s3://missing", "job"),
                (1, "forbidden", "backup", "job", v.url, "--s3-option", "anonymous=true"),
                (2, "no backup of job in", "restore", v.url, "job"),
                (2, "no backup s3://", "restore", one, "job"),
                (2, "cannot be on S3", "restore", "job", v.url),
                (2, "is the name of a backup", "backup", "job", one),
                (2, "BUCKET/PREFIX", "backup", "job", "s3://"),
                (2, "endpoint", "backup", "job", v.url, "--endpoint", "127.0.0.1"),
                (2, "backup --verify", "check", v.url)):
            v.run(*words).exits(code).says(text)
        place.run("backup", "job", v.url).exits(2).says("no credentials")
        v.fail(SLOW)
        v.back_up("--s3-option", "timeout=500ms", hooks={"TIDEMILL_TEST_BUCKET_TRYING_MS": "1"}
                  ).exits(1).says("no new backup.*too slow")
        v.back_up("--endpoint", v.bucket.endpoint).exits(0)
        v.heal()
        v.fail(FORBIDDEN, "^DELETE")
        v.back_up("--keep", 1).exits(1).says("is a backup", "cannot be removed.*s3:DeleteObject")
        full = {"TIDEMILL_FAILPOINT": "backup_write:enospc@2"}
        v.run("restore", v.url, "job", hooks=full).exits(1).says("nothing is restored.*No space")
        v.run("backup", "--verify", v.url, hooks=full).exits(1).says("set TMPDIR")


def test_backup_and_restore_show_progress_on_a_terminal(place):
    with Vault(place) as v:
        for step, *words in ("sending", "backup", "job", v.url), ("fetch", "restore", v.url, "job"):
            v.env["TERM"] = "xterm"
            ours, its = os.openpty()
            with v.held_at(SLAB, *words, stderr=open(its, "wb")) as running:
                time.sleep(0.4)  # what ends sooner shows none
            running.wait().exits(0)
            with open(ours, "rb", buffering=0) as terminal:
                shown = terminal.read(4096).decode()
            check(re.search(step + r"\w*: 0 of 0 MiB", shown), "it shows {!r}", shown)


def test_backup_by_root_uses_its_key_file_and_leaves_no_files_of_its_own(place):
    bucket, s = Bucket(), Service(place, is_strangers=True)
    s.put("a")
    s.begin("--once").wait().exits(0)
    s.env.update(bucket.env, AWS_SECRET_ACCESS_KEY="",
                 AWS_SECRET_ACCESS_KEY_FILE=str(place.write("home/key", SECRET)))
    s.command("backup", "shop", bucket.url, "--verify").exits(0)
    s.command("restore", bucket.url, "shop").exits(0)
    s.check_owners()
    s.put("a")
    s.begin("--once").wait().exits(0)
    check_equal(s.sums(), {"a": 2}, "sums")
