"""An instance of a cluster as a service of systemd."""
import signal

import broker
from harness import check, check_equal
from instances import Counting
from manager import Manager
from proxy import Proxy


def test_an_instance_that_is_a_service_waits_for_its_brokers_and_reloads_by_sighup(place):
    kafka = broker.shared()
    manager = Manager(place, 1)
    with Proxy(kafka) as proxy:
        proxy.refuses = True
        counting = Counting(place, kafka, address=proxy.address)
        first = counting.running["a"] = manager.start("run", "job.lua", "--data", "a")
        manager.wait_for_pets(8)
        check_equal(manager.states(), [], "states without brokers")
        proxy.refuses = False
        manager.wait_for_states("READY")
        second = counting.start("b")
        counting.wait_for_shares()
        counting.send().check()
        counting.write(padding=1)
        first.signal(signal.SIGHUP).wait_for_text("reloaded job.lua")
        second.wait_for_text("reloaded")
        counting.stop("b")
        counting.wait_for_shares()
        proxy.freeze()
        counting.send()
        manager.wait_for_pets(40)  # ten times the watchdog's time, in whichever step it waits
        proxy.thaw()
        counting.check()
        counting.stop("a")
    check_equal(manager.states(), ["READY", "RELOADING", "READY", "STOPPING"], "the states")
    check("stopped by SIGTERM" in manager.status(), "the status: {}", manager.status())
