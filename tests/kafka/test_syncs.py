"""Syncs of a topic, which cannot be read back. The oracle is the table that each test writes down."""
import json

import broker
from copying import read_settled
from harness import check, check_equal
from syncing import Desk, lose_two_batches, ticket


class TopicDesk(Desk):
    def __init__(self, place):
        self.kafka = broker.shared()
        self.topic = self.kafka.topic(2)
        super().__init__(place)

    def output(self, table):
        return f'to_kafka {{ brokers = "{self.kafka.address}", topic = "{self.topic}" }}'

    def compacted(self):
        last = {m.key().decode(): m.value() for m in read_settled(self.kafka, self.topic)}
        return {key: json.loads(value) for key, value in last.items() if value is not None}


def test_the_command_sends_all_rows_and_a_check_sends_none(place):
    desk = TopicDesk(place)
    desk.once(ticket(1), ticket(2), ticket(3))
    desk.once(ticket(3, is_open=False))
    desk.kafka.send(desk.topic, [{"key": "theirs", "value": '"x"'}])
    before = len(read_settled(desk.kafka, desk.topic))
    check("cannot be read back" in desk.sync("--check", code=1)["unread"], "the check")
    check_equal(desk.sync()["rows"], 2, "the rows of the sync")
    check_equal(len(read_settled(desk.kafka, desk.topic)), before + 2, "the messages")
    desk.once(ticket(2, "bob"))
    check_equal(desk.compacted(), {"1": "ann", "2": "bob", "theirs": "x"}, "the topic")


def test_a_restore_corrects_the_jobs_keys_and_tells_of_the_others(place):
    desk = TopicDesk(place)
    lose_two_batches(desk)
    desk.once().says("cannot be read back, so it may also have keys from after the backup")
    check_equal(desk.compacted()["1"], "ann", "the row that the lost job had changed")
    desk.sync()
    desk.once().says_not("sync")
