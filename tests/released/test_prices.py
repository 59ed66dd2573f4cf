"""An upgrade refreshes no changing rows: an item keeps the price that it had when it last changed."""
import json

import pytest

from harness import RELEASE, check_equal
from released import Job, build_release, cases_of, tests_of, with_failpoints


class Prices(Job):
    name = "prices"

    def feed(self, number):
        self.set_price(10 ** number)
        self.place.write(f"in/{number}.json", json.dumps({"item": number}) + "\n")

    def set_price(self, price):
        self.place.write("prices.csv", f"kind,cents\nnet,{price}\ngross,{price}\n")

    def edit(self, old, new):
        self.place.write("job.lua", (self.place / "job.lua").read_text().replace(old, new))

    def check(self, gross=(1, 11, 111)):
        for name, wanted in ("net", (1, 11, 111)), ("gross", gross):
            check_equal(tuple(total for _, total in self.rows(f"out/{name}")), wanted, name)


test_a_released_data_directory_goes_on = tests_of(Prices)


@pytest.fixture(params=[case for case in cases_of(Prices) if case.steps_done == 1])
def job(request, place):
    return request.param.open(place)


def test_the_first_start_has_no_input(job):
    job.set_price(5)
    job.once("--keep-open")
    job.finish(1)


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write"])
def test_the_first_start_is_killed(job, failpoint):
    job.feed(1)
    Prices(job.place, with_failpoints()).kill_at(f"{failpoint}:kill@1", "--keep-open")
    job.once("--keep-open")
    job.finish(2)


@pytest.mark.parametrize("step, gross", [(1, (1, 40, 240)), (2, (1, 11, 600))], ids=["with", "after"])
def test_an_edit_refreshes_only_what_it_changes(job, step, gross):
    job.options += "--adopt", "job.lua"  # the archive was written in another folder
    for number in 1, 2:
        if number == step:
            job.edit("n * prices.gross", "2 * n * prices.gross")
        job.step(number)
    job.check(gross)


def begin_in_place(place):
    """0.4.0 does two steps. The past of an archive cannot be run, since its folder is gone."""
    old = Prices(place, str(build_release("10948e22")))
    old.install()
    old.step(0)
    old.edit("return job", "return job -- a new text gets a checkpoint")
    old.step(1)
    return Prices(place, RELEASE)


@pytest.mark.parametrize("since", ["batch:1", "batch:2"])
def test_a_repair_of_the_batches_of_a_release(place, since):
    job = begin_in_place(place)
    job.edit("return job", "return job -- edited")
    place.run("reload", "job", "--since", since, "--yes").exits(0)
    job.finish(2)
    place.run("history", "job", "--check").exits(0)


def test_the_first_start_rebuilds_another_state(place):
    job = begin_in_place(place)
    job.edit("local counts =", "local events =")
    job.edit(':key_by("item")', ':key_by("item")\nlocal counts = events')
    job.edit("return job", 'events:running():max("item"):to_files("max")\nreturn job')
    job.once("--keep-open", "--rebuild").says("rebuilt")
    job.finish(2)
