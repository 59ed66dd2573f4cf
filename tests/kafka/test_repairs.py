"""What a repair does to topics. The oracle is in mistaken.py."""
import collections
import json

import broker
from copying import read_settled
from harness import check_equal
from mistaken import Mistaken, table_of


def value_of(message):
    return message.value() and json.loads(message.value())


def to(kafka, topic):
    return f'to_kafka {{brokers = "{kafka.address}", topic = "{topic}"}}'


def test_a_repair_ends_keys_on_their_rows_and_sends_other_messages_that_are_missing(place):
    kafka = broker.shared()
    keyed, log = kafka.topic(2), kafka.topic()
    job = Mistaken(place, f"pairs:{to(kafka, keyed)}\nrecords:{to(kafka, log)}", keyed).go_wrong()
    job.repair()
    job.check_table(table_of((m.key().decode(), value_of(m)) for m in read_settled(kafka, keyed)))
    job.check_log(map(value_of, read_settled(kafka, log)), lambda line: line["row"]["value"])


def test_a_repair_corrects_each_window_and_ends_a_key_on_its_last(place):
    kafka = broker.shared()
    topic = kafka.topic()
    job = Mistaken(place, f"""made:event_time("t", {{max_delay = "1ms"}}):key_by("k")
        :tumbling("10ms"):count():{to(kafka, topic)}""", topic).go_wrong()
    job.repair()
    right = collections.Counter((k, t // 10 * 10) for t, (k, _) in enumerate(job.right[:80]))
    rows = [(m.key().decode(), int(m.headers()[0][1]), value_of(m))
            for m in read_settled(kafka, topic)]
    check_equal(table_of(((k, start), n) for k, start, n in rows), dict(right), "the windows")
    check_equal(table_of((k, n and (start, n)) for k, start, n in rows),
                {k: (start, n) for (k, start), n in right.items()}, "the compacted topic")
