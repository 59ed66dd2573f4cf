"""Running values that are 64-bit integers stay exact through kills."""
import collections
import signal

import pytest

import oracle
from harness import check_equal
from scenarios import JOBS, Scenario


class Ids(Scenario):
    script, name = JOBS / "ids.lua", "ids"
    outputs = ("out/max", "out/min")
    environment = {"TIDEMILL_TEST_DELTA_BYTES": "1024"}

    def line(self):
        key = self.random.randrange(90)
        base = (-2**60, 2**53 - 500, 2**64 - 1000)[key % 3]
        return b"k%d %d" % (key, base + self.random.randrange(1000))

    def check_output(self):
        ids = collections.defaultdict(list)
        for key, number in map(bytes.split, self.records()):
            ids[key].append(int(number))
        check_equal(dict(oracle.part_rows(self.out / "max")),
                    {key: max(own) for key, own in ids.items()}, "max")
        check_equal(dict(oracle.part_rows(self.out / "min")),
                    {key: {b"id": min(own)} for key, own in ids.items()}, "min")


@pytest.mark.parametrize("failpoint", ("commit_before_write", "commit_after_write", "redo_after_part"))
def test_the_largest_id_is_exact_after_a_kill(place, failpoint):
    scenario = Ids(place, workers=2)
    scenario.prepare()
    scenario.run_once(failpoint=f"{failpoint}:kill@4", may_die=True).exits(-signal.SIGKILL)
    scenario.finish()
    scenario.check()
