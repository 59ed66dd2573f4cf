"""job:kafka: what becomes of messages, where a job starts, and what it tells."""
import json
import time

import pytest
from confluent_kafka import TopicPartition

import broker
from harness import WAIT_S, check, check_equal, wait_until
from reading import Job, into, numbers

TIME_MS = 1_700_000_040_000  # a whole minute


def filled(messages, partitions=1):
    kafka = broker.shared()
    topic = kafka.topic(partitions)
    kafka.send(topic, messages)
    return kafka, topic


def test_a_message_is_one_record_whatever_it_has(place):
    values = ["two\nlines\r\n", "", "\ufeffmark", "zero\0", "x" * 600_000, "last"]
    kafka, topic = filled([None, *values])
    job = Job(place, kafka, topic)
    job.gives(values).says("has tombstones, which are skipped")
    job.gives(values).says("nothing new")
    kafka.send(topic, ["more"])
    job.gives([*values, "more"])


FORMATS = {
    "json": ("", '{\n "a": "x\\ny",\n "n": 10\n}\n', '{"a":1}{"a":2}'),
    "csv": ('columns = { "a", "n" }, types = { n = "number" }', '"x\ny",10\n', "a,1\nb,2"),
    "pattern": ('pattern = "<a>=<n:number>"', "x\ny=10", "other"),
    "msgpack": ("", b"\x82\xa1a\xa3x\ny\xa1n\x0a", b"\x82\xa1a"),
}


@pytest.mark.parametrize("name", FORMATS)
def test_a_message_of_a_format_is_a_record_or_a_dead_letter(place, name):
    options, good, bad = FORMATS[name]
    job = Job(place, *filled([good, bad, "", good]), f'format = "{name}", {options}',
              ":filter(function(r) return r.n == 10 end)")
    job.gives([{"a": "x\ny", "n": 10}] * 2)
    check_equal([letter["offset"] for letter in job.letters()], [1, 2], "dead letters")


def test_keys_make_pairs_and_a_tombstone_has_no_value(place):
    pairs = [('"a"', None), ("7", '{"n":1}'), (None, '{"n":2}'), ("?", "{}"), ("[1,2]", '{"n":3}')]
    job = Job(place, *filled([{"key": key, "value": value} for key, value in pairs]),
              'key = "json", format = "json"', ":filter(function(_, v) return v == nil or v.n end)")
    job.gives([["a", None], [7, {"n": 1}], [None, {"n": 2}], [[1, 2], {"n": 3}]])
    check_equal([letter["offset"] for letter in job.letters()], [3], "dead letters")


def test_keys_and_values_take_an_encoding(place):
    pairs = [["上海", {"n": "订单"}], ["深圳", None]]
    kafka, topic = filled([{"key": key.encode("gbk"),
                            "value": value and json.dumps(value, ensure_ascii=False).encode("gbk")}
                           for key, value in pairs])
    job = Job(place, kafka, topic, 'key = "text", format = "json", encoding = "gbk"')
    job.gives(pairs).says_not("warning")
    kafka.send(topic, [{"key": "a", "value": '{"n":"取消"}'.encode("gbk")}])
    job.gives([*pairs, ["a", {"n": "取消"}]])
    job.gives([*pairs, ["a", {"n": "取消"}]]).says("nothing new")


def test_a_message_without_a_key_can_be_printed(place):
    kafka, topic = filled([{"key": "k", "value": "a"}, "b"])
    place.write("job.lua", f"""local job = require("tidemill").job("printing")
        job:kafka {{ brokers = "{kafka.address}", topics = "{topic}", key = "text" }}:print()
        return job""")
    out = place.run("run", "job.lua", "--once", "--data", "data").exits(0).out
    check(b"(k,a)\n(null,b)\n" in out, "it printed {}", out)


@pytest.mark.gate
def test_the_origin_has_all_of_a_message(place):
    kafka, topic = filled([{"partition": 1, "key": "k", "value": "v", "timestamp": TIME_MS,
                            "headers": [("a", "1"), ("b", None), ("a", "2")]}], 2)
    Job(place, kafka, topic, steps=":map(function() return mill.origin() end)").gives(
        [{"source": "kafka", "topic": topic, "partition": 1, "offset": 0, "key": "k",
          "timestamp": TIME_MS, "headers": {"a": "2", "b": ""}}])


def test_every_codec_is_read(place):
    kafka, topic = filled([])
    codecs = ["gzip", "snappy", "lz4", "zstd"]
    for codec in codecs:
        kafka.send(topic, [codec * 100] * 5, {"compression.type": codec})
    Job(place, kafka, topic).gives([codec * 100 for codec in codecs for _ in range(5)])


WITH_OFFSET = ':map(function(v) assert(v ~= "bad") return { v, mill.origin().offset } end)'


def with_offsets(kafka, topic):
    return [[message.value().decode(), message.offset()] for message in kafka.read(topic)]


def test_only_committed_transactions_are_read_and_offsets_have_their_gaps(place):
    kafka, topic = filled([])
    producer = kafka.producer({"transactional.id": topic})
    producer.init_transactions(WAIT_S)
    commit, abort = producer.commit_transaction, producer.abort_transaction
    for value, end in [("a", commit), ("x", abort), ("bad", commit), ("b", commit), ("y", abort),
                       ("open", producer.flush)]:
        producer.begin_transaction()
        producer.produce(topic, value)
        producer.flush(WAIT_S)
        end(WAIT_S)
    job = Job(place, kafka, topic, steps=WITH_OFFSET)
    job.gives([["a", 0], ["b", 6]])
    check_equal([(one["partition"].decode(), one["offset"]) for one in job.letters()],
                [(f"{topic}-0", 4)], "dead letters")
    job.start()
    commit(WAIT_S)
    job.wait_for_rows([["a", 0], ["b", 6], ["open", 10]])
    job.wait_for_stats("lag 0\n")


def test_compaction_is_no_loss(place):
    kafka = broker.shared()
    topic = kafka.topic(config={"cleanup.policy": "compact", "segment.ms": "1000",
                                "min.cleanable.dirty.ratio": "0"})
    job = Job(place, kafka, topic, steps=WITH_OFFSET)
    for step, keys in enumerate(["ab", "bcbdb", "e"]):
        kafka.send(topic, [{"key": key, "value": key, "timestamp": TIME_MS + step * 9000}
                           for key in keys])
        if step == 0:
            job.gives([["a", 0], ["b", 1]])
    wait_until(lambda: len(kafka.read(topic)) == 5, "the topic is compacted")
    job.gives([["a", 0], ["b", 1], *with_offsets(kafka, topic)[1:]])


STARTS = {
    '"latest"': [],
    f"{{ time = {TIME_MS + 2} }}": ["2", "3"],
    '{ time = "2200-01-01" }': [],
    "{ offsets = { TOPIC = { [0] = 3 } } }": ["3"],
}


@pytest.mark.parametrize("start", STARTS)
def test_start_counts_for_the_first_run_only(place, start):
    kafka, topic = filled([{"value": str(i), "timestamp": TIME_MS + i} for i in range(4)])
    job = Job(place, kafka, topic, "start = " + start.replace("TOPIC", topic))
    job.gives(STARTS[start])
    kafka.grow_topic(topic, 2)
    kafka.send(topic, into(0, ["more"]) + into(1, ["new"]))
    job.gives([*STARTS[start], "more", "new"])


def test_batches_of_once_depend_only_on_the_topic(place):
    messages = into(2, numbers(20_000, 25_000)) + into(0, numbers(20_000))
    Job(place, *filled(messages, 3), "max_records_per_batch = 7000",
        ":map(tonumber):reduce(mill.max)").gives([6999, 13999, 20999, 24999])


def test_new_topics_and_partitions_are_found(place):
    kafka, other = filled(["not matched"])
    job = Job(place, kafka, None, f'pattern = "{other}-[0-9]+", start = "latest"')
    job.once().exits(1).says("have no topic that matches")
    job.start().wait_for_text("the job waits for it")
    for name in ("1x", "1", "2"):
        kafka.send(kafka.create_topic(f"{other}-{name}"), [name])
    job.wait_for_rows(["1", "2"])
    kafka.delete_topic(f"{other}-2")
    job.running.wait_for_text(f"{other}-2-0 was deleted")
    kafka.grow_topic(f"{other}-1", 2)
    kafka.send(f"{other}-1", into(1, ["3"]))
    job.wait_for_rows(["1", "2", "3"])
    job.stop()


def events(partition, *minutes):
    return into(partition, [json.dumps({"t": TIME_MS + 60_000 * minute}) for minute in minutes])


def test_the_slowest_partition_holds_the_watermark_until_it_is_idle(place):
    kafka, topic = filled(events(0, 0, 1, 500) + events(1, 0, 1), 2)
    steps = """:event_time("t", { idle = "%s" })
        :key_by(function() return "all" end):tumbling("1m"):count()"""
    job = Job(place, kafka, topic, 'format = "json", max_records_per_batch = 1', steps % "1h")
    job.start()
    job.wait_for_stats("lag 0\n")
    kafka.send(topic, events(1, 1, 2))
    job.wait_until(lambda: len(job.rows()) == 2, "two windows close")
    job.write(steps=steps % "200ms")
    job.ask("reload").exits(0)
    job.wait_until(lambda: len(job.rows()) >= 3, "the third window closes")
    check_equal([row[1] for row in job.rows()[:3]], [2, 3, 1], "counts")


def test_the_group_and_the_stats_show_the_lag(place):
    kafka, topic = filled(numbers(5000))
    job = Job(place, kafka, topic, "max_records_per_batch = 1")
    job.start()
    job.wait_for_stats(f"{topic}-0: at offset ")
    job.write(source=f'topics = "{topic}"')
    job.ask("reload").exits(0)
    with kafka.consumer({"group.id": f"tidemill-{job.name}"}) as group:
        asked = [TopicPartition(topic, 0)]
        job.wait_until(lambda: group.committed(asked, WAIT_S)[0].offset == 5000, "the group has it")
    job.wait_for_rows(numbers(5000))


def test_a_reload_is_tried_on_messages_and_may_add_a_topic(place):
    kafka, topic = filled([{"key": "k", "value": value} for value in numbers(200)])
    _, other = filled([{"key": "o", "value": "0"}])
    rows, steps = [f"k{i}" for i in range(200)], ":map(function(k, v) return k .. v end)"
    job = Job(place, kafka, topic, 'key = "text"', steps)
    job.start()
    job.wait_for_rows(rows)
    job.write(steps=":map(function(k) return k + 1 end)")
    check(job.ask("reload").says("arithmetic").code != 0, "a broken script was taken")
    job.write(source=f'topics = {{ "{topic}", "{other}" }}, key = "text"', steps=steps)
    job.ask("reload").exits(0)
    kafka.send(topic, [{"key": "k", "value": "200"}])
    job.wait_for_rows([*rows, "k200", "o0"])
    job.stop()


def test_events_wait_for_a_table_in_a_topic(place):
    kafka, topic = filled(numbers(200), partitions=2)
    place.write("in/1.txt", "".join(f"{n}\n" for n in range(200)))
    job = Job(place, kafka, topic, "max_records_per_batch = 50", """
        :map_to_pair(function(id) return id, 1 end):latest()
        :join(job:text_file_stream("in"):key_by(function(id) return id end)):keys()""")
    job.start()
    job.wait_for_rows(numbers(200))


def test_after_a_pause_no_key_expires_while_its_message_waits(place):
    kafka, topic = filled(["pump"])
    job = Job(place, kafka, topic, "max_records_per_batch = 10", """
        :key_by(function(k) return k end):running { ttl = "3s" }:count()
        :filter(function(k) return k == "pump" end)""")
    job.start()
    job.wait_for_rows([["pump", 1]])
    job.ask("pause").exits(0)
    kafka.send(topic, [*numbers(50), "pump"])
    time.sleep(3.5)
    job.ask("resume").exits(0)
    job.wait_for_rows([["pump", 1], ["pump", 2]])
