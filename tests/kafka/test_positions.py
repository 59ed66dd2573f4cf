"""A topic with other messages under the same name, and the same topic under another name."""
import pytest

import broker
from harness import check_equal
from moving_source import Counting


def source(kafka, topic, host="127.0.0.1"):
    return f'kafka {{ brokers = "{kafka.address.replace("127.0.0.1", host)}", topics = "{topic}" }}'


def replaced(place, values, **more):
    kafka = broker.shared()
    topic = kafka.topic()
    kafka.send(topic, "abc")
    job = Counting(place, source(kafka, topic), **more)
    job.rows()
    kafka.delete_topic(topic)
    kafka.send(kafka.create_topic(topic), values)
    return topic, job


@pytest.mark.parametrize("way", ("--adopt", "--accept-loss", "--fresh"))
def test_other_messages_are_refused_with_ways_that_work(place, way):
    topic, job = replaced(place, "vwxyz")
    options, count = {"--adopt": (["kafka"], 5), "--accept-loss": ([topic], 8), "--fresh": ([], 5)}[way]
    job.once().exits(3).says(" ".join([way, *options]))
    job.counts(count, way, *options)
    job.counts(None)


@pytest.mark.parametrize("values", ("x", "vwxyz"))
def test_a_job_without_state_is_asked_too(place, values):
    """A truncated partition looks the same, and its outputs would get all messages again."""
    topic, job = replaced(place, values, steps="")
    job.once().exits(3)
    check_equal(job.rows("--accept-loss", topic), list(values), "rows")


def test_adopt_names_other_messages_and_leaves_no_partition_unchecked(place):
    topic, job = replaced(place, "xyz")
    job.counts(None, "--adopt", "kafka").says(f"warning: .* {topic} has other messages")
    job.counts(None, "--adopt", "kafka").says_not("warning")
    broker.shared().delete_topic(topic)
    broker.shared().send(broker.shared().create_topic(topic), "12345")
    job.once().exits(3).says("has a different message")


def test_another_host_and_name_go_on(place):
    kafka = broker.shared()
    topic = kafka.topic()
    kafka.send(topic, "abc")
    job = Counting(place, source(kafka, topic) + ':named("a")')
    job.counts(3)
    kafka.send(topic, "d")
    job.read(source(kafka, topic, "localhost").replace('topics = ', 'pattern = ') + ':named("b")').counts(4)
