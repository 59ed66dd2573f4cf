"""to_kafka: what a consumer gets for a row, and what happens to rows that no broker takes."""
import json
import signal

import pytest

from copying import Copy
from harness import REPOSITORY, check, check_equal, wait_until
from proxy import Proxy


def parts(messages):
    return [(one.key(), one.value(), one.headers()) for one in messages]


@pytest.mark.gate
def test_to_kafka_writes_keys_values_tombstones_and_headers(place):
    job = Copy(place).write(b"a", b"gone", b"\xff").script(
        "headers = function(k, v) return v and {size = #k, from = 'test'} end",
        """lines:map_to_pair(function(k) return k, k == "gone" and mill.null or {name = k} end)""")
    job.once().exits(0)
    headers = [("from", b"test"), ("size", b"1")]
    a, gone, binary = parts(job.messages())
    check_equal([a, gone], [(b"a", b'{"name":"a"}', headers), (b"gone", None, None)], "messages")
    check_equal((binary[0], json.loads(binary[1])), (b"\xff", {"name": r"\xff"}), "not UTF-8")
    check_equal(job.marked_epoch(job.topic), 1, "the epoch of the mark")


def test_to_kafka_puts_the_window_into_headers(place):
    job = Copy(place).write(b"1500", b"1600").script('key = "json"', """lines
        :event_time(function(line) return tonumber(line) end)
        :map_to_pair(function() return "k", 1 end):tumbling("1s"):count()""")
    job.once().exits(0)
    window = [("window_start_ms", b"1000"), ("window_end_ms", b"2000")]
    check_equal(parts(job.messages()), [(b'"k"', b"2", window)], "messages")


def test_to_kafka_partitions_keys_like_the_Java_client(place):
    # The hashes are those that Kafka's own tests expect of Utils.murmur2.
    hashes = {b"21": -973932308, b"foobar": -790332482, b"abc": 479470107,
              b"a-little-bit-long-string": -985981536}
    job = Copy(place, partitions=7).write(*hashes).script(
        'key = "id"', "lines:map(function(line) return {id = line} end)")
    job.once().exits(0)
    check_equal({one.key(): one.partition() for one in job.messages()},
                {key: (number & 0x7fffffff) % 7 for key, number in hashes.items()}, "partitions")


@pytest.mark.parametrize("partitioner", ["murmur2_random", "fnv1a"])
def test_to_kafka_partitions_many_keys_like_librdkafka(place, partitioner):
    options = "" if partitioner == "murmur2_random" else f'partitioner = "{partitioner}"'
    job = Copy(place, partitions=5).add(2000).script(
        f'format = "text", key = function(line) return line end, options = {{ {options} }}')
    job.once().exits(0)
    other = job.kafka.topic(5)
    job.kafka.send(other, [{"key": line} for line in job.lines], {"partitioner": partitioner})

    def places(topic):
        by_partition = sorted(job.messages(topic), key=lambda one: one.partition())
        return [(one.partition(), one.key()) for one in by_partition]
    partition_of = {key: partition for partition, key in places(other)}
    wanted = sorted(((partition_of[key], key) for key in job.lines),
                    key=lambda place: place[0])
    check_equal(places(job.topic), wanted, "partitions and order")


def test_to_kafka_uses_partitions_that_are_added(place):
    job = Copy(place).add(600).script('''format = "text", key = function(line) return line end,
        options = { ["topic.metadata.refresh.interval.ms"] = 200, ["metadata.max.age.ms"] = 90000 }''')
    running = job.start()
    job.wait_for_lines(running)
    job.kafka.grow_topic(job.topic, 2)

    def is_used():
        job.add(600).wait_for_lines(running)
        return sum(one.partition() for one in job.kafka.read(job.topic)) > 200
    wait_until(is_used, "the new partition gets its share")
    running.signal(signal.SIGINT).wait().exits(0)


def test_to_kafka_keeps_rows_until_the_topic_that_they_chose_exists(place):
    job = Copy(place).write(b"", b"-new", b"no name")
    job.script('format = "text"', topic=f'function(line) return "{job.topic}" .. line end')
    job.once().exits(1).says("the name of a topic", "-new does not exist", "--skip-epoch")
    check_equal(job.values(), [], "the first topic")
    new = job.kafka.create_topic(job.topic + "-new")
    job.once().exits(0)
    check_equal((job.values(), job.values(new)), ([b""], [b"-new"]), "the topics")


def test_to_kafka_reads_no_input_for_a_misspelt_topic(place):
    job = Copy(place).add().script(topic='"misspelt"')
    job.once().exits(1).says("job.lua:4: the topic misspelt does not exist").says_not("skip-epoch")
    job.script().once().exits(0)
    job.check()


def test_to_kafka_makes_a_dead_letter_of_a_message_that_is_too_large(place):
    job = Copy(place).write(b"a" * 999_890, b"b" * 1_000_000, b"c")
    job.once().exits(0).says("message.max.bytes is 1000000")
    del job.lines[1]
    job.check()


def test_to_kafka_can_give_up_an_epoch_that_the_topic_refuses(place):
    job = Copy(place, config={"max.message.bytes": "1000"}).write(b"a" * 2000)
    job.once().exits(1).says("--skip-epoch", "max.message.bytes")
    job.add(1).once("--skip-epoch", 1).exits(0)
    check_equal(job.values(), [b"line 1"], "the topic")
    kept, = (place / "data/given_up").iterdir()
    check_equal(json.loads(kept.read_text()), [None, None, "a" * 2000], "what was given up")


def test_to_kafka_without_exactly_once_says_so_and_has_no_transactions(place):
    job = Copy(place).script('format = "text", exactly_once = false')
    for _ in range(2):
        job.add().once().exits(0).says("idempotent.*may be sent twice")
    check_equal([one.offset() for one in job.messages()], list(range(6)), "offsets")


def test_to_kafka_is_not_touched_by_tools(place):
    job = Copy(place).add()
    with Proxy(job.kafka) as proxy:
        job.script(via=proxy, stream="""job:test("copies", function(t)
            t:input("a") t:advance() t:expect {"a"} end) lines""")
        for command in ("test", "explain", "lint"):
            place.run(command, "job.lua").exits(0)
        check(not proxy.links, "a tool connected to the broker")


def test_to_kafka_moves_with_a_reload_unless_the_new_topic_is_wrong(place):
    job = Copy(place).add()
    running = job.start()
    job.wait_for_lines(running)
    job.script(topic='"misspelt"')
    place.run("reload", "--data", "data").exits(1).says("misspelt does not exist")
    job.add().wait_for_lines(running)
    job.check()
    other = job.kafka.topic()
    job.script(topic=f'"{other}"')
    place.run("reload", "--data", "data").exits(0)
    job.topic, job.lines = other, []
    job.write(b"moved").wait_for_lines(running)
    running.signal(signal.SIGINT).wait().exits(0)
    job.check()


def test_to_kafka_sends_rows_that_wait_to_their_old_topic(place):
    job = Copy(place).add()
    job.crash("publish_before:kill@1")
    other = job.kafka.topic()
    job.script(topic=f'"{other}"').add(1).once().exits(0).says("no longer writes to " + job.target)
    check_equal((job.values(), job.values(other)), (job.lines[:3], job.lines[3:]), "the topics")


def test_to_kafka_keeps_the_order_when_its_queue_is_full(place):
    job = Copy(place).write(*(b"%d" % n * (1000 if n % 97 == 0 else 1) for n in range(1000)))
    job.script('format = "text", options = {["queue.buffering.max.messages"] = 50}')
    job.once().exits(0)
    job.check()


def test_to_kafka_copies_the_bytes_of_another_topic(place):
    job = Copy(place)
    source = job.kafka.topic()
    texts = [None, b"", b"\xff\n\0"]
    job.kafka.send(source, [{"key": key, "value": value} for key in texts for value in texts])
    place.run("run", "--once", REPOSITORY / "bench/kafka_identity.lua", "--set", f"from={source}",
              "--set", f"to={job.topic}", "--set", f"brokers={job.kafka.address}").exits(0)
    check_equal(parts(job.messages()), parts(job.kafka.read(source)), "messages")


def test_to_kafka_lets_its_functions_read_the_fields_of_records(place):
    job = Copy(place).write(b'{"user": 7, "tags": {"a": "b"}}').script(
        "key = function(r) return r.user end, headers = function(r) return r.tags end",
        'job:file_stream("in", {format = "json"})')
    job.once().exits(0)
    check_equal(parts(job.messages()), [(b"7", job.lines[0], [("a", b"b")])], "messages")
