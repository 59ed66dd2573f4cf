"""to_kafka: a row that a topic refuses costs only itself, and transactions fit the brokers."""
import json
import random
import signal
import time

import pytest

import broker
from copying import Copy, read_settled
from harness import check, check_equal, wait_until
from proxy import END_TXN, INIT_PRODUCER_ID, Proxy

KEY = 'key = function(line) return not line:find("^bad") and line or nil end'
TIME = 'timestamp = function(line) return line:find("^bad") and 86400000 or nil end'

# The topic's configuration, the options of to_kafka, what follows a bad row's number, the reason.
FAULTS = {
    "size": ({"max.message.bytes": "3000"}, "", b"x" * 3000, "max.message.bytes"),
    "key": ({"cleanup.policy": "compact"}, KEY, b"", "compacted topic"),
    "time": ({"message.timestamp.before.max.ms": "36000000"}, TIME, b"", "message.timestamp"),
}


def kept_rows(place, data="data"):
    return [json.loads(line) for file in sorted((place / data).glob("refused/*"))
            for line in file.read_text().splitlines()]


class Faulty(Copy):
    def __init__(self, place, fault, partitions=1):
        config, self.options, self.padding, self.reason = FAULTS[fault]
        super().__init__(place, partitions, config)
        self.use()

    def use(self, more="", via=None):
        return self.script(", ".join(filter(None, ['format = "text"', self.options, more])), via=via)

    def fill(self, count, bad):
        first = len(self.lines)
        return self.write(*(b"bad %d %s" % (first + n, self.padding) if n in bad
                            else b"good %d" % (first + n) for n in range(count)))

    def check_parts(self, is_ordered=True):
        good = [line for line in self.lines if line.startswith(b"good")]
        order = list if is_ordered else sorted
        check_equal(order(self.values()), order(good), "the topic")
        kept = kept_rows(self.place)
        check_equal([json.loads(row["data"])["value"].encode() for row in kept],
                    [line for line in self.lines if line.startswith(b"bad")], "the kept rows")
        check(all(self.reason in row["reason"] for row in kept), "reasons: {}", kept[:1])


@pytest.mark.parametrize("fault", FAULTS)
def test_to_kafka_keeps_refused_rows_without_a_failed_transaction(place, fault):
    job = Faulty(place, fault, 2).fill(20000, {0, 1, 19999, *range(500, 20000, 1000)})
    job.once().exits(0).says("has refused", "refused").says_not("the job waits")
    job.check_parts(is_ordered=False)
    check_equal(len(job.kafka.read(job.topic, "read_uncommitted")), 19977, "messages written")


@pytest.mark.parametrize("fault", FAULTS)
def test_to_kafka_learns_what_a_topic_refuses_if_it_may_not_ask(place, fault):
    job = Faulty(place, fault).fill(6000, {0, *range(50, 6000, 100)})
    with Proxy(job.kafka) as proxy:
        proxy.hides_configs = True
        job.use(via=proxy).once().exits(0)
        check(proxy.requests[INIT_PRODUCER_ID] < 50, "producers: {}", proxy.requests)
    job.check_parts()


def test_to_kafka_lets_the_brokers_judge_large_messages_that_are_compressed(place):
    job = Faulty(place, "size").use('options = { ["compression.codec"] = "zstd" }')
    job.write(b"good", b"bad " + random.Random(1).randbytes(9000).hex().encode(), b"good" * 9000)
    job.once().exits(0)
    job.check_parts()


def test_to_kafka_knows_to_the_byte_what_fits_a_topic(place):
    job = Copy(place, config={"max.message.bytes": "300"})
    job.script('format = "text", key = function() return "k" end, headers = { a = "b" }')
    job.write(*(b"x" * size for size in range(215, 235))).once().exits(0)
    other, taken = job.kafka.topic(config={"max.message.bytes": "300"}), []
    producer = job.kafka.producer({"batch.num.messages": 1})
    for line in job.lines:
        producer.produce(other, line, b"k", headers={"a": "b"},
                         on_delivery=lambda error, m: error or taken.append(m.value()))
    producer.flush()
    check(0 < len(taken) < len(job.lines), "the broker took {} messages", len(taken))
    check_equal(job.values(), sorted(taken), "the topic")


def test_to_kafka_keeps_each_refused_row_once_through_kills(place):
    job = Faulty(place, "key").use('transaction_max = "8KiB"').fill(3000, range(0, 3000, 100))
    for failpoint in "kafka_before_commit:kill@3", "kafka_after_commit:kill@2":
        job.crash(failpoint)
    job.once().exits(0)
    job.check_parts()


@pytest.mark.parametrize("config", ["told", "hidden"])
def test_to_kafka_waits_if_all_rows_are_refused(place, config):
    job = Faulty(place, "key").fill(30, range(30))
    with Proxy(job.kafka) as proxy:
        proxy.hides_configs = config == "hidden"
        running = job.use(via=proxy).start()
        running.wait_for_text("all rows are refused.*compacted topic.*batch 1 .*--skip-epoch.*job waits")
        check_equal(kept_rows(place), [], "the kept rows")
        job.fill(1, ())
        wait_until(lambda: job.kafka.read(job.topic), "the good row has come")
        job.fill(1, {0})
        wait_until(lambda: len(kept_rows(place)) == 31, "a row alone in its batch is kept")
        running.signal(signal.SIGINT).wait().exits(0)
    job.check_parts()


def test_to_kafka_keeps_no_row_whose_topic_is_mended_before_another_row_is_taken(place):
    job = Copy(place, config={"max.message.bytes": "300"}).write(b"x" * 400, b"-late")
    topic = f'function(line) return "{job.topic}" .. (line:match("^-.*") or "") end'
    requests = []
    with Proxy(job.kafka) as proxy:
        proxy.on_request = lambda link, kind, frame: requests.append(frame) or frame
        running = job.script(topic=topic, via=proxy).start("--once")
        # It refuses the first row, and then waits a while for the second topic.
        wait_until(lambda: any(b"-late" in one for one in requests), "the job asks for that topic")
        job.kafka.configure(job.topic, {"max.message.bytes": "9000"})
        time.sleep(1.1)  # it trusts what it knows of a topic for a second
        late = job.kafka.create_topic(job.topic + "-late")
        running.wait()
        job.once().exits(0)
    check_equal((job.values() + job.values(late), kept_rows(place)), (job.lines, []), "the rows")


def test_to_kafka_follows_the_changes_of_a_topic(place):
    job = Faulty(place, "size").fill(2, {1})
    running = job.start()
    wait_until(lambda: kept_rows(place), "a row is kept")
    job.kafka.configure(job.topic, {"max.message.bytes": "1000"})
    job.write(b"good", b"bad" * 600)
    wait_until(lambda: len(kept_rows(place)) == 2, "a smaller row is kept")
    job.kafka.configure(job.topic, {"max.message.bytes": "9000"})

    def takes_a_large_row():
        job.write(b"large" * 1000)
        return any(len(one.value()) == 5000 for one in job.kafka.read(job.topic))
    wait_until(takes_a_large_row, "the topic's new limit counts")
    running.signal(signal.SIGINT).wait().exits(0)


def test_to_kafka_gives_messages_the_timestamp_of_the_script(place):
    job = Copy(place).write(b"1714557600123.9", b"1", b"now", b"0", b"-5")
    job.script('format = "text", headers = { a = "b" }, timestamp = function(l) return tonumber(l) end')
    before = time.time() * 1000 - 1
    job.once().exits(0).says("time must return milliseconds")
    messages = job.messages()
    check_equal([one.headers() for one in messages], [[("a", b"b")]] * 3, "headers")
    *given, now = [one.timestamp()[1] for one in messages]
    check_equal((given, now >= before), ([1714557600123, 1], True), "timestamps")


def test_a_cluster_sets_timestamps_and_keeps_refused_rows(place):
    kafka = broker.shared()
    name, output = kafka.topic(), kafka.topic(config={"max.message.bytes": "2000"})
    place.write("job.lua", f"""local brokers = "{kafka.address}"
        local job = require "tidemill".job("{name}", {{ batch = "100ms",
           cluster = {{ brokers = brokers, session_timeout = "6s" }} }})
        job:kafka {{ brokers = brokers, topics = "{name}" }}:to_kafka {{ brokers = brokers,
           topic = "{output}", format = "text", timestamp = function(n) return tonumber(n) end }}
        return job""")
    numbers = range(1000, 1600)
    kafka.send(name, [b"%d" % n + b" " * (3000 if n == 1300 else 0) for n in numbers])
    running = place.start("run", "job.lua", "--data", "data")
    wait_until(lambda: len(kafka.read(output)) >= 599 or not running.is_running(), "rows come")
    running.signal(signal.SIGTERM).wait().exits(0).says("has refused 1 row")
    check_equal([one.timestamp()[1] for one in read_settled(kafka, output)],
                [n for n in numbers if n != 1300], "timestamps")
    check_equal({json.loads(row["data"])["timestamp"] for row in kept_rows(place)}, {1300}, "kept")


def test_to_kafka_sends_a_backlog_in_few_transactions(place):
    job = Copy(place).add()
    with Proxy(job.kafka) as proxy:
        running = job.script(via=proxy, stream='lines:to_files("copy") lines').start()
        job.wait_for_lines(running)
        proxy.refuses = True
        proxy.drop()
        for _ in range(40):
            last = job.add().lines[-1]
            wait_until(lambda: any(last in part.read_bytes() for part in place.folder.glob("copy/part*")),
                       "the batch is in the files")
        before = proxy.requests[END_TXN]
        proxy.refuses = False
        job.wait_for_lines(running)
        check(proxy.requests[END_TXN] - before < 15, "transactions: {}", proxy.requests[END_TXN])
        running.signal(signal.SIGINT).wait().exits(0)
    job.check()


@pytest.mark.slow
def test_to_kafka_gets_through_a_low_quota(place):
    job = Copy(place).write(*(b"%0999d" % n for n in range(2500)))
    broker.run_tool("kafka.admin.ConfigCommand", "--bootstrap-server", job.kafka.address,
                    "--alter", "--entity-type", "clients", "--entity-name", job.topic,
                    "--add-config", "producer_byte_rate=65536")
    running = job.script(f'format = "text", options = {{ ["client.id"] = "{job.topic}" }}').start()
    wait_until(lambda: len(job.kafka.read(job.topic)) == 2500, "all rows have come", 150)
    running.signal(signal.SIGINT).wait().exits(0).says("quota")
    job.check()
