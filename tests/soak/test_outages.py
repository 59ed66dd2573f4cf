"""One job with four outputs. Each target in turn is down for minutes, and the job is killed again
and again meanwhile. The other outputs must keep up, and all must get each row once."""
import array
import contextlib
import json
import os
import pathlib
import random
import re
import threading
import time

import pytest

import broker
import confluent_kafka
import psycopg2
import servers
import web_server
from harness import check, check_equal, wait_until

ROWS_PER_SECOND = 5000  # and a batch takes a second
DOWN_S = float(os.environ.get("TIDEMILL_SOAK_MINUTES", 30)) * 10
KILLS = 10  # in each outage
GROWTH_MAX = 32 << 20

SCRIPT = """local mill = require "tidemill"
local job = mill.job("job", {{batch = "1s"}})
local rows = job:rate_stream({{rows_per_second = {}}}):map(function(e)
   return {{n = e.value, device = "device-" .. e.value % 1000, level = e.value % 97 / 4}}
end)
{}
return job
"""


def row_of(n):
    return {"n": n, "device": f"device-{n % 1000}", "level": n % 97 / 4}


class Target:
    """Has `output` for the script, goes `down` and `up`, and tells how far it has come."""

    def __init__(self):
        self.numbers, self.wrong = array.array("q"), []

    def take(self, row):
        self.numbers.append(row["n"])
        if row != row_of(row["n"]):
            self.wrong.append(row)

    def count(self):
        return len(self.numbers)

    def check_all(self, count):
        check_equal(self.wrong[:3], [], f"wrong rows in {type(self).__name__}")
        check(self.numbers == array.array("q", range(count)), "{} has {} rows, not each of {} once",
              type(self).__name__, len(self.numbers), count)


class Files(Target):
    output = 'to_files("out", {remote = true})'

    def __init__(self, place):
        super().__init__()
        self.folder, self.away, self.read = place / "out", place / "away", set()

    def down(self):
        self.folder.rename(self.away)

    def up(self):
        self.away.rename(self.folder)

    def count(self):
        for part in sorted(set(self.folder.glob("part-*")) - self.read):
            self.read.add(part)
            for line in part.read_bytes().splitlines():
                self.take(json.loads(line))
        return len(self.numbers)


class Postgres(Target):
    def __init__(self, server):
        super().__init__()
        self.down, self.up = server.kill, server.start
        self.url = f"postgres://mill@{servers.HOST}:{server.port}/postgres"
        self.output = f'to_postgres {{url = "{self.url}", table = "t"}}'
        self.sql("CREATE TABLE t (n bigint, device text, level float8); CREATE INDEX ON t (n)")

    def sql(self, statement):
        with contextlib.closing(psycopg2.connect(self.url)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statement)
            return cursor.fetchone() if cursor.description else None

    def count(self):
        return self.sql("SELECT coalesce(max(n) + 1, 0) FROM t")[0]

    def check_all(self, count):
        check_equal(self.sql("SELECT count(*), count(DISTINCT n), max(n) + 1, bool_and("
                             "device = 'device-' || n % 1000 AND level = n % 97 / 4.0) FROM t"),
                    (count, count, count, True), "the table")


class Kafka(Target):
    def __init__(self, kafka, consumer):
        super().__init__()
        self.down, self.up, self.consumer = kafka.kill, kafka.start, consumer
        topic = kafka.topic()
        self.output = f'to_kafka {{brokers = "{kafka.address}", topic = "{topic}"}}'
        consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])

    def count(self):
        while messages := self.consumer.consume(10000, 0.02):
            for message in messages:
                if not message.error():
                    self.take(json.loads(message.value()))
        return len(self.numbers)


class Webhook(Target):
    """It ignores a request whose key it has seen."""

    def __init__(self, server):
        super().__init__()
        self.is_down, self.keys, self.lock = False, set(), threading.Lock()
        self.output = f'to_http {{url = "{server.url}"}}'
        server.function = self.answer

    def down(self):
        self.is_down = True

    def up(self):
        self.is_down = False

    def answer(self, request):
        request.server.requests.clear()
        if self.is_down:
            return
        with self.lock:
            if request.headers["Idempotency-Key"] not in self.keys:
                self.keys.add(request.headers["Idempotency-Key"])
                for row in json.loads(request.body):
                    self.take(row)
        request.answer(204)


class Job:
    def __init__(self, place, targets):
        self.place, self.targets = place, targets
        place.write("job.lua", SCRIPT.format(
            ROWS_PER_SECOND, "\n".join(f"rows:{target.output}" for target in targets)))
        self.running = place.start("run", "job.lua")
        wait_until(lambda: all(target.count() for target in targets), "each target has rows")

    def restart(self):
        check(self.running.kill(), "the job has ended:\n{}", self.running.err())
        self.running = self.place.start("run", "job.lua")

    def memory(self):
        status = pathlib.Path(f"/proc/{self.running.pid}/status").read_text("ascii")
        return int(re.search(r"VmRSS:\s*(\d+)", status)[1]) << 10


def lag_of(targets):
    """Batches between the first and the last. The second reading of each is the one that is set
    against the first of the others, so the time that reading takes is no lag."""
    newest = max(target.count() for target in targets)
    return (newest - min(target.count() for target in targets)) / ROWS_PER_SECOND


def go_through_outage(job, target, chance):
    """@return the others' largest lag, and the job's memory before each kill"""
    others = [other for other in job.targets if other is not target]
    lag, memory, before = 0, [], others[0].count()
    target.down()
    for _ in range(KILLS):
        end = time.monotonic() + DOWN_S / KILLS + chance.uniform(-0.5, 0.5)
        while time.monotonic() < end:
            lag = max(lag, lag_of(others))
            time.sleep(0.2)
        memory.append(job.memory())
        job.restart()
    check(others[0].count() - before > 0.8 * DOWN_S * ROWS_PER_SECOND, "the others stood still")
    return lag, memory


def time_backlog(job, target):
    """@return how many times faster than it came the backlog was sent"""
    wanted = max(other.count() for other in job.targets if other is not target)
    target.up()
    begin = time.monotonic()
    wait_until(lambda: target.count() >= wanted, "the backlog is sent", 2 * DOWN_S)
    return DOWN_S / (time.monotonic() - begin)


@pytest.mark.slow
def test_each_target_in_turn_is_down(place):
    chance, figures = random.Random(1), []
    with servers.Postgres() as database, broker.Broker(pom=broker.KILLABLE) as kafka, \
            kafka.consumer({"isolation.level": "read_committed"}) as consumer, \
            web_server.serve() as web:
        job = Job(place, [Files(place), Postgres(database), Kafka(kafka, consumer), Webhook(web)])
        for target in job.targets:
            lag, memory = go_through_outage(job, target, chance)
            speed = time_backlog(job, target)
            print(f"   {type(target).__name__} down for {DOWN_S:.0f} s: the others within "
                  f"{lag:.1f} batches; memory {memory[0] >> 20} MiB, at most {max(memory) >> 20}; "
                  f"backlog sent {speed:.0f} times faster than it came", flush=True)
            figures.append(max(memory) - memory[0])
            wait_until(lambda: lag_of(job.targets) <= 1, "all are level again")
        place.run("stop", "job").exits(0)
        job.running.wait().exits(0)
        count = job.targets[0].count()
        for target in job.targets:
            wait_until(lambda: target.count() >= count, "the last rows are there")
            target.check_all(count)
    check(max(figures) <= GROWTH_MAX, "{} bytes of memory more", max(figures))
