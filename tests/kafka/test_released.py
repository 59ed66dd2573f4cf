"""Positions in a topic, and rows that wait for one, as a release left them (tests/released).

A data directory knows its topics by name, so the tests of one job take turns.
"""
import json
import struct
import threading

import broker
from client import text
from confluent_kafka import TopicPartition
from copying import read_settled
from harness import WAIT_S, check_equal


import events
from released import Job, Waiting, tests_of

OFFSET_COMMIT, OFFSET_FETCH = 8, 9
TURNS = {"released-in": threading.Lock(), "released-out": threading.Lock()}


class Topic(Job):
    kafka = None

    def open(self):
        self.kafka = broker.shared()
        self.options = (*Job.options, "--set", f"brokers={self.kafka.address}")
        if self.kafka.partitions(self.topic):
            self.kafka.delete_topic(self.topic)
        self.kafka.create_topic(self.topic, 2)

    def finish(self, first):
        with TURNS[self.topic]:
            super().finish(first)


class FromKafka(Topic):
    name, topic = "from_kafka", "released-in"

    def step(self, number):
        if self.kafka is None:
            self.open()
            for earlier in range(number):
                self.feed(earlier)
        super().step(number)

    def feed(self, number):
        """A position has a hash of its last message, so a portion must always be the same."""
        self.kafka.send(self.topic, [
            {"value": json.dumps(e), "partition": e["id"] % 2, "timestamp": e["t"]}
            for e in events.portion(number)])


class ToKafka(Topic, Waiting):
    """Its archive also has the messages of the topic, and the mark that the release wrote."""
    name, topic, group = "to_kafka", "released-out", "tidemill-job/kafka:released-out"

    def step(self, number):
        saved = self.place / "topic"
        if self.kafka is None:
            self.open()
            if saved.exists():
                values, mark = json.loads(saved.read_text())
                self.kafka.send(self.topic, map(self.message, values))
                self.set_mark(*mark)
        super().step(number)
        values = [message.value().decode() for message in read_settled(self.kafka, self.topic)]
        saved.write_text(json.dumps([values, self.mark()]))

    def message(self, value):
        return value

    def ask(self, key, version, head, tail=b""):
        """A request about partition 0, by hand: the tests' client has no metadata of offsets.
        @return the answer from after the number of the partition"""
        with self.kafka.consumer({"group.id": self.group}) as consumer:  # waits for a coordinator
            consumer.committed([TopicPartition(self.topic, 0)], WAIT_S)
        partition = struct.pack(">i", 1) + text(self.topic) + struct.pack(">ii", 1, 0)
        answer = self.kafka.request(key, version, text(self.group) + head + partition + tail)
        check_equal(answer[-2:], b"\0\0", "the error code of the broker")
        return answer.partition(partition)[2][:-2]

    def mark(self):
        answer = self.ask(OFFSET_FETCH, 1, b"")
        return int.from_bytes(answer[:8], "big"), answer[10:].decode()

    def set_mark(self, offset, metadata):
        no_member = struct.pack(">i", -1) + text("") + struct.pack(">q", -1)
        self.ask(OFFSET_COMMIT, 2, no_member, struct.pack(">q", offset) + text(metadata))

    def rows(self, _=None):
        return [json.loads(message.value())["id"]
                for message in read_settled(self.kafka, self.topic)]


class ToKafkaTimes(ToKafka):
    name = "to_kafka_times"

    def message(self, value):
        return {"value": value, "timestamp": 1700000000000 + json.loads(value)["id"]}

    def rows(self, _=None):
        return [message.timestamp()[1] - 1700000000000
                for message in read_settled(self.kafka, self.topic)]


test_a_released_data_directory_goes_on = tests_of(FromKafka, ToKafka, ToKafkaTimes, needs_server=True)
