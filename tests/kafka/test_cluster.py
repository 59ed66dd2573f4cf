"""A cluster gives the oracle's results, whatever happens to its instances."""
import collections
import os
import random
import signal
import time

import pytest

import broker
import clicks
from fleet import Fleet, version
from harness import check, check_equal
from proxy import Proxy

MINUTES = float(os.environ.get("TIDEMILL_TEST_CLUSTER_MINUTES", 20))


def check_census(fleet):
    def is_at_rest():
        census = fleet.census("a")
        sources = [p for p in census["partitions"] if p["role"] == "source"]
        check_equal(len(sources), clicks.PARTITIONS, "partitions")
        owners = {shard.get("instance") for shard in census["shards"] if shard["state"] == "ready"}
        return (len(owners) == len(fleet.running) and all(p.get("lag") == 0 for p in sources)
                and sum(p["offset"] for p in sources) == len(fleet.events.all))
    fleet.flows = False
    fleet.wait_until(is_at_rest, "`jobs --cluster` shows all instances, and no lag")


def test_a_cluster_is_exact_while_instances_join_die_freeze_reload_and_leave(place):
    with Fleet(place, broker.shared()) as fleet:
        for name in "abc":
            fleet.start(name)
        fleet.wait_for_shares("abc")
        bold = version(9).replace("workers = 2,", 'allow = { "os" },')
        fleet.reload("b", bold).exits(3).says("refuses: .*--allow os", "keeps running")

        fleet.kill("a")
        frozen = fleet.running["c"].signal(signal.SIGSTOP)
        fleet.reload("b", version(2)).exits(0)
        fleet.start("a").wait_for_text("runs the cluster's script")
        frozen.signal(signal.SIGCONT).wait_for_text("reloaded")

        fleet.stop("b").exits(0)
        for name in "ab":
            place.run("check", "--data", f"{name}/data").exits(0)
        fleet.wait_for_shares("ac")
        fleet.wait_for_version(2)
        check_census(fleet)
        fleet.finish()


def test_a_cluster_instance_can_be_stopped_while_it_waits_for_its_brokers(place):
    with Fleet(place, broker.shared()) as fleet, Proxy(fleet.kafka) as proxy:
        proxy.refuses = True
        fleet.kafka = proxy
        fleet.launch("a", "--once").wait().exits(2).says("--once does not work in a cluster")
        fleet.start("a").wait_for_handler().wait_for_text(proxy.address)
        place.run("stop", "--data", "a/data").exits(0)
        fleet.running["a"].wait().exits(0)


class Chaos:
    """No blow waits until the cluster has recovered from the one before."""

    def __init__(self, fleet, chance):
        self.fleet, self.chance = fleet, chance
        self.version, self.reloading = 1, None
        self.counts = collections.Counter()

    def pause(self, seconds_max):
        self.fleet.flow(self.chance.uniform(0, seconds_max))

    def join(self, name, *arguments):
        self.pause(10)
        self.fleet.start(name, *arguments)

    def leave(self, name):
        self.fleet.stop(name).exits(0)
        self.join(name)

    def kill(self, name):
        self.fleet.kill(name)
        self.join(name)

    def lose_disk(self, name):
        self.fleet.kill(name)
        self.join(name, "--fresh")

    def freeze(self, name):
        self.fleet.running[name].signal(signal.SIGSTOP)
        self.pause(14)
        self.fleet.running[name].signal(signal.SIGCONT)

    def restart_broker(self, _):
        self.fleet.kafka.kill()
        self.pause(3)
        self.fleet.kafka.start()

    def reload(self, name):
        """Versions must ascend, so the one before has to be through, with help if need be."""
        if self.reloading and self.fleet.wait_for_end(self.reloading).code != 0:
            self.fleet.wait_until(lambda: self.fleet.results.version == self.version
                                  or self.fleet.reload(name, version(self.version)).code == 0,
                                  "a reload succeeds")
        self.version += 1
        self.reloading = self.fleet.begin_reload(name, version(self.version))

    def run_round(self):
        blows = [self.leave, self.kill, self.freeze, self.reload] * 2
        blows += [self.lose_disk, self.restart_broker]
        for blow in self.chance.sample(blows, len(blows)):
            name = self.chance.choice("abc")
            self.fleet.diary.append(f"{time.strftime('%X')} {blow.__name__} {name}")
            self.counts[blow.__name__] += 1
            blow(name)
            self.pause(8)
        self.fleet.wait_for_results()


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["with standby", "without standby"])
def test_a_cluster_is_exact_after_twenty_minutes_of_chaos(place, kind):
    seed = random.randrange(1 << 32)
    with (broker.Broker(pom=broker.KILLABLE) as kafka,
          Fleet(place, kafka, seed, kind == "with standby") as fleet):
        for name in "abc":
            fleet.start(name)
        fleet.wait_for_shares("abc")
        chaos, end = Chaos(fleet, random.Random(seed)), time.monotonic() + 60 * MINUTES
        while time.monotonic() < end:
            chaos.run_round()
        fleet.finish()
        check(fleet.results.version > 1, "no reload has succeeded")
        print(f"# {len(fleet.events.all)} events, {len(fleet.results.rows)} rows, "
              f"version {fleet.results.version}, {dict(chaos.counts)}")
