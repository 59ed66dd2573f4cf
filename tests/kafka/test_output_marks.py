"""to_kafka: only one store writes to a target, and nothing is assumed when its mark is gone."""
import shutil
import signal

import pytest

from copying import Copy
from harness import check_equal, wait_until


def test_to_kafka_refuses_a_second_engine_until_it_adopts_the_output(place):
    job = Copy(place).add()
    first = job.start()
    job.wait_for_lines(first)
    job.once().exits(3).says(str(first.pid))
    job.once(data="second").exits(3).says("belongs to another data directory", "--adopt " + job.target)
    job.add().wait_for_lines(first)
    check_equal(first.err().count("fenced"), 0, "times that the first engine was fenced")

    job.once("--adopt", job.target, data="second").exits(0)
    before = list(job.lines)
    job.add()
    first.wait().exits(3).says("was taken over by another data directory")
    job.once(data="second").exits(0)
    check_equal(job.values(), before + job.lines, "the topic")


@pytest.mark.slow
def test_to_kafka_notices_without_rows_that_it_was_taken_over(place):
    job = Copy(place).add()
    first = job.start()
    job.wait_for_lines(first)
    place.run("reload", "--data", "data").exits(0)  # other failures no longer end the job
    job.once("--adopt", job.target, data="second").exits(0)
    first.wait().exits(3).says("was taken over by another data directory")


def test_to_kafka_goes_on_after_fresh(place):
    job = Copy(place).add()
    job.once().exits(0)
    job.once("--fresh").exits(0).says("keeps the rows that it got before --fresh")
    job.once("--adopt", job.target).exits(0).says("has no effect")
    check_equal(job.values(), job.lines * 2, "the topic")


def test_to_kafka_refuses_an_old_copy_of_the_data_directory(place):
    job = Copy(place).add()
    job.once().exits(0)
    shutil.copytree(place / "data", place / "copy")
    job.add().once().exits(0)
    job.once(data="copy").exits(3).says("it is an old copy", "--publish-again " + job.target)
    job.once("--publish-again", job.target, data="copy").exits(0)
    check_equal(job.values(), job.lines + job.lines[3:], "the topic")


def test_to_kafka_stops_when_a_copy_of_its_data_directory_gets_ahead(place):
    job = Copy(place).add()
    first = job.start()
    job.wait_for_lines(first)
    place.run("backup", "--data", "data", "copy").exits(0)
    first.signal(signal.SIGSTOP)
    job.add().once(data="copy").exits(0)
    first.signal(signal.SIGCONT).wait().exits(3).says("copy")
    job.check()


@pytest.mark.parametrize("choice", ["--assume-published", "--publish-again"])
def test_to_kafka_stops_when_its_mark_is_gone(place, choice):
    job = Copy(place)
    marks = job.kafka.topic()
    job.script(f'format = "text", mark_topic = "{marks}"').add()
    job.crash("publish_after:kill@1")
    wait_until(lambda: job.marked_epoch(marks) == 1, "the mark is written")
    job.kafka.delete_topic(marks)  # its offsets go with it, as if they had expired
    wait_until(lambda: job.marked_epoch(marks) < 0, "the mark is gone")
    job.kafka.create_topic(marks)
    job.add().once().exits(3).says("has no mark", f"{choice} {job.target}")
    job.once(choice, job.target).exits(0)
    repeated = job.lines[:3] if choice == "--publish-again" else []
    check_equal(job.values(), repeated + job.lines, "the topic")
