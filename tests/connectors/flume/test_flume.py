"""Tests of flume{} with the avro sink of Apache Flume itself (Sender.java).

Where Java or Flume's jars can't be had, the tests are skipped.
"""
import functools
import pathlib
import random
import subprocess
import threading

HERE = pathlib.Path(__file__).resolve().parent

import pytest

import inlet
from certificates import Authority
from harness import REPOSITORY, SLOW, Skip, Wrong, check, check_equal
from harness import wait_until

BATCH = 100
FETCHING = threading.Lock()


@functools.cache
def fetch_jars():
    """Only once: if Maven hangs, a second attempt would pass the deadline of a test."""
    return subprocess.run([REPOSITORY / "tools/jars", HERE / "pom.xml"], capture_output=True,
                          text=True)


class Sender:
    def __init__(self, place):
        with FETCHING:
            jars = fetch_jars()
        if jars.returncode != 0:
            raise Wrong(jars.stderr.splitlines()[-1])
        self.java = place.start("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
                                "-cp", jars.stdout.strip(), HERE / "Sender.java", program="java",
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def send(self, running, first, end, setting="ssl=false"):
        print(running.port, first, end, setting, file=self.java.process.stdin, flush=True)
        return self

    def acknowledged(self):
        line = self.java.process.stdout.readline()
        if "Module jdk.compiler not in boot Layer" in self.java.err():
            raise Skip("this Java has no compiler")
        check(line, "the sender has ended:\n{}", self.java.err()[-3000:])
        return int(line)


@pytest.mark.gate
@pytest.mark.real_time
def test_flume_sends_events_with_their_headers_if_it_has_the_token(place):
    sender = Sender(place)
    inlet.write(place, "flume{port = 0, token = mill.secret('T')}")
    running = inlet.start(place, env={"T": "another"})
    check_equal(sender.send(running, 0, 300).acknowledged(), 0, "with a wrong token")
    check_equal(sender.send(running, 0, 300, "compression-type=deflate").acknowledged(), 0,
                "compressed")
    inlet.finish(place, running, 0).says("does not have the token", "uses compression")
    running = inlet.start(place, env={"T": "key"})
    check_equal(sender.send(running, 0, 100).acknowledged(), 100, "acknowledged")
    inlet.finish(place, running, 100)
    Authority(place)
    place.run("-importcert", "-noprompt", "-file", "ca.pem", "-keystore", "trusted.jks",
              "-storetype", "JKS", "-storepass", "sesame", program="keytool").exits(0)
    inlet.write(place, "flume{port = 0, token = 'key', tls = {certificate_file = 'server.pem', "
                       "key_file = 'server.key'}}")
    running = inlet.start(place)
    check_equal(sender.send(running, 100, 300).acknowledged(), 100, "in plain text")
    check_equal(sender.send(running, 100, 300, "ssl=true").acknowledged(), 300, "with TLS")
    inlet.finish(place, running, 300).says("sends plain text")
    check_equal(inlet.rows(place), [{"headers": {"host": "café"}, "body": f'{{"n":\n{n}}}{" " * n}'}
                                    for n in range(300)], "events")


def test_what_flume_got_acknowledged_survives_kills(place):
    def log_size():
        return sum(path.stat().st_size for path in place.folder.glob(".tidemill/*/received/*/*"))
    sender, chance, ranges = Sender(place), random.Random(3), []
    inlet.write(place, "flume{port = 0, format = 'json'}:map(function(e) return e.n end)")
    for turn in range(30 if SLOW else 3):
        running, first = inlet.start(place), turn * 1_000_000
        wanted = log_size() + chance.randint(40_000, 800_000)
        sender.send(running, first, first + 10_000)
        wait_until(lambda: log_size() >= wanted or not sender.java.is_running(), "events come")
        running.kill()
        ranges.append(range(first, sender.acknowledged()))
    place.run("run", "--once", "job.lua").exits(0)
    came = inlet.rows(place)
    check(all(ranges), "nothing was acknowledged: {}", ranges)
    # The batch whose answer was lost is there as a whole, or not at all.
    wanted = [n for r in ranges for n in range(r.start, r.stop + BATCH * (r.stop in came))]
    check_equal(came, wanted, "events")
