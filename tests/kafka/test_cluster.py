"""A cluster gives the oracle's results, whatever happens to its instances."""
import signal

import broker
from fleet import Fleet
from harness import test


@test
def a_cluster_is_exact_while_instances_join_die_freeze_and_leave(place):
    with Fleet(place, broker.shared()) as fleet:
        fleet.start("a")
        fleet.wait_for_shares("a")
        fleet.start("b", standby=True)
        frozen = fleet.start("c")
        fleet.wait_for_shares("abc")

        fleet.kill("a")
        frozen.signal(signal.SIGSTOP)
        fleet.wait_for_shares("b")
        frozen.signal(signal.SIGCONT)
        fleet.start("a")
        fleet.wait_for_shares("abc")

        fleet.stop("b").exits(0)
        fleet.wait_for_shares("ac")
        fleet.finish()
