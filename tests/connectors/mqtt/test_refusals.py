"""Brokers that refuse a topic or a filter, or take no more messages for a while."""
import contextlib
import json
import re
import signal
import socket
import socketserver
import threading
import time
from collections.abc import Callable

import pytest
import paho.mqtt.client as paho
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

import inlet
import test_writing
from harness import Place, Running, check, check_equal, wait_until
from mosquitto import HOST, VERSIONS, Broker, Subscriber, serve, stats, wait_for_row, write
from rabbitmq import QUEUE_MAX, RabbitMQ

TAKE, HANG_UP, SILENCE, DISCONNECT = 0, -1, -2, 0x100  # else a reason; add one to DISCONNECT
AS_TOPIC = "format = 'text', topic = function(v) return v:match('%S+') end"


class Scripted(socketserver.ThreadingTCPServer):
    """A broker that asks a function what to do with each message and each filter."""
    daemon_threads = True

    def __init__(self, decide: Callable[[str], int]) -> None:
        super().__init__((HOST, 0), Connection)
        self.decide, self.url = decide, f"mqtt://{HOST}:{self.server_address[1]}"
        self.taken: list[str] = []
        self.logins = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Connection(socketserver.StreamRequestHandler):
    server: Scripted
    disable_nagle_algorithm = True

    def send(self, first: int, body: bytes = b"") -> None:
        self.wfile.write(bytes([first, len(body)]) + body)

    def read(self) -> tuple[int, bytes]:
        first, size, shift = self.rfile.read(1)[0], 0, 0
        while True:
            byte = self.rfile.read(1)[0]
            size, shift = size | (byte & 127) << shift, shift + 7
            if byte < 128:
                return first >> 4, self.rfile.read(size)

    def take_message(self, body: bytes) -> int:
        at = 2 + int.from_bytes(body[:2])
        payload = body[at + 2 + len(self.properties):].decode()
        answer = self.server.decide(payload)
        if answer == TAKE:
            self.server.taken.append(payload)
        if TAKE <= answer < DISCONNECT:
            self.send(0x40, body[at:at + 2] + bytes([answer])[:len(self.properties)])
        return answer

    def take_filters(self, body: bytes) -> int:
        rest, answers, names = body[2 + len(self.properties):], [], []
        while rest:
            end = 2 + int.from_bytes(rest[:2])
            names.append(rest[2:end])
            answers.append(self.server.decide(names[-1].decode()))
            rest = rest[end + 1:]
        if ends := [a for a in answers if not TAKE <= a < DISCONNECT]:
            return ends[0]
        self.send(0x90, body[:2] + self.properties + bytes(answers))
        for name in (name for name, answer in zip(names, answers) if answer == TAKE):
            self.send(0x30, len(name).to_bytes(2) + name + self.properties + name)
        return TAKE

    def handle(self) -> None:
        with contextlib.suppress(OSError, IndexError):
            self.properties = b"\0" * (self.read()[1][6] == 5)
            self.server.logins += 1
            self.send(0x20, b"\1\0" + self.properties)
            answer = TAKE
            while answer != HANG_UP and answer < DISCONNECT:
                kind, body = self.read()
                if kind == 12:
                    self.send(0xd0)
                elif kind == 10:
                    self.send(0xb0, body[:2] + self.properties * 2)
                answer = (self.take_message(body) if kind == 3 else self.take_filters(body)
                          if kind == 8 else HANG_UP if kind == 14 else TAKE)
            if answer >= DISCONNECT:
                self.send(0xe0, bytes([answer - DISCONNECT]))
            self.request.shutdown(socket.SHUT_WR)
            self.rfile.read()


def kept(place: Place) -> list[str]:
    return [json.loads(line)["data"] for path in sorted(place.folder.glob(".tidemill/job/refused/*"))
            for line in path.read_text().splitlines()]


def publish_once(place: Place, broker: object, rows: list[str], options: str = "") -> str:
    test_writing.write(place, broker, f"{AS_TOPIC}, {options}", rows=rows)
    return place.run("run", "--once", "job.lua").exits(0).err


def numbered(count: int) -> list[str]:
    return [f"t {n}" for n in range(count)]


# --- the window -----------------------------------------------------------------------------------

@pytest.mark.parametrize("case", [(version, qos) for version in VERSIONS for qos in (1, 2)])
def test_a_small_window_of_the_broker_loses_no_row(place: Place, case: tuple[str, int]) -> None:
    broker = Broker(place, "max_inflight_messages 1\nmax_queued_messages 1000")
    heard = Subscriber(broker)
    publish_once(place, broker, numbered(100), "version = '{}', qos = {}".format(*case))
    check_equal([payload.decode() for _, payload in heard.so_far()], numbered(100), "messages")


# --- full queues and rate limits ------------------------------------------------------------------

@pytest.mark.parametrize("answer", [0x80, 0x83, 0x97, DISCONNECT + 0x96, SILENCE, HANG_UP])
def test_rows_that_are_put_off_come_once_and_in_order(place: Place, answer: int) -> None:
    """After each 300 messages, the broker takes none until it is asked for the next one again."""
    def decide(row: str) -> int:
        is_next = row == f"t {len(broker.taken)}"
        tries[row] = tries.get(row, 0) + 1
        is_full = len(broker.taken) % 300 == 299 and tries[row] < (2 if answer == SILENCE else 4)
        return TAKE if is_next and not is_full else answer
    tries: dict[str, int] = {}
    broker = Scripted(decide)
    said = publish_once(place, broker, numbered(700), "version = '3.1.1'" * (answer == SILENCE))
    check_equal((broker.taken, kept(place)), (numbered(700), []), "taken and kept rows")
    check_equal(said.count("warning"), 1, said)
    check(not TAKE < answer < DISCONNECT or broker.logins == 1, "{} logins", broker.logins)


@pytest.mark.parametrize("retain", ["false", "true"])
def test_a_row_that_overtakes_is_named_or_with_retain_repeated(place: Place, retain: str) -> None:
    answers = iter([TAKE, 0x97, TAKE, TAKE])
    broker = Scripted(lambda _: next(answers, TAKE))
    said = publish_once(place, broker, ["t 0", "t 1", "t 2", "u 3"], f"retain = {retain}")
    check_equal(broker.taken, ["t 0", "t 2", "u 3", "t 1"] + ["t 2"] * (retain == "true"), "rows")
    check_equal("max_in_flight = 1" in said, retain == "false", said)


@pytest.mark.parametrize("answer", [0x97, SILENCE])
def test_a_full_topic_holds_back_no_other_and_a_restart_repeats_nothing(place: Place,
                                                                        answer: int) -> None:
    broker = Scripted(lambda row: answer if row[0] == "t" else TAKE)
    options = f"{AS_TOPIC}, max_in_flight = 1" + ", version = '3.1.1'" * (answer == SILENCE)
    test_writing.write(place, broker, options, rows=["u 0", "t 0", "u 1", "t 1"])
    running = place.start("run", "job.lua")
    wait_until(lambda: "u 1" in broker.taken, "a later row of the batch")
    place.write("in/b", '"t 2"\n"u 2"\n')
    wait_until(lambda: "u 2" in broker.taken, "a row of a later batch")
    running.signal(signal.SIGTERM).wait().exits(1).says("other topics go on")
    broker.decide = lambda _: TAKE
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(broker.taken, ["u 0", "u 1", "u 2", "t 0", "t 1", "t 2"], "the rows")


def test_a_rate_is_kept_and_max_wait_ends_a_wait(place: Place) -> None:
    broker, begin = Scripted(lambda row: 0x83 if row == "t 50" else TAKE), time.monotonic()
    publish_once(place, broker, numbered(100),
                 "max_messages_per_second = 50, max_in_flight = 1, max_wait = '50ms'")
    check(time.monotonic() - begin > 1.9, "100 rows at 50 a second came too soon")
    check_equal((len(broker.taken), kept(place)), (99, ["t 50"]), "taken and kept rows")


@pytest.mark.parametrize("version", VERSIONS)
def test_a_full_queue_of_RabbitMQ_is_waited_for(place: Place, version: str) -> None:
    def connect(name: str) -> paho.Client:
        client = paho.Client(name, protocol=paho.MQTTv5)
        client.on_message = lambda _, __, message: came.append(message.payload.decode())
        client.on_subscribe = lambda *_: answers.append(True)
        client.connect(HOST, broker.port, clean_start=False, properties=lasting)
        return client
    came: list[str] = []
    answers: list[bool] = []
    broker, lasting, rows = RabbitMQ(), Properties(PacketTypes.CONNECT), numbered(QUEUE_MAX + 3)
    lasting.SessionExpiryInterval = 600
    client = connect("slow")
    client.subscribe("t", 1)
    serve(client, lambda: answers)
    client.disconnect()
    test_writing.write(place, broker, f"{AS_TOPIC}, version = '{version}'", rows=rows)
    running = place.start("run", "--once", "job.lua")
    running.wait_for_text("the job sends more slowly")
    client = connect("slow")
    serve(client, lambda: rows[-1] in came or not running.is_running() and kept(place))
    running.wait().exits(0)
    check_equal((came, kept(place)), (rows, []), "taken and kept rows")


# --- forbidden topics -----------------------------------------------------------------------------

MIXED = [f"{'no' if n % 3 == 0 else 'ok'}/{n % 20} {n}" for n in range(91)]


def split(rows: list[str]) -> tuple[list[str], list[str]]:
    return [r for r in rows if r[:2] == "ok"], [r for r in rows if r[:2] == "no"]


@pytest.mark.parametrize("case", [("5", 1), ("3.1.1", 1), ("5", 0)])
def test_forbidden_topics_of_RabbitMQ_stop_no_others(place: Place, case: tuple[str, int]) -> None:
    broker = RabbitMQ()
    heard = Subscriber(broker)
    publish_once(place, broker, MIXED, "version = '{}', qos = {}".format(*case))
    came = [payload.decode() for _, payload in heard.so_far()]
    check_equal((came, kept(place)), split(MIXED), "taken and kept rows")


@pytest.mark.parametrize("answer", [HANG_UP, DISCONNECT + 0x87])
def test_many_rows_of_a_forbidden_topic_cost_few_connections(place: Place, answer: int) -> None:
    rows = [f"{'no' if n % 2 else 'ok'} {n:04}" for n in range(2000)]
    broker = Scripted(lambda row: answer if row[:2] == "no" else TAKE)
    publish_once(place, broker, rows)
    check_equal((broker.taken, kept(place)), split(rows), "taken and kept rows")
    check(broker.logins < 200, "{} logins", broker.logins)


@pytest.mark.gate
def test_a_row_that_is_too_large_does_not_bar_its_topic(place: Place) -> None:
    rows = ["t " + "x" * 2000] * 12 + numbered(5)
    broker = Scripted(lambda row: HANG_UP if len(row) > 1000 else TAKE)
    publish_once(place, broker, rows)
    check_equal((broker.taken, kept(place)), (rows[12:], rows[:12]), "taken and kept rows")


def test_a_forbidden_last_row_lets_once_end(place: Place) -> None:
    broker = Scripted(lambda row: HANG_UP if row == "no" else TAKE)
    publish_once(place, broker, ["ok", "no"])
    check_equal((broker.taken, kept(place)), (["ok"], ["no"]), "taken and kept rows")


def start_stuck(place: Place, broker: Scripted, rows: list[str]) -> Running:
    test_writing.write(place, broker, AS_TOPIC, rows=rows)
    running = place.start("run", "job.lua")
    running.wait_for_text("closed the connection.*keeps trying")
    return running


def test_a_row_of_a_later_batch_shows_that_the_first_is_forbidden(place: Place) -> None:
    broker = Scripted(lambda row: HANG_UP if row == "no" else TAKE)
    running = start_stuck(place, broker, ["no"])
    place.write("in/b", '"no"\n"ok 1"\n"ok 2"\n')
    wait_until(lambda: "ok 2" in broker.taken, "the last row")
    running.signal(signal.SIGTERM).wait().exits(0)
    check_equal((broker.taken, kept(place)), (["ok 1", "ok 2"], ["no", "no"]), "taken and kept")


@pytest.mark.parametrize("restarts", [False, True])
def test_a_probe_that_has_passed_a_good_row_comes_last_too(place: Place, restarts: bool) -> None:
    def decide(row: str) -> int:
        if row == old and broker.taken and restarts and not is_restarted.is_set():
            return 0x97
        return TAKE if row == new or broker.taken else HANG_UP
    old, new, is_restarted = "t " + "x" * 100, "t 1", threading.Event()
    broker = Scripted(decide)
    test_writing.write(place, broker, AS_TOPIC, rows=[old, new])
    if restarts:
        running = place.start("run", "job.lua")
        running.wait_for_text("other topics go on")
        running.signal(signal.SIGTERM).wait().exits(1)
        is_restarted.set()
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(broker.taken, [new, old, new], "the rows")


@pytest.mark.parametrize("form", ["t {}", "t/{}"])
def test_a_broker_that_hangs_up_for_every_row_is_waited_for(place: Place, form: str) -> None:
    rows, is_mended = [form.format(n) for n in range(30)], threading.Event()
    broker = Scripted(lambda row: TAKE if row == rows[0] or is_mended.is_set() else HANG_UP)
    start_stuck(place, broker, rows)
    logins = broker.logins
    wait_until(lambda: broker.logins > logins + 20 or form == "t {}" and broker.logins > logins + 4,
               "further tries")
    is_mended.set()
    wait_until(lambda: len(broker.taken) + len(kept(place)) >= len(rows), "all rows")
    check_equal((sorted(broker.taken), kept(place)), (sorted(rows), []), "taken and kept rows")


# --- forbidden filters ----------------------------------------------------------------------------

@pytest.mark.parametrize("version", VERSIONS)
def test_forbidden_filters_of_RabbitMQ_stop_no_others(place: Place, version: str) -> None:
    broker = RabbitMQ()
    write(place, broker, f"version = '{version}', qos = 1, session_expiry = '1h'",
          topics="{'a', 'no/1', 'no/2/#', 'z'}")
    for turn in "12":
        running = place.start("run", "job.lua")
        running.wait_for_text("subscribed to 2 of 4 filters")
        for topic in "az":
            broker.publish(topic, topic + turn)
        wait_for_row(place, running, "z" + turn)
        shown = stats(place)
        check("could reach" not in shown and "the broker refuses: 2" in shown, shown)
        said = inlet.finish(place, running, 0).err
        check_equal([said.count(text) for text in ("warning", "to no/1:", "to no/2/#:")],
                    [2, 1, 1], said)
    check_equal(inlet.rows(place), ["a1", "z1", "a2", "z2"], "rows")


def test_asking_RabbitMQ_again_repeats_no_message(place: Place) -> None:
    def publish_some() -> bool:
        nonlocal count
        for count in range(count + 1, count + 1001):
            sent = client.publish("a", count, 1)
        serve(client, sent.is_published)
        return re.findall("lost connections.*", stats(place)) != first
    broker, count = RabbitMQ(), 0
    write(place, broker, "qos = 1", ":map(tonumber)", "{'a', 'no/1'}")
    running = place.start("run", "job.lua")
    running.wait_for_text("subscribed to 1 of 2 filters")
    wait_until(lambda: "lost connections" in stats(place), "RabbitMQ hangs up")
    broker.publish("a", 0)
    wait_for_row(place, running, 0)
    first = re.findall("lost connections.*", stats(place))
    client = broker.client()
    wait_until(publish_some, "the job asks again")
    wait_for_row(place, running, count)
    check_equal(sorted(filter(None, inlet.rows(place))), list(range(1, count + 1)), "rows")


@pytest.mark.parametrize("answer", [0x87, HANG_UP, DISCONNECT + 0x87])
def test_a_refused_filter_is_asked_for_again(place: Place, answer: int) -> None:
    forbidden = {"b", "c"}
    broker = Scripted(lambda name: answer if name in forbidden else TAKE)
    write(place, broker, "qos = 0", topics="{'a', 'b', 'c', 'd'}")
    running = place.start("run", "job.lua")
    running.wait_for_text("subscribed to 2 of 4 filters")
    wait_for_row(place, running, "d")
    forbidden.clear()
    wait_until(lambda: set(inlet.rows(place)) == set("abcd"), "a row of each filter")
    inlet.finish(place, running, 0).says("now allows b", "now allows c").says_not("same id")


@pytest.mark.parametrize("answer", [0x87, HANG_UP])
def test_only_a_source_without_any_filter_is_down_and_fails_once(place: Place, answer: int) -> None:
    broker = Scripted(lambda name: answer if name != "ok" else TAKE)
    write(place, broker, "qos = 0", topics="{'a', 'ok'}")
    wait_until(lambda: place.run("run", "--once", "job.lua").exits(0) and inlet.rows(place), "a row")
    write(place, broker, "qos = 0", topics="{'a', 'b'}")
    end = place.run("run", "--once", "--option", "batch=1m", "job.lua")
    check(end.says("refuses to subscribe").code != 0, end.describe())
    place.start("run", "job.lua").wait_for_text("(?s)subscribe to a.*subscribe to b")
    wait_until(lambda: "could reach" in stats(place), "the source is down")
