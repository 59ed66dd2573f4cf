"""A cluster's changelogs and transactions: one fault at a time, at the worst moment."""
import contextlib
import json
import re
import shutil
import signal

import pytest
from confluent_kafka import KafkaException, TopicPartition

import broker
from harness import WAIT_S, check_equal, wait_until
from instances import WORDS, Counting
from proxy import END_TXN, PRODUCE, TXN_OFFSET_COMMIT, Proxy

# Longer than any test waits: only a fence ends such a transaction.
PATIENT = 'options = { ["transaction.timeout.ms"] = 900000 }'


def test_cluster_state_is_restored_rolled_forward_and_missed(place):
    job = Counting(place, broker.shared())
    job.run("a", TIDEMILL_TEST_DELTA_BYTES="1000")
    job.run("b", WORDS + [f"{word} -" for word in WORDS[::2]])
    job.run("a").says_not("rebuilding")
    job.kafka.delete_topic(*job.topics("changelog"))
    job.start("a").wait().exits(3).says("was deleted", "cluster refill").says_not("rebuilding")
    job.write(state_name="others")
    job.counts.clear()
    job.start("a", "--drop-state", "counts", "--adopt", "job.lua")
    job.send().check()


def test_cluster_state_that_fresh_has_set_aside_can_refill_the_changelogs(place):
    job = Counting(place, broker.shared())
    job.run("a")
    job.kafka.delete_topic(*job.topics("changelog"))
    for said in ("aside in a/before-fresh", "stays in a/before-fresh"):
        job.start("a", "--fresh").wait().exits(3).says(said)
    place.run("restore", "a/before-fresh", "--data", "a").exits(0)
    place.run("cluster", "refill", "--data", "a").exits(0)
    job.run("a")


def test_cluster_state_without_any_copy_begins_empty_under_a_new_name(place):
    job = Counting(place, broker.shared())
    job.run("a")
    job.kafka.delete_topic(*job.topics("changelog"))
    job.start("a", "--fresh").wait().exits(3).says("cluster refill", "aside in a/before-fresh")
    job.write(state_name="others")
    job.counts.clear()
    job.start("a", "--fresh", "--adopt", "job.lua")
    job.send().check()
    job.stop("a").says("begins empty")
    job.run("b")


def test_cluster_state_behind_an_open_transaction_is_waited_for_with_a_warning(place):
    job = Counting(place, broker.shared())
    job.run("a")
    changelog, = job.topics("changelog")
    other = job.kafka.producer({"transactional.id": job.name, "transaction.timeout.ms": 900000})
    other.init_transactions(WAIT_S)
    other.begin_transaction()
    other.produce(changelog, key="never", value="committed", partition=5)
    other.flush(WAIT_S)
    job.start("b", TIDEMILL_TEST_REPORT_MS="500").wait_for_text(f"has stopped at {changelog}-5, ")
    other.abort_transaction(WAIT_S)
    job.send().check()
    job.stop("b").says("find-hanging")


def test_cluster_state_is_rebuilt_when_removals_were_compacted_away(place):
    job = Counting(place, broker.shared())
    job.run("a")
    changelog, = job.topics("changelog")
    job.kafka.configure(changelog, {"cleanup.policy": "compact", "delete.retention.ms": 1,
                                    "segment.ms": 100, "min.cleanable.dirty.ratio": 0.0})
    job.start("b")
    job.send(["w7 -"]).check()

    def is_compacted():
        job.send(WORDS[8:]).check()
        return all(message.value() is not None for message in job.kafka.read(changelog))
    job.wait_until(is_compacted, "the removal is compacted away")
    job.stop("b")
    job.run("a").says("older than delete.retention.ms; rebuilding")


def test_cluster_state_of_an_earlier_life_is_refused(place):
    job = Counting(place, broker.shared())
    job.run("a")
    for topic in [*job.topics(), job.name]:
        job.kafka.delete_topic(topic)
    job.kafka.create_topic(job.name, 3)
    job.counts.clear()
    for _ in range(3):
        job.run("b", WORDS[:150])
    job.start("a").wait().exits(3).says("-shards was deleted").says_not("rebuilding")
    job.start("a", "--fresh")
    job.send().check()


def test_cluster_state_may_be_larger_than_a_usual_message(place):
    job = Counting(place, broker.shared(), padding=15 << 20, state="initial = { ant = { 40 } }")
    job.counts["ant"] = 40
    job.run("a", ["ant", "bee"])
    job.run("b", ["ant", "bee"])


def test_cluster_state_refuses_a_changelog_that_loses_messages(place):
    job = Counting(place, broker.shared())
    job.run("a")
    job.kafka.configure(*job.topics("changelog"), {"cleanup.policy": "delete"})
    job.start("a").wait().exits(3).says("set cleanup.policy=compact")


@pytest.mark.parametrize("failpoint", [
    "kafka_after_messages", "kafka_before_commit", "kafka_after_commit",
    "commit_after_write"])
def test_cluster_state_goes_to_a_successor_after_a_kill_at(place, failpoint):
    job = Counting(place, broker.shared(), cluster=PATIENT, more="rows:to_stdout()")
    dying = job.start("a", TIDEMILL_FAILPOINT=f"{failpoint}:kill@5")
    wait_until(lambda: not job.send() or not dying.is_running(), "it is killed")
    ends = [job.ended("a"), job.run("b").says("has left; ending its transaction"), job.run("a")]
    printed = {line.strip('"') for end in ends for line in end.out.decode().splitlines()}
    check_equal(set(job.wanted) - printed, set(), "rows that were never printed")


@pytest.mark.parametrize("lost", ["before", "after"])
def test_cluster_state_follows_a_commit_whose_answer_is_lost(place, lost):
    with Proxy(broker.shared()) as proxy:
        job = Counting(place, broker.shared(), address=proxy.address)
        job.start("a", TIDEMILL_TEST_KAFKA_SILENCE_MS="3000")
        for _ in range(3):
            job.send().check()
            job.send()
            trap = proxy.trap(END_TXN, is_applied=lost == "after", hangs_up=False)
            job.send()
            trap.wait()
        job.send().check()
        job.stop("a").says("continuing from what the brokers have committed")


def test_cluster_state_is_safe_from_an_instance_that_wakes_up_in_a_transaction(place):
    with Proxy(broker.shared()) as proxy:
        job = Counting(place, broker.shared(), address=proxy.address,
                       cluster=f"standby = true, {PATIENT}")
        sleeper = job.start("a")
        job.send().check()
        trap = proxy.trap(TXN_OFFSET_COMMIT, is_applied=True, hangs_up=False)
        job.send()
        trap.wait()
        sleeper.signal(signal.SIGSTOP)
        job.start("b")
        job.send().check()
        sleeper.signal(signal.SIGCONT)
        job.send().wait_for_shares()
        job.send().check()
        job.stop("b")
        job.send().check()


def test_cluster_state_is_copied_by_a_new_standby_before_it_joins(place):
    job = Counting(place, broker.shared(), cluster="standby = true")
    job.start("a")
    job.send().check()
    job.start("b")
    job.send().wait_for_shares()
    job.send().check()
    job.stop("a").says_not("before joining")
    job.send().check()
    job.stop("b").says("copying the states before joining").says_not("rebuilding")


def test_cluster_state_may_be_copied_for_a_new_instance(place):
    job = Counting(place, broker.shared())
    job.run("a")
    shutil.copytree(place / "a", place / "b")
    job.start("a"), job.start("b")
    job.wait_for_shares()
    job.send().check()
    job.stop("a").says_not("rebuilding")
    job.stop("b").says_not("rebuilding")


def test_cluster_state_trims_the_repartition_topic(place):
    job = Counting(place, broker.shared())
    job.start("a", TIDEMILL_TEST_CHORES_MS="200")
    job.send().check()
    first = TopicPartition(*job.topics("repartition"), 0)
    with job.kafka.consumer() as consumer:
        job.wait_until(lambda: consumer.get_watermark_offsets(first, WAIT_S)[0] > 0, "it trims")
    job.stop("a")
    job.run("b")


@pytest.mark.slow
def test_cluster_state_refuses_an_emptied_repartition_topic(place):
    job = Counting(place, broker.shared())
    job.run("a")
    topic, = job.topics("repartition")
    job.kafka.delete_topic(topic)
    job.kafka.create_topic(topic, 16)
    job.start("a")
    job.ended("a").exits(3).says("has lost messages")


def test_cluster_state_trims_nothing_for_offsets_that_were_reset(place):
    job = Counting(place, broker.shared())
    job.run("a")
    topic, = job.topics("repartition")
    job.kafka.send(topic, [{"partition": 0, "value": "unread"}])
    with job.kafka.consumer({"group.id": f"tidemill-{job.name}"}) as consumer:
        _, end = consumer.get_watermark_offsets(TopicPartition(topic, 0), WAIT_S)

        def is_reset():  # only a group without members allows it
            with contextlib.suppress(KafkaException):
                return consumer.commit(offsets=[TopicPartition(topic, 0, end)], asynchronous=False)
        wait_until(is_reset, "the group's offset is reset")
    job.start("a", "--option", "batch=2s", TIDEMILL_TEST_CHORES_MS="1",
              TIDEMILL_FAILPOINT="kafka_after_messages:kill@1")
    job.ended("a")
    job.run("a").says(f"repartition-0, offset {end - 1}: ignoring")


def test_cluster_state_passes_over_what_other_programs_write(place):
    job = Counting(place, broker.shared())
    job.run("a")
    stranger = job.kafka.producer({"transactional.id": job.name})
    stranger.init_transactions(WAIT_S)
    stranger.begin_transaction()
    for topic in job.topics():
        stranger.produce(topic, partition=0, key="hello", value="world")
    stranger.commit_transaction(WAIT_S)
    job.run("b").says(*(f"{topic}-0, offset .*: ignoring" for topic in job.topics("changelog")))
    job.run("a").says_not("rebuilding")


def test_cluster_state_is_missed_when_a_changelog_has_lost_its_beginning(place):
    job = Counting(place, broker.shared())
    job.run("a")
    changelog, = job.topics("changelog")
    job.kafka.configure(changelog, {"cleanup.policy": "delete"})
    job.kafka.delete_before(changelog, 3, 5)
    job.kafka.configure(changelog, {"cleanup.policy": "compact"})
    job.start("b").wait().exits(3).says("has lost its first messages")


def test_cluster_state_without_its_positions_reads_nothing_again(place):
    job = Counting(place, broker.shared())
    job.run("a")
    for topic in [*job.topics("shards"), *job.topics("changelog")]:
        job.kafka.delete_topic(topic)
    job.start("b")
    job.ended("b").exits(3).says("-shards was deleted", "cluster refill")
    job.check()


# With GATE, an instance loads this script only when that file exists.
GATED = """local gate = os.getenv("GATE")
while gate and not io.open(gate) do os.execute("sleep 0.05") end"""


def test_cluster_state_is_not_judged_by_an_instance_with_an_old_script(place):
    job = Counting(place, broker.shared())
    job.start("a", "--allow", "io", "--allow", "os")
    old = job.start("b", "--allow", "io", "--allow", "os", GATE="gate")
    job.wait_for_shares()
    job.send().check()
    old.signal(signal.SIGSTOP)
    job.write(state_name="others", more=GATED)
    place.run("reload", "job.lua", "--data", "a", "--drop-state", "counts").exits(0)
    job.counts.clear()
    job.send().check()
    before = len(old.err())
    old.signal(signal.SIGCONT)
    job.wait_until(lambda: re.search("of 16|delete that topic", old.err()[before:]),
                   "it gets shards with the old script")
    place.write("gate", "")
    job.send().check()
    job.stop("b").says_not("changelog-others.*delete that topic")


def test_cluster_state_stays_whole_when_an_instance_stops_without_brokers(place):
    with Proxy(broker.shared()) as proxy:
        job = Counting(place, broker.shared(), address=proxy.address)
        job.start("a")
        job.send().check()
        trap = proxy.trap(END_TXN, is_applied=False, hangs_up=False)
        job.send()
        trap.wait()
        proxy.freeze()
        job.stop("a")
        proxy.thaw()
        job.run("a")


def test_cluster_state_outlives_a_full_disk(place):
    job = Counting(place, broker.shared())
    full = job.start("a", TIDEMILL_FAILPOINT="commit_before_write:enospc@4+")
    wait_until(lambda: not job.send() or not full.is_running(), "it ends")
    job.ended("a").exits(1).says("other instances take over")
    job.run("a")


JOIN = """local events = job:kafka {{ brokers = brokers, topics = "{0}", format = "json" }}
   :event_time("time", {{ max_delay = "1h" }})
local function side(name)
   return events:filter(function(e) return e.side == name end):key_by(function(e) return e.key end)
end
side("left"):join(side("right"), {{ within = "1h" }})
   :map(function(key, v) return ("%d %d %d"):format(key, v.left.round, v.right.round) end)
   :to_kafka {{ brokers = brokers, topic = "{1}", format = "text" }}
"""


def test_cluster_state_has_the_large_parts_of_a_join(place):
    kafka = broker.shared()
    events, pairs = kafka.topic(), kafka.topic()
    job = Counting(place, kafka, more=JOIN.format(events, pairs))
    for last, data in enumerate("abcab"):
        job.start(data, TIDEMILL_TEST_DELTA_BYTES="100000")
        kafka.send(events, [
            json.dumps({"time": 1e12, "side": side, "key": key, "round": last, "pad": "x" * 9000})
            for side in ("left", "right") for key in range(40)])
        rounds = range(last + 1)
        wanted = sorted(f"{key} {a} {b}" for key in range(40) for a in rounds for b in rounds)
        job.wait_until(lambda: len(kafka.read(pairs)) >= len(wanted), "all pairs have come")
        check_equal(sorted(one.value().decode() for one in kafka.read(pairs)), wanted, "pairs")
        job.stop(data)


def test_cluster_state_that_was_dropped_does_not_come_back(place):
    job = Counting(place, broker.shared())
    job.run("b")
    job.start("a")
    job.send().check()

    def reload(name, *options):
        job.write(state_name=name)
        return place.run("reload", "job.lua", "--data", "a", *options)
    reload("others", "--drop-state", "counts").exits(0)
    job.counts.clear()
    job.send().check()
    reload("counts", "--drop-state", "others").exits(0)
    job.counts.clear()
    job.send().check()
    job.stop("a").says("delete that topic")
    job.run("b")


def test_cluster_state_outlives_a_fence_while_messages_are_on_their_way(place):
    """Under a sanitizer, this shows whether closing the producer frees memory twice."""
    with Proxy(broker.shared()) as proxy:
        job = Counting(place, broker.shared(), address=proxy.address)
        fenced = job.start("a")
        job.send().check()
        name = re.search(r"(\S+) has 16 of", fenced.err())[1]
        for _ in range(3):
            proxy.freezes_at = PRODUCE
            job.send().wait_until(lambda: not proxy.flows.is_set(), "messages are on their way")
            successor = job.kafka.producer({"transactional.id": f"tidemill-{job.name}/{name}"})
            successor.init_transactions(WAIT_S)
            proxy.thaw()
            job.check()
        job.stop("a").says("continuing from what the brokers have committed")
