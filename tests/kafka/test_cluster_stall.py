"""An instance does not wait for its group for long. Without a new client, librdkafka would wait for
five minutes or more after each of these faults."""
import json
import re
import urllib.request

import broker
from harness import check
from instances import Counting
from proxy import JOIN_GROUP, METADATA, Proxy

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def check_rejoined(job):
    def stats():
        return json.loads(job.place.run("stats", "--data", "a", "--json").exits(0).out)
    job.send().check()
    check(stats()["rejoins"] > 0, "stats counts no rejoin")
    # A listing of partitions that takes a second is the trouble source_down until the next one.
    troubles = [one["kind"] for one in stats()["troubles"] if one["kind"] != "source_down"]
    check(not troubles, "troubles: {}", troubles)
    job.wait_until(lambda: not stats()["troubles"], "the source is up")
    url = re.search(r"is at (http://127.0.0.1:\d+/)", job.running["a"].err())[1]
    with DIRECT.open(url + "metrics") as answer:
        check(re.search(rb"\ntidemill_cluster_rejoins_total [1-9]", answer.read()), "not counted")
    job.stop("a")


def test_a_cluster_instance_joins_anew_if_its_group_does_not_answer(place):
    def lose_answers(link, kind, frame):
        if kind == JOIN_GROUP and is_losing:
            proxy.trap(kind, is_applied=True, hangs_up=False)
        return frame

    def says(command):
        return b"waits for the group" in place.run(command, "--data", "a").exits(0).out

    with Proxy(broker.shared()) as proxy:
        is_losing, proxy.on_request = True, lose_answers
        job = Counting(place, broker.shared(), address=proxy.address)
        job.start("a", "--http", "0").wait_for_text(r"waited \d+ s for the group .*rejoining")
        job.wait_until(lambda: says("health") and says("why"), "it says what it waits for")
        is_losing = False
        check_rejoined(job)


def test_a_cluster_instance_joins_anew_if_the_leader_has_assigned_nothing(place):
    def hide_topic(link, kind, frame):
        """From the first leader, as a broker does that has not heard of the topic yet."""
        if kind == JOIN_GROUP:
            joined.append(link)
        is_leaders = kind == METADATA and link in joined[:1]
        return frame.replace(b"-shards", b"-absent") if is_leaders else frame

    with Proxy(broker.shared()) as proxy:
        joined, proxy.on_request = [], hide_topic
        job = Counting(place, broker.shared(), address=proxy.address)
        job.start("a", "--http", "0").wait_for_text("assigned to no instance; rejoining")
        check_rejoined(job)


def test_a_cluster_instance_joins_anew_if_the_leader_has_given_up_asking_for_metadata(place):
    def hang_up(link, kind, frame):
        """On the group's client, from its first JoinGroup on, as a broker does that restarts."""
        client = frame[12:14 + int.from_bytes(frame[12:14], "big")]
        if kind == JOIN_GROUP:
            members.add(client)
        if kind == METADATA and client in members and is_failing:
            link.hang_up()
        return frame

    with Proxy(broker.shared()) as proxy:
        members, is_failing, proxy.on_request = set(), True, hang_up
        job = Counting(place, broker.shared(), address=proxy.address)
        job.start("a", "--http", "0").wait_for_text("to assign the shards: .*rejoining")
        is_failing = False
        check_rejoined(job)
