"""Kills in the first batch after a jump of the machine's clock."""
import pytest

import oracle
from harness import DEBUG, check, check_equal
from jobs import run_once, script
from wrong_clock import Clock


@pytest.mark.parametrize("failpoint", ["commit_after_write", "commit_before_write"])
def test_a_kill_after_a_jump_of_the_clock_loses_no_batch_of_a_window(place, failpoint):
    place.write("in/a", "")
    script(place, """lines:map_to_pair(function() return "all", 1 end)
        :reduce_by_key_and_window(function(a, b) return a + b end, "1h"):to_files("out")""")
    for offset in "+0", "+1d", "-1d", "+0":
        place.append("in/a", "a\n")
        env = Clock(place, offset).env
        killed = run_once(place, program=DEBUG, may_die=True,
                          env={**env, "TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"})
        check(killed.code < 0, "it was not killed: {}", killed.describe())
        run_once(place, program=DEBUG, env=env).exits(0)
    check_equal([row[1] for row in oracle.part_rows(place / "out")], [1, 2, 3, 4], "sums")
