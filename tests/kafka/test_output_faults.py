"""to_kafka: one fault at a time, at the worst moment. test_exactly_once.py mixes them."""
import signal

import pytest

from copying import Copy
from harness import DEBUG, check_equal, wait_until
from proxy import ADD_OFFSETS_TO_TXN, END_TXN, PRODUCE, TXN_OFFSET_COMMIT, Proxy

IMPATIENT = {"program": DEBUG, "env": {"TIDEMILL_TEST_KAFKA_SILENCE_MS": "3000"}}


def test_to_kafka_goes_on_in_the_middle_of_an_epoch_after_each_failpoint(place):
    job = Copy(place).script('format = "text", transaction_max = "16KiB"').add(8000)
    names = place.run("failpoints", program=DEBUG).exits(0).out.decode().split()
    for name in names:
        if name.startswith("kafka_"):
            job.crash(f"{name}:kill@2")
    check_equal(0 < len(job.kafka.read(job.topic)) < 8000, True, "a part of the epoch is out")
    job.once().exits(0)
    job.check()


def add_megabytes(job):
    """So many that the workers write the file of the outbox."""
    return job.write(*(b"%01000d" % (len(job.lines) + n) for n in range(9000)))


def test_to_kafka_sends_a_large_epoch_once_after_kills_and_a_full_disk(place):
    job = add_megabytes(Copy(place).script('format = "text", transaction_max = "3MiB"'))
    for failpoint in "outbox_write:kill@3", "outbox_after_sync:kill@1", "kafka_after_commit:kill@3":
        job.crash(failpoint)
    job.once().exits(0)
    running = job.start(program=DEBUG, env={"TIDEMILL_FAILPOINT": "outbox_write:enospc@2"})
    add_megabytes(job).wait_for_lines(running)
    running.signal(signal.SIGINT).wait().exits(0).says("No space")
    job.check()


def test_to_kafka_sends_nothing_of_a_large_epoch_that_was_damaged(place):
    job = add_megabytes(Copy(place).script('format = "text", transaction_max = "1MiB"'))
    job.crash("commit_after_write:kill@1")
    waiting, = (place / "data/outbox").iterdir()
    damaged = waiting.read_bytes().replace(b"08999", b"08990")
    waiting.write_bytes(damaged)
    job.once().exits(3).says("the rows of batch 1 are damaged")
    job.once("--skip-epoch", 1).exits(0)
    kept, = (place / "data/given_up").iterdir()
    check_equal(kept.read_bytes() == damaged, True, "the file is kept as it is")
    check_equal(job.values(), [], "the topic")


@pytest.mark.parametrize("lost", ["before", "after"])
def test_to_kafka_finds_out_whether_a_commit_without_an_answer_was_applied(place, lost):
    job = Copy(place).add()
    with Proxy(job.kafka) as proxy:
        running = job.script(via=proxy).start(**IMPATIENT)
        job.wait_for_lines(running)
        trap = proxy.trap(END_TXN, is_applied=lost == "after", hangs_up=False)
        job.add()
        trap.wait()
        job.add().wait_for_lines(running)
        running.signal(signal.SIGINT).wait().exits(0).says("the job waits", "works again")
    job.check()


OFFSETS = {"AddOffsetsToTxn": ADD_OFFSETS_TO_TXN, "TxnOffsetCommit": TXN_OFFSET_COMMIT}


@pytest.mark.parametrize("lost", OFFSETS)
def test_to_kafka_does_not_wait_long_for_a_lost_answer_to_its_offsets(place, lost):
    """The time-out of transactions is longer than the test waits."""
    job = Copy(place).add()
    options = 'format = "text", options = { ["transaction.timeout.ms"] = 600000 }'
    with Proxy(job.kafka) as proxy:
        running = job.script(options, via=proxy).start(**IMPATIENT)
        job.wait_for_lines(running)
        trap = proxy.trap(OFFSETS[lost], is_applied=True, hangs_up=False)
        job.add()
        trap.wait()
        job.add().wait_for_lines(running)
        running.signal(signal.SIGINT).wait().exits(0)
    job.check()


def test_to_kafka_is_not_torn_by_a_commit_that_arrives_late(place):
    """The late request would commit the next transaction's messages without their mark."""
    job = Copy(place).add()
    with Proxy(job.kafka) as proxy:
        running = job.script(via=proxy).start()
        job.wait_for_lines(running)
        late = proxy.trap(END_TXN, is_applied=False, hangs_up=True)
        job.add().wait_for_lines(running)
        mark = proxy.trap(TXN_OFFSET_COMMIT, is_applied=False, hangs_up=False)
        job.add()
        mark.wait()
        late.release()
        running.kill()
        job.once().exits(0)
    job.check()


def test_to_kafka_waits_for_a_broker_that_is_down_and_can_be_stopped(place):
    job = Copy(place).add()
    with Proxy(job.kafka) as proxy:
        proxy.refuses = True
        running = job.script(via=proxy).start()
        running.wait_for_text("the job waits")
        place.run("reload", "--data", "data").exits(3).says("has not started")
        running.signal(signal.SIGINT).wait().exits(0).says(proxy.address)

        running = job.start()
        running.wait_for_text("the job waits")
        proxy.refuses = False
        job.wait_for_lines(running)
        trap = proxy.trap(PRODUCE, is_applied=True, hangs_up=False)
        job.add(25_000)  # further batches wait for the reply, which must cost no processor time
        trap.wait()
        proxy.freeze()
        running.signal(signal.SIGINT).wait_within(1.5).exits(1).says("rows are not published yet")
        proxy.thaw()
        job.once().exits(0)
    job.check()


def test_to_kafka_can_be_stopped_while_a_reload_waits_for_the_broker(place):
    job = Copy(place).add()
    running = job.start()
    job.wait_for_lines(running)
    with Proxy(job.kafka) as proxy:
        proxy.freeze()
        job.script(via=proxy)
        reload = place.start("reload", "--data", "data")
        wait_until(lambda: proxy.links, "the new script connects")
        running.signal(signal.SIGINT).wait().exits(0)
        reload.wait().exits(1)
    job.script().add().once().exits(0)
    job.check()
