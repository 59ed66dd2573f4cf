"""The broker of the tests, for the workloads that need Kafka. Its CPU time is not counted."""
import atexit
import contextlib
import functools
import os
import subprocess
import uuid

from . import engines
from .places import ROOT
from .programs import call, say

PARTITIONS = 4


@functools.cache
def address():
    """Start it, unless TIDEMILL_TEST_KAFKA names one. @return "" if it cannot be started"""
    if "TIDEMILL_TEST_KAFKA" in os.environ:
        return os.environ["TIDEMILL_TEST_KAFKA"]
    engines.require("java", "mvn")
    say("starting Kafka")
    process = subprocess.Popen([ROOT / "tests/kafka/broker.py"], stdout=subprocess.PIPE, text=True)
    atexit.register(process.wait)
    atexit.register(process.terminate)
    return process.stdout.readline().strip() if process.stdout else ""


def by_hand(build, *arguments):
    """A command of kafka_by_hand.c."""
    return [build.compiled("kafka_by_hand", ["-lrdkafka"]), address(), PARTITIONS, *arguments]


@contextlib.contextmanager
def topic(build):
    """A new topic, which is deleted afterwards."""
    name = f"bench-{uuid.uuid4().hex[:12]}"
    call(by_hand(build, "create", name))
    try:
        yield name
    finally:
        call(by_hand(build, "delete", name))
