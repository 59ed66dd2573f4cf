"""to_kafka: two copies of a data directory, and one topic."""
import shutil

from copying import Copy
from harness import check_equal


def test_to_kafka_does_not_take_the_batch_of_a_copy_for_its_own(place):
    job = Copy(place).add()
    job.once().exits(0)
    shutil.copytree(place / "data", place / "copy")
    job.add().crash("commit_after_write:kill@1")
    job.add().once(data="copy").exits(0)
    job.once().exits(3).says("rows of batch 2 from a copy of this data directory",
                             "--publish-again " + job.target)
    job.check()
    job.once("--publish-again", job.target).exits(0)
    check_equal(job.values(), job.lines + job.lines[3:], "the topic")
