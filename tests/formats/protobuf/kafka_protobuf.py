"""Protobuf with a real broker, alone and in a cluster."""
import broker
import jobs
import protoc
from harness import check_equal
from instances import WORDS, Counting

ORDER = 'local Order = mill.protobuf("shop.desc", "shop.Order")\n'


def test_protobuf_example_reads_and_writes_confluents_header(place):
    (order, sales), kafka = protoc.shop(place), broker.shared()
    place.run("test", "large.lua").exits(0)
    source, target = kafka.topic(), kafka.topic()
    heads = [b"\0\0\0\0\x0b\0", b"", b"\0\0\0\1\0\2\0", b"\0\0\0\0\x0b\2\2"]
    kafka.send(source, [head + order(item="urn", price=100 + n).SerializeToString()
                        for n, head in enumerate(heads)])
    jobs.run_once(place, "large.lua", "--set", f"brokers={kafka.address}", "--set", f"from={source}",
                  "--set", f"to={target}").says("names another message")
    check_equal([m.value() for m in kafka.read(target)],
                [b"\0\0\0\0\x0c\2\2" + sales(item="urn", total=100 + n).SerializeToString()
                 for n in range(3)], "values")


def test_protobuf_keeps_keys_tombstones_and_empty_messages_apart(place):
    protoc.shop(place)
    kafka = broker.shared()
    source, target, values = kafka.topic(), kafka.topic(), [b"", None, b"\x08\n", b""]
    kafka.send(source, [{"key": b"\x08\xfe\x01", "value": value} for value in values])
    both = f'brokers = "{kafka.address}", format = "protobuf", message = Order'
    jobs.script(place, ORDER + f"""job:kafka {{ {both}, topics = "{source}", key = "text" }}
        :to_kafka {{ {both}, topic = "{target}",
           key = function(k) return Order:encode {{ id = Order:decode(k).id + 1 }} end }}""")
    jobs.run_once(place).exits(0)
    check_equal([(m.key(), m.value()) for m in kafka.read(target)],
                [(b"\x08\xff\x01", v) for v in values], "messages")


def test_protobuf_in_a_cluster_reaches_files_and_takes_a_new_descriptor_set(place):
    (order, _), kafka = protoc.shop(place), broker.shared()
    topic = kafka.topic(4)
    job = Counting(place, kafka, more=ORDER + f"""
        job:kafka {{ brokers = brokers, topics = "{topic}", format = "protobuf", message = Order }}
           :named("orders"):map(function(e) return {{ id = e.id, price = e.good and 2 or 1 }} end)
           :to_files("out", {{ format = "protobuf", message = Order }})""")
    job.start("a")
    job.start("b")
    job.wait_for_shares()
    for price in (1, 2):
        if price == 2:
            protoc.rename_item(place)
            place.run("reload", "--data", "a").exits(0)
        kafka.send(topic, [{"key": word, "value": order(id=n).SerializeToString()}
                           for n, word in enumerate(WORDS)])
        job.wait_until(lambda: len(protoc.read(place / "out", order)) >= price * len(WORDS), "the rows")
    check_equal(sorted((m.price, m.id) for m in protoc.read(place / "out", order)),
                [(price, n) for price in (1, 2) for n in range(len(WORDS))], "rows")
