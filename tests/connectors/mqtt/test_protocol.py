"""The test plays the broker, byte by byte, for what mosquitto does only by chance or never."""
import json
import socket

import pytest

import inlet
import test_writing
from harness import DEBUG, check, check_equal, wait_until
from mosquitto import HOST, finish, wait_for_row, write

CONNECT, CONNACK, PUBACK, PUBREC, PUBREL, PUBCOMP = 0x10, 0x20, 0x40, 0x50, 0x62, 0x70
SUBSCRIBE, SUBACK, PINGREQ, PINGRESP, DISCONNECT = 0x82, 0x90, 0xc0, 0xd0, 0xe0


def packet(first, body):
    return bytes([first, len(body)]) + body


def message(number, text, qos=2, again=False):
    return packet(0x30 | qos << 1 | again << 3, b"\0\1t%b\0%b" % (number.to_bytes(2), text))


class Played:
    def __init__(self):
        self.server = socket.create_server((HOST, 0))
        self.url = f"mqtt://{HOST}:{self.server.getsockname()[1]}"

    def accept(self):
        self.peer = self.server.accept()[0]
        self.send, self.input = self.peer.sendall, self.peer.makefile("rb")
        return self.expect(CONNECT)

    def expect(self, first):
        while first != PINGREQ and self.input.peek(1)[:1] == bytes([PINGREQ]):
            self.expect(PINGREQ)  # the job has heard nothing for a while
        check_equal(self.input.read(1), bytes([first]), "the packet")
        return self.input.read(self.input.read(1)[0])

    def greet(self, has_session=False, granted=b"\2"):
        self.accept()
        self.send(packet(CONNACK, bytes([has_session, 0, 0])))
        self.send(packet(SUBACK, self.expect(SUBSCRIBE)[:2] + b"\0" + granted))

    def deliver(self, number, text, qos=2, again=False):
        self.send(message(number, text, qos, again))
        check_equal(self.expect(PUBREC if qos == 2 else PUBACK), number.to_bytes(2), "the id")

    def release(self, number):
        self.send(packet(PUBREL, number.to_bytes(2)))
        self.expect(PUBCOMP)


def is_up(place):
    return json.loads(place.run("stats", "job", "--json").exits(0).out)["sources"][0]["up"] == 1


def begin(place, broker, has_session=False, **env):
    running = place.start("run", "job.lua", program=DEBUG, env=env)
    broker.greet(has_session)
    return running


def test_ids_outlive_kills_and_segments_but_not_their_release_or_their_session(place):
    broker = Played()
    write(place, broker)
    running = begin(place, broker, TIDEMILL_TEST_LOG_FILE_BYTES="1")
    broker.deliver(1, b"held")
    broker.deliver(2, b"reused")
    logs = list(place.folder.glob(".tidemill/job/received/1/*.log"))
    wait_until(lambda: broker.deliver(3, b"", 1) or not any(p.exists() for p in logs), "trimming")
    broker.release(2)
    running.kill()
    running = begin(place, broker, True)
    broker.deliver(1, b"held", again=True)
    broker.release(9)
    broker.deliver(2, b"reused", again=True)
    running.kill()
    begin(place, broker, False).kill()
    running = begin(place, broker, True)
    broker.deliver(1, b"new", again=True)
    broker.deliver(4, b"end")
    finish(place, running, "end")
    check_equal([row for row in inlet.rows(place) if row],
                ["held", "reused", "reused", "new", "end"], "rows")


def test_all_ids_can_be_held_at_once(place):
    broker, ids = Played(), range(1, 65536)
    write(place, broker, then=":map(tonumber)")
    for again in False, True:
        running = begin(place, broker, again)
        for first in range(0, len(ids), 5000):
            some = ids[first:first + 5000]
            broker.send(b"".join(message(n, b"%d" % n, again=again) for n in some))
            check_equal([int.from_bytes(broker.expect(PUBREC)) for _ in some], list(some), "ids")
        running.kill()
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(inlet.rows(place), list(ids), "rows")


@pytest.mark.parametrize("what", ["qos 1", "qos 2", "release"])
def test_nothing_is_acknowledged_before_its_sync(place, what):
    """Each answer needs a sync of its own here, and the tenth sync kills the job."""
    broker, answers = Played(), 0
    write(place, broker, job="batch = '1d'")
    running = begin(place, broker, TIDEMILL_FAILPOINT="received_before_sync:kill@10")
    if what == "release":
        broker.send(b"".join(message(n, b"x") for n in range(1, 21)))
        broker.input.read(4 * 20)
    for n in range(1, 21):
        is_release = what == "release"
        broker.send(packet(PUBREL, n.to_bytes(2)) if is_release else message(n, b"x", int(what[-1])))
        if not broker.input.read(4):
            break
        answers += 1
    check_equal(min(answers, 7 - is_release), answers, "answers after two syncs of the login")
    running.wait(may_die=True).exits(-9)


@pytest.mark.parametrize("why", ["full disk", "slow job"])
def test_without_room_pings_go_on_and_nothing_is_acknowledged(place, why):
    broker = Played()
    write(place, broker, "max_bytes_per_batch = '1B'")
    env = ({"TIDEMILL_FAILPOINT": "received_write:enospc@4+"} if why == "full disk"
           else {"TIDEMILL_TEST_UNREAD_BYTES": "1"})
    running = place.start("run", "--clock", "manual", "job.lua", program=DEBUG, env=env)
    broker.accept()
    broker.send(packet(CONNACK, b"\0\0\3\x13\0\1"))  # the broker wants a keep-alive of 1 s
    broker.expect(SUBSCRIBE)
    broker.send(message(1, b"fits", 1))
    broker.expect(PUBACK)
    broker.send(message(2, b"waits", 1))
    for _ in range(12):  # a source that waits for an answer is down after 5 s
        broker.expect(PINGREQ)
    check(is_up(place), "the source is down")
    running.signal(2).wait().exits(0, 130).says_not("keeps trying")


@pytest.mark.gate
@pytest.mark.real_time
def test_each_fault_of_a_broker_is_named_and_the_job_connects_again(place):
    broker = Played()
    write(place, broker, topics="{'t', 'u'}")
    running = place.start("run", "job.lua")
    broker.accept()
    broker.send(b"HTTP/1.1 400 Bad Request\r\n\r\n")
    running.wait_for_text("cannot log in .* not valid MQTT")
    broker.greet(granted=b"\1\x87")
    running.wait_for_text(r"(?s)grants only QoS 1 for t.*refuses to subscribe to u: not authorized")
    broker.send(packet(0x30, b"\0\1t\0last words") + packet(DISCONNECT, b"\x8e"))
    running.wait_for_text("ended the connection: another client has the same id")
    wait_for_row(place, running, "last words")
    check_equal(broker.accept()[6], 5, "the version")
    broker.send(packet(CONNACK, b"\0\1"))
    check_equal(broker.accept()[6], 4, "the version after a refusal")
    inlet.finish(place, running, 0)


def test_a_silent_broker_is_left(place):
    broker = Played()
    write(place, broker, "keep_alive = '1s', timeout = '3s'")
    running = begin(place, broker)
    broker.expect(PINGREQ)
    running.wait_for_text("has not answered for 3 s")
    broker.accept()


def test_a_quiet_source_pings_and_is_down_until_a_packet_comes(place):
    """The keep-alive asks for no ping here, and a reload brings the short `idle`."""
    broker, options = Played(), "keep_alive = '1h', timeout = '1h', format = 'json'"
    write(place, broker, options, ":event_time('t', {idle = '1h'})")
    running = begin(place, broker)
    running.wait_for_text("subscribed at")
    write(place, broker, options, ":event_time('t', {idle = '200ms'})")
    place.run("reload", "job").exits(0)
    for _ in range(62):  # at the 10 s of a long `idle`, the test would not end in time
        broker.send(packet(PINGRESP, b""))
        broker.expect(PINGREQ)
    check(is_up(place), "the source is down")
    running.wait_for_text("does not answer a ping")
    check(not is_up(place), "the source is up")
    broker.send(packet(PINGRESP, b""))
    running.wait_for_text("answers again")
    check(is_up(place), "the source is still down")


def test_subscribing_keeps_to_the_highest_qos_and_to_eight_filters_a_packet(place):
    """AWS IoT answers no other SUBSCRIBE."""
    broker = Played()
    write(place, broker, topics="{%s}" % ", ".join(map(repr, "abcdefghij")))
    running = place.start("run", "job.lua")
    broker.accept()
    broker.send(packet(CONNACK, b"\0\0\2\x24\1"))
    ids = []
    for names in b"abcdefgh", b"ij":
        body = broker.expect(SUBSCRIBE)
        check_equal(body[3:], b"".join(b"\0\1%c\x21" % name for name in names), "the filters")
        ids.append(body[:2])
    broker.send(packet(SUBACK, ids[1] + b"\0\1\1"))
    broker.send(packet(SUBACK, ids[0] + b"\0" + b"\1" * 7 + b"\x87"))
    running.wait_for_text("(?s)grants only QoS 1 for j.*refuses to subscribe to h.*to 9 of 10")
    inlet.finish(place, running, 0)


def test_a_subscription_without_an_answer_is_named(place):
    broker = Played()
    write(place, broker, "keep_alive = '1s'")
    running = place.start("run", "job.lua")
    broker.accept()
    broker.send(packet(CONNACK, b"\0\0\0"))
    number = broker.expect(SUBSCRIBE)[:2]
    broker.expect(PINGREQ)
    broker.send(packet(PINGRESP, b"") + packet(SUBACK, number + b"\0\2"))
    running.wait_for_text("subscribed at")
    inlet.finish(place, running, 0).says("but not the subscription")


@pytest.mark.parametrize("reason", [0x90, 0x95])
def test_a_row_that_is_refused_by_a_disconnect_stops_no_others(place, reason):
    broker = Played()
    test_writing.write(place, broker, "topic = 't'", rows=[1, 2])
    running = place.start("run", "--once", "job.lua")
    for flight in b"12", b"1", b"2":
        broker.accept()
        broker.send(packet(CONNACK, b"\0\0\0"))
        check_equal(bytes(broker.expect(0x32)[-1] for _ in flight), flight, "the rows")
        is_taken = flight == b"2"
        broker.send(packet(PUBACK, b"\0\1") if is_taken else packet(DISCONNECT, bytes([reason])))
    running.wait().says("refused")
    kept = place.folder.glob(".tidemill/job/refused/*.json")
    check_equal([json.loads(path.read_text())["row"] for path in kept], [1], "kept rows")
