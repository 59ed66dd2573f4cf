"""kill -9 of the engine and of mosquitto, while messages are in flight."""
import collections
import random
import signal
import threading
import time

import pytest

import duck
import inlet
from harness import DEBUG, SLOW, check_equal, wait_until
from mosquitto import VERSIONS, Broker, Relay, finish, start, write

PORTION = 100
# Beyond this many, mosquitto 2.0.11 loads a message that it has released as one to publish.
RESTORES_ALL = "max_inflight_messages 60000"
POINTS = ["received_write", "received_before_sync", "received_after_sync", "received_after_roll",
          "received_after_remove", "commit_before_write", "commit_after_write"]
SMALL_LOG_FILES = {"TIDEMILL_TEST_LOG_FILE_BYTES": "1000"}


class Numbers:
    def __init__(self, broker):
        self.broker, self.count = broker, 0

    def publish(self):
        self.count += PORTION
        self.broker.publish("t", *range(self.count - PORTION, self.count))

    def finish(self, place):
        running = start(place)
        self.publish()
        finish(place, running, self.count - 1).says_not("forgotten")
        return inlet.rows(place)


def kill_at_random(place, numbers, chance):
    running = start(place, program=DEBUG, env=SMALL_LOG_FILES)
    threading.Timer(chance.random() / 10, running.signal, [signal.SIGKILL]).start()
    while running.is_running():
        numbers.publish()


def kill_at_failpoint(place, numbers, chance):
    point = chance.choice(POINTS)
    env = {"TIDEMILL_FAILPOINT": f"{point}:kill@{chance.randint(2, 6)}", **SMALL_LOG_FILES}
    running = place.start("run", "job.lua", program=DEBUG, env=env)
    while running.is_running():
        numbers.publish()
        time.sleep(0.05)
    running.wait(may_die=True).exits(-9)


def kill_broker(place, numbers, relay, chance):
    """mosquitto answers before it saves. So the network fails first, amid the handshakes, and it
    saves then: as a broker that keeps its promises."""
    running = start(place)
    relay.left = chance.randint(100, 8 * PORTION)
    numbers.publish()
    wait_until(lambda: relay.left <= 0, "the network fails")
    numbers.broker.save()
    numbers.broker.running.kill()
    running.wait_for_text("keeps trying")
    relay.left = float("inf")
    numbers.broker.start()
    finish(place, running, numbers.count - 1).says_not("forgotten")


@pytest.mark.parametrize("case", [("5", 2), ("3.1.1", 2), ("5", 1)])
def test_kills_of_the_engine_and_the_broker_lose_nothing_and_qos_2_counts_once(place, case):
    numbers, chance = Numbers(Broker(place, RESTORES_ALL)), random.Random(str(case))
    relay = Relay(numbers.broker)
    write(place, relay, "version = '{}', qos = {}".format(*case), ":map(tonumber)")
    inlet.finish(place, start(place), 0)
    for turn in range(300 if SLOW else 30):
        (kill_at_failpoint if turn % 2 else kill_at_random)(place, numbers, chance)
        if turn % 6 == 5:
            kill_broker(place, numbers, relay, chance)
    rows = numbers.finish(place)
    check_equal(sorted(set(range(numbers.count)) - set(rows)), [], "lost rows")
    if case[1] == 2:
        check_equal([n for n, times in collections.Counter(rows).items() if times > 1], [], "twice")
        check_equal([(a, b) for a, b in zip(rows, rows[1:]) if a > b], [], "out of order")
        counts = "SELECT count(*), count(DISTINCT json) FROM read_json('out/part-*')"
        check_equal(duck.query(place, counts), [[numbers.count] * 2], "as DuckDB reads them")


def test_reloads_under_load_count_each_message_once(place):
    numbers = Numbers(Broker(place))
    write(place, numbers.broker, then=":map(tonumber)")
    running = start(place)
    for turn in range(6):
        is_wrong = turn % 3 == 1
        write(place, numbers.broker, "password = mill.secret('UNSET')" * is_wrong, ":map(tonumber)",
              f"{{'t/#', 'u{turn}'}}")
        reload = place.start("reload", "job")
        while reload.is_running():
            numbers.publish()
        check_equal(reload.wait().code != 0, is_wrong, "refused")
    numbers.publish()
    finish(place, running, numbers.count - 1).says_not("session", "keeps trying")
    check_equal(inlet.rows(place), list(range(numbers.count)), "rows")


@pytest.mark.parametrize("version", VERSIONS)
def test_a_broker_that_returns_with_an_old_session_hides_no_new_message(place, version):
    broker = Broker(place)
    relay = Relay(broker)
    write(place, relay, f"version = '{version}'")
    running = start(place)
    broker.save()
    relay.left = 1  # the job holds the id, and the broker will give it out again
    broker.publish("t", "old")
    wait_until(lambda: inlet.rows(place), "the first row")
    broker.running.kill()
    running.wait_for_text("keeps trying")
    relay.left = float("inf")
    broker.start()
    broker.publish("t", "new", "end")
    finish(place, running, "end")
    check_equal(inlet.rows(place), ["old", "new", "end"], "rows")
