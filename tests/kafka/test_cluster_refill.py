"""Changelogs that lose messages: instances keep their copies, and `tidemill cluster refill` fills
the topics from them. An instance with an empty disk then shows what the topics have."""
import shutil

import pytest

import broker
from harness import DEBUG, WAIT_S, check
from instances import WORDS, Counting

REMOVALS = [f"{word} -" for word in WORDS[::2]]


def refill(job, data, *options, **env):
    return job.place.run("cluster", "refill", "--data", data, *options, program=DEBUG, env=env,
                         may_die=True)


def is_refused(job, data, why):
    if data not in job.running:
        job.start(data)
    return job.ended(data).exits(3).says(why, "tidemill cluster refill")


def delete(job, *parts):
    """An instance that runs creates the topic again at once, so nobody may ever see it missing."""
    for part in parts:
        admin, (topic,) = job.kafka.admin(), job.topics(part)
        if job.running:
            admin.delete_topics([topic], operation_timeout=WAIT_S)[topic].result()
        else:
            job.kafka.delete_topic(topic)


def cut_front(job, part):
    topic, = job.topics(part)
    job.kafka.configure(topic, {"cleanup.policy": "delete"})
    job.kafka.delete_before(topic, 3, 2)
    job.kafka.configure(topic, {"cleanup.policy": "compact"})


def rewind(job, part, messages):
    """Make a topic as it was, as an unclean election does. Strangers stand in for the markers."""
    topic, = job.topics(part)
    job.kafka.delete_topic(topic)
    job.kafka.create_topic(topic, 16, {"cleanup.policy": "compact"})
    again, ends = [], [0] * 16
    for m in messages:
        shard = m.partition()
        again += [{"partition": shard, "key": "-", "value": ""}] * (m.offset() - ends[shard])
        again.append({"partition": shard, "key": m.key(), "value": m.value()})
        ends[shard] = m.offset() + 1
    job.kafka.send(topic, again)


def test_cluster_refill_takes_each_shard_from_its_last_owner(place):
    job = Counting(place, broker.shared())
    job.start("a", TIDEMILL_TEST_CHORES_MS="300")
    job.send().check()
    job.start("b", TIDEMILL_TEST_CHORES_MS="300")
    job.wait_for_shares()
    job.send(WORDS + REMOVALS).check()
    refill(job, "a").exits(3).says("stop all instances")
    delete(job, "changelog")
    job.send(WORDS[:1])  # one instance writes to it, and the other is idle
    for data in "ab":
        is_refused(job, data, "was deleted").says("looking again").says_not("rebuilding")
    refill(job, "a").exits(3).says(r"still lacks shards( \d+){8}: the copy here is not known to be "
                                   "current. The last owner was")
    backup = ["backup", "--data", "b", "copy"]
    place.run(*backup, program=DEBUG).exits(3).says("--instance-only")
    place.run(*backup, "--instance-only", program=DEBUG).exits(0)
    shutil.rmtree(place / "b")
    place.run("restore", "copy", "--data", "b", program=DEBUG).exits(0)
    refill(job, "b").exits(0).says("complete again")
    job.run("c").says_not("ignoring")
    job.run("a").says("from before the changelog was filled again")


@pytest.mark.slow
def test_cluster_refill_of_states_and_notes_may_be_killed(place):
    job = Counting(place, broker.shared())
    job.run("old")
    job.run("a", WORDS + REMOVALS)
    delete(job, "shards", "changelog")
    refill(job, "old").exits(3).says("-shards still lacks").says_not("filling")
    for failpoint in ["kafka_after_commit:kill@1", "kafka_before_commit:kill@3"]:
        killed = refill(job, "a", TIDEMILL_FAILPOINT=failpoint, TIDEMILL_TEST_FILL_BYTES="500")
        check(killed.code < 0, "it was not killed: {}", killed.describe())
    is_refused(job, "a", "changelog-counts").says_not("rebuilding")
    is_refused(job, "c", "changelog-counts")
    refill(job, "c", "--accept-stale").exits(3).says("no state to give")
    refill(job, "a").exits(0)
    job.run("c")
    job.run("old")
    refill(job, "a").exits(0).says("nothing to fill")


@pytest.mark.slow
@pytest.mark.parametrize("part", ["changelog", "shards"])
def test_cluster_refill_fixes_the_front_of(place, part):
    job = Counting(place, broker.shared())
    job.run("old")
    job.start("a", TIDEMILL_TEST_CHORES_MS="300")
    job.send(WORDS + REMOVALS).check()
    cut_front(job, part)
    job.ended("a").exits(3)
    is_refused(job, "a", "has lost its first messages").says_not("rebuilding")
    refill(job, "a").exits(0).says("filling shard 3 of")
    job.run("c")
    job.run("old")


@pytest.mark.slow
@pytest.mark.parametrize("part", ["changelog", "shards"])
def test_cluster_refill_fixes_the_tail_of(place, part):
    job = Counting(place, broker.shared())
    job.run("a")
    earlier = job.kafka.read(*job.topics(part))
    job.run("a", WORDS + REMOVALS)
    rewind(job, part, earlier)
    is_refused(job, "c", "has lost its last messages")
    is_refused(job, "a", "has lost messages").says_not("rebuilding")
    refill(job, "c").exits(3).says_not("filling")
    refill(job, "a").exits(0)
    job.run("c")
    job.run("d")


@pytest.mark.slow
def test_cluster_refill_copes_with_brokers_that_create_topics(place):
    with broker.Broker({"auto.create.topics.enable": "true"}) as kafka:
        job = Counting(place, kafka)
        job.start("a")
        job.send().check()
        admin, (topic,) = kafka.admin(), job.topics("changelog")
        admin.delete_topics([topic])[topic].result()
        job.send()
        job.ended("a").exits(3).says("keep their data directories|cluster refill")
        admin.delete_topics([topic])[topic].result()
        job.wait_until(lambda: not job.topics("changelog"), "it is deleted")
        refill(job, "a").exits(0)
        job.run("b")


@pytest.mark.slow
def test_cluster_refill_needs_only_one_standby(place):
    job = Counting(place, broker.shared(), cluster="standby = true")
    job.start("a"), job.start("b", TIDEMILL_TEST_CHORES_MS="300")
    job.wait_for_shares()
    job.send().check()
    job.stop("a")
    job.wait_for_shares()
    job.start("a")
    job.wait_for_shares()
    delete(job, "changelog")
    for data in "ab":
        is_refused(job, data, "was deleted").says_not("rebuilding")
    refill(job, "b").exits(0)
    job.run("a")


@pytest.mark.slow
def test_cluster_refill_takes_an_old_copy_only_when_told(place):
    job = Counting(place, broker.shared())
    job.run("a")
    counts = job.counts.copy()
    job.run("b")
    shutil.rmtree(place / "b")
    delete(job, "changelog")
    refill(job, "a").exits(3).says("--accept-stale")
    refill(job, "a", "--accept-stale").exits(0).says("records may be missing in the state")
    job.counts = counts
    job.run("c")
