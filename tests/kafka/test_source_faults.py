"""job:kafka through kills, reruns, brokers that are away, and topics that lose messages."""
import itertools
import pathlib
import random
import re
import signal
import socket
import time

import pytest

import broker
from client import Client
from harness import DEBUG, SLOW, check, check_equal, processor_s, wait_until
from proxy import FETCH, Proxy
from reading import Job, into, numbers
from watched import Watched

OFFSET_COMMIT = 8


def three_partitions(kafka, count):
    topic = kafka.topic(3)
    kafka.send(topic, [{"partition": i % 3, "value": str(i)} for i in range(count)])
    return topic


def check_each_once_in_order(job, wanted):
    def partition(value):
        return int(value) % 3
    check_equal(sorted(job.rows(), key=partition), sorted(wanted, key=partition), "rows")


def test_each_message_counts_once_after_kills(place):
    kafka, kills = broker.shared(), 40 if SLOW else 3
    count = (kills + 2) * 3000
    job = Job(place, kafka, three_partitions(kafka, count), "max_records_per_batch = 700")
    for point in ("commit_before_write", "commit_after_write"):
        job.once(program=DEBUG, env={"TIDEMILL_FAILPOINT": f"{point}:kill@2"}).exits(-9)
    for _ in range(kills):
        goal = min(count, len(job.rows()) + 1)
        job.start()
        job.wait_until(lambda: len(job.rows()) >= goal, "more rows come")
        time.sleep(random.uniform(0, 0.2))
        job.running.kill()
    job.once().exits(0)
    check_each_once_in_order(job, numbers(count))


@pytest.mark.parametrize("mode", ["once", "running"])
def test_an_epoch_runs_again_without_the_message_that_hangs(place, mode):
    kafka = broker.shared()
    job = Job(place, kafka, three_partitions(kafka, 30_000), job='deadline = "1s"',
              steps=':map(function(v) while v == "27001" do end return v end)')
    wanted = [value for value in numbers(30_000) if value != "27001"]
    if mode == "once":
        job.once().exits(0)
    else:
        job.start()
        job.wait_for_rows(wanted)
        job.stop()
    check_each_once_in_order(job, wanted)
    check_equal([letter["offset"] for letter in job.letters()], [9000], "dead letters")


@pytest.mark.slow
def test_a_backlog_stays_in_kafka(place):
    kafka = broker.shared()
    topic = kafka.topic(4)
    kafka.send(topic, [b"x" * 10_000] * 40_000)
    job = Job(place, kafka, topic, "max_records_per_batch = 10", ":map(string.len)")
    job.start()
    job.wait_until(lambda: len(job.rows()) >= 1000, "a hundred batches have run")
    status = pathlib.Path(f"/proc/{job.running.pid}/status").read_text()
    peak_mib = int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024
    check(peak_mib < 150, "it took {} MiB for a backlog of 400 MB", peak_mib)
    job.write(source=f'topics = "{topic}"')
    job.ask("reload").exits(0)
    job.wait_for_rows([10_000] * 40_000)
    kafka.delete_topic(topic)


def test_retention_that_passes_the_offset_stops_the_job(place):
    kafka = broker.shared()
    topic = kafka.topic(2)
    kafka.send(topic, into(0, "ab") + into(1, "cd"))
    job = Job(place, kafka, topic)
    job.gives(list("abcd"))
    kafka.send(topic, into(0, "e") + into(1, "xyf"))
    kafka.delete_before(topic, 0, 2)
    kafka.delete_before(topic, 1, 4)
    job.once().exits(3).says(f"{topic}-1: offsets 2 to 3 were deleted", f"--accept-loss {topic}")
    job.gives(list("abcdef"), "--accept-loss", topic).says("continuing from offset 4")
    job.gives(list("abcdef"))


@pytest.mark.parametrize("values", ["", "xy", "xyz", "vwxyz"])
def test_a_topic_that_was_created_again_stops_the_job(place, values):
    kafka = broker.shared()
    topic = kafka.topic()
    kafka.send(topic, "abc")
    job = Job(place, kafka, topic)
    job.gives(list("abc"))
    kafka.delete_topic(topic)
    job.once().exits(1).says(f'have no topic "{topic}"')
    kafka.send(kafka.create_topic(topic), values)
    job.once().exits(3).says("created again")
    job.gives(list("abc" + values), "--accept-loss", topic)
    job.gives(list("abc" + values))


def test_a_running_job_notices_that_its_topic_was_created_again(place):
    kafka = broker.shared()
    topic = kafka.topic()
    kafka.send(topic, "abc")
    job = Job(place, kafka, topic)
    job.start()
    job.wait_for_rows(list("abc"))
    kafka.delete_topic(topic)
    job.running.wait_for_text("was deleted")
    kafka.send(kafka.create_topic(topic), "vwxyz")
    job.running.wait().exits(3).says("created again")
    check_equal(job.rows(), list("abc"), "rows")


def test_a_topic_that_was_created_again_stops_the_job_also_if_it_fills_between_two_fetches(place):
    kafka = broker.shared()
    topic = kafka.topic()
    kafka.send(topic, "abc")
    fetches = itertools.count(1)

    def fill(_link, kind, frame):
        if kind == FETCH and next(fetches) == 2:
            kafka.send(topic, "vwxyz")
        return frame

    with Proxy(kafka) as proxy:
        job = Job(place, proxy, topic)
        job.gives(list("abc"))
        kafka.delete_topic(topic)
        kafka.create_topic(topic)
        proxy.on_request = fill
        job.start().wait().exits(3).says("created again")
    check_equal(job.rows(), list("abc"), "rows")


def test_a_running_job_notices_that_its_last_message_changed_between_two_connections(place):
    """It looks the same to the job when a new leader lacks messages, and gets others."""
    kafka = broker.shared()
    topic = kafka.topic()
    kafka.send(topic, "abc")
    with Proxy(kafka) as proxy:
        job = Job(place, proxy, topic)
        job.start()
        job.wait_for_rows(list("abc"))
        proxy.refuses = True
        proxy.drop()
        kafka.delete_topic(topic)
        kafka.send(kafka.create_topic(topic), "abxyz")
        proxy.refuses = False
        job.running.wait().exits(3).says("has a different message")
    check_equal(job.rows(), list("abc"), "rows")


@pytest.mark.parametrize("option", [
    '["message.max.bytes"] = 10000000', '["receive.message.max.bytes"] = 2000000'])
def test_a_source_fits_its_fetches_to_the_sizes_that_the_script_sets(place, option):
    kafka = broker.shared()
    topic = kafka.topic()
    kafka.send(topic, "abc")
    Job(place, kafka, topic, f"options = {{ {option} }}").gives(list("abc"))


def test_without_a_broker_a_job_answers_and_stops_and_once_gives_up(place):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        job = Job(place, Client("127.0.0.1:%d" % closed.getsockname()[1]), "t")
        job.start().wait_for_text("Connection refused")
        job.wait_for_stats("the brokers do not answer")
        job.stop()
        job.start("--once").wait_for_handler().signal(signal.SIGINT).wait().exits(1).says(
            "unread messages are left")
        job.once(program=DEBUG, env={"TIDEMILL_TEST_KAFKA_WAIT_MS": "500"}).exits(1).says(
            "have not reported the offsets")


def test_without_a_broker_a_reload_cannot_change_the_source(place):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        job = Job(place, Client("127.0.0.1:%d" % closed.getsockname()[1]), "t")
        job.start(program=DEBUG, env={"TIDEMILL_TEST_KAFKA_WAIT_MS": "500"})
        job.wait_for_stats("the brokers do not answer")
        job.write(steps=":map(string.upper)")
        job.ask("reload").exits(0)
        job.write(source='topics = "other"')
        job.ask("reload").exits(1).says("the brokers do not answer", "keeps running")
        job.stop()


@pytest.mark.parametrize("fault", ["frozen", "gone"])
def test_a_stop_does_not_wait_for_the_group(place, fault):
    kafka = broker.shared()
    with Proxy(kafka) as proxy:
        trap = proxy.trap(OFFSET_COMMIT, is_applied=False, hangs_up=False)
        job = Job(place, proxy, three_partitions(kafka, 3000),
                  'max_records_per_batch = 1, options = { ["socket.timeout.ms"] = 300000 }')
        job.start()
        trap.wait()
        if fault == "frozen":
            proxy.freeze()
        else:
            proxy.refuses = True
            proxy.reset()
        job.stop()


@pytest.mark.slow
def test_a_job_rests_while_its_broker_is_away(place):
    with broker.Broker() as kafka:
        topic = three_partitions(kafka, 300)
        job = Job(place, kafka, topic)
        job.start()
        job.wait_for_rows(numbers(300))
        frozen = (lambda: kafka.signal(signal.SIGSTOP), lambda: kafka.signal(signal.SIGCONT))
        for count, (leave, come_back) in enumerate([(kafka.kill, kafka.start), frozen], 300):
            leave()
            job.wait_for_stats("the brokers do not answer")
            before = processor_s(job.running.pid)
            time.sleep(12)
            used = processor_s(job.running.pid) - before
            check(used < 0.6, "it used {} s of processor time in 12 s", used)
            come_back()
            kafka.send(topic, [str(count)])
            job.wait_for_rows(numbers(count + 1))
        kafka.signal(signal.SIGSTOP)
        job.stop()


def test_why_names_brokers_that_do_not_answer_and_a_topic_that_is_missing(place):
    kafka = broker.shared()
    topic = kafka.topic(1)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        for brokers, name, text in [(address, topic, f"the brokers at {address} have not"),
                                    (kafka.address, topic + "-x", f'no topic "{topic}-x"')]:
            job = Job(place, kafka, name)
            job.write(address=brokers)
            job.start("--fresh")
            for command in ("stats", "errors", "why"):
                job.wait_until(lambda: text.encode() in job.ask(command).out, f"{command} says it")
            check(b"keeps up" not in job.ask("why").out, "why says that it keeps up")
            job.stop()


def test_an_instance_of_a_cluster_counts_the_rows_that_it_sends(place):
    kafka = broker.shared()
    topic, results = kafka.topic(2), kafka.topic(1)
    kafka.send(topic, numbers(20))
    job = Watched(place, f'job:kafka {{ brokers = "{kafka.address}", topics = "{topic}" }}'
                  f':to_kafka {{ brokers = "{kafka.address}", topic = "{results}" }}',
                  options=f'cluster = {{ brokers = "{kafka.address}", id = "{topic}" }}')
    wait_until(lambda: job.metric("output_sent_rows_total") == [20], "the rows are counted")
    job.is_rid_of("source_down")
