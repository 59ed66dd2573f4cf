"""Any instance answers for the whole cluster, or names the instance that has a key. The oracle is
the count of what was sent. On a loaded machine an instance may miss a survey, so tests ask again."""
import json
import re
import signal
import socket
import threading
import time
import urllib.error
import urllib.request

import pytest

import broker
from client import Client
from confluent_kafka import TopicPartition
from fleet import Fleet
from harness import WAIT_S, check, check_equal
from instances import WORDS, Counting
from proxy import METADATA, Proxy

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Asked(Counting):
    """The instances a and b. The store of a has old copies of the keys that b has."""

    def begin(self):
        self.parts["cluster"] += 'session_timeout = "10m",'  # a frozen one keeps its shards
        self.write()
        self.start("a", "--http", "0")
        self.send().check()
        self.start("b")
        self.wait_for_shares()
        self.send().check()
        self.b = re.search(r"(\S+) has \d+ of 16", self.running["b"].err())[1]
        return self

    def ask(self, command, *arguments, **options):
        return self.place.run(command, self.name, *arguments, "--data", "a", **options)

    def states(self, *arguments):
        lines = self.ask("state", "counts", "--json", *arguments).out.splitlines()
        return [(one["key"], one["value"][0]) for one in map(json.loads, lines)]

    def overview(self):
        return json.loads(self.ask("stats", "--json").exits(0).out)["cluster"]

    def get(self, path):
        url = re.search(r"is at (http://127.0.0.1:\d+/)", self.running["a"].err())[1]
        token = (self.place / "a/http.token").read_text().strip()
        try:
            answer = DIRECT.open(urllib.request.Request(
                url + path, headers={"Authorization": f"Bearer {token}"}))
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            return answer.status, json.load(answer)

    def by_pages(self):
        found = self.states("--limit", "70")
        while found and (more := self.states("--limit", "70", "--after", found[-1][0])):
            found += more
        return sorted(found)

    def by_http(self):
        found, page = [], {"next": ""}
        while "next" in page:
            page = self.get(f"state/counts?limit=70&next={page['next']}")[1]
            found += [(one["key"], one["value"][0]) for one in page["states"]]
        return found

    def check_whole(self):
        for listed in (self.by_pages, self.by_http):
            self.wait_until(lambda: listed() == sorted(self.counts.items()), listed.__name__)

    def check_prompt(self):
        """Nothing answers with the part of one instance."""
        check(b"400 records" in self.ask("attach", "-e", "stats()").exits(0).out, "no totals")
        self.wait_until(lambda: self.ask("attach", "-e", "state(nil, nil, 999)").out.count(b"\n")
                        == len(WORDS), "the prompt lists all keys")
        for code, way_on in {"state():count()": r"scan\(", "dead_letters()": "mill.file",
                             'tail("counts")': r"peek\(", "retry()": "cluster",
                             'set_state("counts", "w1", 1)': "input record"}.items():
            self.ask("attach", "-e", code).exits(1).says("cluster", way_on)

    def check_without_b(self, why):
        """@return a key of b"""
        own = dict(self.states("--limit", "1000"))
        check(set(own.values()) == {2} and len(own) < len(WORDS), "a lists {}", own)
        key = min(set(WORDS) - set(own))
        way_on = (f"{self.b} {why}; on the host {socket.gethostname()}, "
                  f"run `tidemill state {self.name} counts {key}`")
        self.wait_until(lambda: way_on in self.ask("state", "counts", key).exits(1).err, way_on)
        check_equal(self.get(f"state/counts/{key}")[0], 503, "the status")
        page = self.get("state/counts?limit=1000")[1]
        check_equal([one["key"] for one in page["states"]], sorted(own), "the keys")
        check("8 of 16 shards are missing" in page["warning"], "{}", page["warning"])
        self.ask("state").exits(0).says("8 of 16 shards are missing")
        self.wait_until(lambda: re.search(rf"{self.b} +silent +8", self.ask("stats").out.decode()),
                        "stats names the silent instance")
        return key


def test_any_instance_answers_for_the_whole_cluster_or_names_a_silent_one(place):
    def has_totals():
        totals = job.overview()["totals"]
        counts, = (one for one in totals["operators"] if one["name"] == "counts")
        return (totals["records"], counts["in"], totals["states"][0]["keys"]) == (400, 400, 200)

    job = Asked(place, broker.shared()).begin()
    job.wait_until(lambda: job.topics("survey"), "the topic is there")
    topic, = job.topics("survey")
    with job.kafka.consumer() as consumer:
        check_equal(consumer.get_watermark_offsets(TopicPartition(topic, 0), WAIT_S), (0, 0),
                    "messages while nobody asks")
    job.kafka.send(topic, [b"\xc1", b"", b"\x80"])
    job.check_whole()
    job.wait_until(has_totals, "the totals are right")
    job.wait_until(lambda: b"400 records came" in job.ask("why", "counts").out, "why adds up")
    job.ask("state", "nothing", "w1").exits(2)
    job.check_prompt()

    job.running["b"].signal(signal.SIGSTOP)
    key = job.check_without_b("does not answer")
    job.running["b"].signal(signal.SIGCONT)
    job.wait_until(lambda: job.states(key) == [(key, 2)], "b answers for its key")
    job.wait_until(lambda: job.get(f"state/counts/{key}") == (200, {"key": key, "value": [2, ""]}),
                   "b answers over HTTP")

    job.kafka.delete_topic(topic)
    job.check_whole()
    job.stop("b")
    job.wait_until(lambda: {one["state"] for one in job.overview()["instances"]}
                   == {"answers", "left"}, "b has left")
    job.check_whole()
    job.stop("a")


def start_two(fleet):
    """Until a window has closed: before that, b may not know its partitions."""
    for name in "ab":
        fleet.start(name)
    fleet.wait_for_shares("ab")
    fleet.wait_until(lambda: any(row[0] == "counts" for row in fleet.results.rows),
                     "a window closes")


def wait_until_why_names_b(fleet):
    def why():
        fleet.diary[1:] = [fleet.place.run("why", "--data", "a/data").out.decode()]
        return fleet.diary[1]

    b = re.search(r"(\S+) has \d+ of 16", fleet.running["b"].err())[1]
    wanted = (rf"{b} has 8 shards\nit takes no input: it is paused.*no window closes.*"
              rf"-in-\d, on {b}, holds it back")
    fleet.wait_until(lambda: re.search(wanted, why(), re.S), "why names b and its partition")


def test_why_names_the_instance_of_a_cluster_that_holds_the_windows(place):
    with Fleet(place, broker.shared()) as fleet:
        start_two(fleet)
        place.run("pause", "--data", "b/data").exits(0)
        wait_until_why_names_b(fleet)


def test_why_names_the_partition_of_an_instance_that_was_paused_while_brokers_were_slow(place):
    def hold_metadata(link, kind, frame):
        if kind == METADATA:
            answers.wait(WAIT_S)
        return frame

    def is_unsure():
        why = json.loads(place.run("why", "--json", "--data", "b/data").exits(0).out)
        return why["event_times"][0]["holder"]["place"] == "waits"

    answers = threading.Event()
    with Proxy(broker.shared()) as proxy, Fleet(place, Client(proxy.address)) as fleet:
        start_two(fleet)
        proxy.on_request = hold_metadata
        fleet.wait_until(is_unsure, "b cannot tell whether the topic has new partitions")
        place.run("pause", "--data", "b/data").exits(0)
        check(is_unsure(), "b has had an answer")
        answers.set()
        wait_until_why_names_b(fleet)


@pytest.mark.slow
def test_a_cluster_goes_on_if_acls_forbid_its_survey_topic(place):
    def change_acl(change, permission, operation):
        broker.run_tool("org.apache.kafka.tools.AclCommand", "--bootstrap-server", kafka.address,
                        change, "--force", f"--{permission}-principal", "User:ANONYMOUS",
                        "--operation", operation, "--topic", f"tidemill-{job.name}-survey")

    with broker.Broker({
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "true",
    }) as kafka:
        job = Asked(place, kafka)
        change_acl("--add", "deny", "All")
        job.begin().running["a"].wait_for_text("warning: .*see only this instance until")
        job.check_without_b("cannot be asked")
        check(b"survey_refused" in job.ask("stats", "--json").out, "it is no trouble")
        change_acl("--remove", "deny", "All")
        job.check_whole()


LAX = {"auto.create.topics.enable": "true", "num.partitions": "3",
       "group.min.session.timeout.ms": "1000"}


@pytest.mark.slow
def test_brokers_do_not_create_a_deleted_survey_topic_in_their_own_way(place):
    with broker.Broker(LAX) as kafka:
        job = Asked(place, kafka).begin()
        job.check_whole()
        topic, = job.topics("survey")
        admin = kafka.admin()
        admin.delete_topics([topic], operation_timeout=WAIT_S)[topic].result()
        job.wait_until(lambda: job.overview() and job.topics("survey"), "the topic is back")
        check_equal(len(admin.list_topics().topics[topic].partitions), 1, "partitions")
        job.check_whole()


@pytest.mark.slow
def test_an_instance_with_the_shortest_session_answers_for_its_keys(place):
    with broker.Broker(LAX) as kafka:
        job = Asked(place, kafka, cluster='session_timeout = "1s",')
        job.start("a")
        job.send().check()
        time.sleep(2)  # until the rebalancer rests
        job.wait_until(lambda: job.states("w1") == [("w1", 1)], "it answers")
