"""to_mqtt with real brokers."""
import json
import random
import signal

import pytest

import oracle
from harness import DEBUG, check, check_equal, wait_until
from mosquitto import VERSIONS, Broker, Relay, Subscriber

BY_KEY = "topic = function(k) return k end"
PAIRS = ":map_to_pair(function(e) return e[1], e[2] or mill.null end)"


def write(place, broker, options, then="", rows=None):
    place.write("job.lua", "local mill = require 'tidemill'\n"
                "local job = mill.job('job', {batch = '50ms'})\n"
                "job:text_file_stream('in', {max_records_per_batch = 500})"
                f":map(function(line) return (mill.json.decode(line)) end){then}"
                f":to_mqtt{{url = '{broker.url}', {options}}}\nreturn job\n")
    if rows is not None:
        place.write("in/a", "".join(json.dumps(row) + "\n" for row in rows))


@pytest.mark.parametrize("broker, case", [
    (broker, (version, qos)) for broker, levels in (("mosquitto", 3), ("RabbitMQ", 2))
    for version in VERSIONS for qos in range(levels)], indirect=["broker"])
def test_rows_become_messages_in_order(place, broker, case):
    heard = Subscriber(broker)
    write(place, broker, "version = '{}', qos = {}, ".format(*case) + BY_KEY, PAIRS,
          [[f"北/{n % 7}", {"n": n}] for n in range(1100)])
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(heard.so_far(), [(f"北/{n % 7}", b'{"n":%d}' % n) for n in range(1100)], "messages")


@pytest.mark.gate("RabbitMQ")
def test_a_fixed_topic_gets_whole_pairs(place, broker):
    heard = Subscriber(broker)
    write(place, broker, "topic = 't'", PAIRS, [["k", 1], ["l", None]])
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(heard.so_far(), [("t", b'["k",1]'), ("t", b'["l",null]')], "messages")


def test_retain_keeps_the_last_null_deletes_and_wrong_topics_are_dead_letters(place):
    broker, wrong = Broker(place), ["", "a/+", "#", "a\0", "\x85", "\U0001ffff", "/" * 300, 5]
    write(place, broker, "retain = true, format = 'text', " + BY_KEY, PAIRS,
          [["b", "x"], *([topic, "x"] for topic in wrong), *[["a", "on"]] * 50, ["b", None]])
    place.run("run", "--once", "job.lua").says("the topic")
    check_equal(Subscriber(broker).so_far(), [("a", b"on")], "retained messages")
    check_equal(len(oracle.dead_letters(place / ".tidemill/job")), len(wrong), "dead letters")


@pytest.mark.gate("1_0")
@pytest.mark.parametrize("case", [(qos, queued) for qos in (1, 2) for queued in (0, 1000)])
def test_refused_messages_are_kept_and_stop_no_others(place, case):
    """With max_queued_messages 0, Debian's mosquitto also hangs up after each refusal."""
    qos, queued = case
    place.write("rules", "topic readwrite open\ntopic readwrite end\n")
    broker = Broker(place, f"max_queued_messages {queued}\nmax_packet_size 1000\nacl_file rules")
    heard = Subscriber(broker)
    write(place, broker, f"qos = {qos}, format = 'text', " + BY_KEY, PAIRS,
          [["open", "1"], ["closed", "2"], ["open", "3" * 1000], ["open", "4"]])
    place.run("run", "--once", "job.lua").says("refused")
    came = heard.so_far() if queued else list(dict.fromkeys(heard.so_far()))
    check_equal(came, [("open", b"1"), ("open", b"4")], "messages")
    kept = [json.loads(line) for path in place.folder.glob(".tidemill/job/refused/*.json")
            for line in path.read_text().splitlines()]
    kept.sort(key=lambda row: row["row"])
    check_equal([row["row"] for row in kept], [2, 3], "kept rows")
    check("closed: not authorized" in kept[0]["reason"] and "large" in kept[1]["reason"], str(kept))


def test_what_the_broker_lacks_is_named(place):
    broker = Broker(place, "retain_available false", "allow_anonymous true\nmax_qos 1")
    for option, cause in ("qos = 2", "at most qos = 1"), ("retain = true", "remove retain"):
        write(place, broker, "topic = 't', " + option, rows=[1])
        check(place.run("run", "--once", "job.lua").says(cause).code != 0, "the job went on")


def test_kills_and_lost_answers_lose_no_row(place, broker):
    chance = random.Random(1)
    heard, relay = Subscriber(broker), Relay(broker)
    write(place, relay, "topic = 't', timeout = '1s'", rows=range(8000))
    for point in ["publish_before", "publish_after", "commit_after_write"] * 2:
        env = {"TIDEMILL_FAILPOINT": f"{point}:kill@2"}
        place.run("run", "job.lua", program=DEBUG, env=env, may_die=True).exits(-9)
    relay.left = chance.randint(1000, 5000)
    running = place.start("run", "job.lua")
    running.wait_for_text("has not answered")
    relay.left = float("inf")
    wait_until(lambda: ("t", b"7999") in heard.so_far(), "the last message")
    check_equal(list(dict.fromkeys(int(n) for _, n in heard.so_far())), list(range(8000)), "rows")


def test_an_idle_connection_may_end_and_a_trial_does_not_end_it(place):
    broker = Broker(place)
    heard = Subscriber(broker)
    write(place, broker, "topic = 't', client_id = 'only'", rows=[1])
    running = place.start("run", "job.lua")
    wait_until(heard.so_far, "the first message")
    write(place, broker, "topic = 't', client_id = 'only', qos = 0")
    place.run("reload", "job").exits(0)
    write(place, broker, "topic = 't', client_id = 'only'")
    place.run("reload", "job").exits(0)
    place.write("in/b", "2\n")
    wait_until(lambda: len(heard.so_far()) == 2, "the second message")
    check("already connected" not in broker.running.err(), broker.running.err())
    broker.stop()
    broker.start()
    heard = Subscriber(broker)
    place.write("in/c", "3\n")
    wait_until(heard.so_far, "the third message")
    running.signal(signal.SIGTERM).wait().exits(0).says_not("closed")


def test_a_restore_warns_that_retained_rows_may_be_stale(place):
    broker = Broker(place)
    write(place, broker, "retain = true, " + BY_KEY, PAIRS + ":latest()", [["a", 1]])
    place.run("run", "--once", "job.lua").exits(0)
    place.run("backup", "-q", "job", "saved").exits(0)
    place.run("restore", "saved", "job", "--publish-again").exits(0)
    place.run("run", "--once", "job.lua").exits(0).says("keeps the messages that it got after")
    check(b"gets only changes" in place.run("sync", "job").exits(2).out, "the way on")
