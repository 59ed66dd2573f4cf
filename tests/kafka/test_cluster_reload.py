"""All instances of a cluster run one script. clicks.py checks that no two versions overlap."""
import json
import re
import signal

import pytest

import broker
from fleet import Fleet, version
from harness import DEBUG, check
from instances import Counting

SEEN = 'words:update_state_by_key(function() return 1 end):named("seen"):print(1)\nreturn job'


def with_state(number):
    return version(number).replace("return job", SEEN)


def start_two(fleet, **options_of_b):
    fleet.start("a", script=options_of_b.get("script"))
    fleet.start("b", **options_of_b)
    fleet.wait_for_shares("ab")


def test_a_cluster_refuses_a_script_that_it_could_not_go_on_with(place):
    with Fleet(place, broker.shared()) as fleet:
        start_two(fleet)
        for old, new, why in [
            ('"-out"', '"-typo"', "-typo does not exist"),
            ("id = name", 'id = "other"', "or change its id"),
            ("return e.words", "return e.no.words", "tried on the latest records"),
            ("return job", f"--{'x' * (8 << 20)}\nreturn job", "at most 8 MiB"),
        ]:
            fleet.reload("a", version(2).replace(old, new)).exits(1, 2, 3).says(why, "keeps running")
        fleet.wait_for_results()
        fleet.wait_for_version(1)
        fleet.finish()


@pytest.mark.parametrize("failpoint", [
    "cluster_after_drain", "cluster_before_swap", "handover_after_open"])
def test_a_cluster_completes_a_reload_whose_instance_dies(place, failpoint):
    with Fleet(place, broker.shared()) as fleet:
        start_two(fleet, program=DEBUG, env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"})
        fleet.begin_reload("b", with_state(2))
        fleet.wait_for_end(fleet.running.pop("b")).exits(-signal.SIGKILL)
        fleet.wait_for_version(2)
        fleet.start("b")
        fleet.wait_for_shares("ab")
        fleet.finish()


def test_a_cluster_brings_instances_that_missed_reloads_up_to_date(place):
    with Fleet(place, broker.shared(), standby=True) as fleet:
        for name in "abc":
            fleet.start(name, script=with_state(1))
        fleet.wait_for_shares("abc")
        fleet.kill("b")
        fleet.running["c"].signal(signal.SIGSTOP)
        old_count = len(fleet.events.all)
        fleet.reload("a", version(2)).exits(3).says("--drop-state seen")
        fleet.reload("a", version(2), "--drop-state", "seen").exits(0)
        fleet.wait_for_results()
        fleet.reload("a", version(2)).exits(0)  # forgets a's latest records
        picky = f"assert(e.id > {old_count}) return e.words"  # c has only older records to try it on
        fleet.reload("a", version(3).replace("return e.words", picky)).exits(0)
        fleet.running["c"].signal(signal.SIGCONT).wait_for_text("reloaded")
        fleet.start("b").wait_for_text("runs the cluster's script")
        fleet.stop("a").exits(0)
        fleet.wait_for_shares("bc")
        fleet.finish()


def test_a_cluster_tells_a_changed_meaning_and_cannot_rebuild(place):
    def troubles(name):
        end = place.run("errors", "--data", f"{name}/data", "--json").exits(0)
        return [one["kind"] for one in json.loads(end.out)]

    def wait_for_trouble(is_there):
        fleet.wait_until(lambda: all(("state_mixed" in troubles(name)) == is_there for name in "ab"),
                         "all instances know whether the state is mixed")

    with Fleet(place, broker.shared()) as fleet:
        start_two(fleet, script=with_state(1))
        fleet.wait_for_results()
        for number, option in (2, "--keep-state"), (3, "--reset-state"):
            edited = with_state(number).replace("return 1 end", f"return {number} end")
            fleet.reload("a", edited, "--rebuild").exits(3).says("a cluster keeps no past", option)
            end = fleet.reload("a", edited).exits(0)
            check(re.search(rb"(?s)! seen .*A cluster keeps no past", end.out), "it says {}", end.out)
            wait_for_trouble(True)
            fleet.reload("a", edited, option, "seen").exits(0)
            wait_for_trouble(False)
        fleet.finish()


def test_a_cluster_reloads_when_instances_start_with_a_new_script(place):
    with Fleet(place, broker.shared()) as fleet:
        start_two(fleet)
        fleet.stop("a").exits(0)
        fleet.start("a", script=with_state(2))
        fleet.wait_for_version(2)
        for name in "ab":
            fleet.stop(name).exits(0)
        for name in "ab":
            fleet.start(name, "--drop-state", "seen", script=version(3))
        fleet.wait_for_version(3)
        fleet.finish()


def test_a_cluster_reloads_while_paused_and_takes_one_of_two_scripts(place):
    with Fleet(place, broker.shared()) as fleet:
        start_two(fleet)
        place.run("pause", "--data", "b/data").exits(0)
        for running in [fleet.begin_reload(name, f"{version(2)}-- {name}") for name in "ab"]:
            result = fleet.wait_for_end(running)
            if result.code != 0:
                result.exits(3).says("another script; try again")
        place.run("resume", "--data", "b/data").exits(0)
        fleet.wait_for_version(2)
        fleet.finish()


def test_a_cluster_gives_up_a_reload_that_takes_too_long(place):
    with Fleet(place, broker.shared()) as fleet:
        start_two(fleet, program=DEBUG, env={"TIDEMILL_TEST_VOTE_MS": "100"})
        fleet.reload("a", version(2)).exits(3).says("shards are ready for the script")
        fleet.wait_for_results()
        fleet.finish()


def test_a_cluster_whose_script_cannot_run_takes_an_adopted_one(place):
    with Fleet(place, broker.shared()) as fleet:
        typo = 'events:to_kafka { brokers = brokers, topic = function() return "typo" end }\n'
        fleet.start("a", script=version(1).replace("return job", typo + "return job"))
        fleet.wait_for_end(fleet.running.pop("a")).exits(1).says("typo does not exist")
        fleet.start("a", "--adopt", "a/job.lua", script=version(1)).wait_for_text("without a vote")
        fleet.wait_for_shares("a")
        fleet.finish()


def test_a_cluster_reloads_without_waiting_for_a_long_interval(place):
    job = Counting(place, broker.shared())
    place.write("job.lua", (place / "job.lua").read_text().replace('"100ms"', '"24h"'))
    job.start("a")
    job.start("b")
    job.wait_for_shares()
    job.send()
    place.append("job.lua", "-- edited\n")
    place.run("reload", "--data", "a").exits(0)
    job.running["b"].wait_for_text("reloaded")
    job.check()
