"""Three nodes of Kafka on loopback. Each topic is on all of them, and any one may be down.

    with Brokers() as kafka:     a client.Client; kafka.nodes are broker.Broker
"""
import concurrent.futures
import contextlib

import broker
from client import Client
from confluent_kafka import KafkaException

PROPERTIES = {
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "offsets.topic.replication.factor": 3,
    "transaction.state.log.replication.factor": 3,
    "transaction.state.log.min.isr": 2,
    "transaction.state.log.num.partitions": 3,
    "leader.imbalance.check.interval.seconds": 30,
    # A node that only waits for a processor must not count as dead.
    "broker.session.timeout.ms": 9000,
    "broker.heartbeat.interval.ms": 1000,
    "controller.quorum.fetch.timeout.ms": 5000,
    "initial.broker.registration.timeout.ms": 300000,
    "log.cleaner.backoff.ms": 15000,
}


class Brokers(Client):
    replicas = 3

    def __init__(self):
        self.nodes = [broker.Broker({**PROPERTIES, "node.id": number}, pom=broker.KILLABLE)
                      for number in range(self.replicas)]
        voters = ",".join(f"{number}@127.0.0.1:{node.ports['CONTROLLER']}"
                          for number, node in enumerate(self.nodes))
        for node in self.nodes:
            node.properties["controller.quorum.voters"] = voters
            node.cluster_id = self.nodes[0].cluster_id
        super().__init__(",".join(node.address for node in self.nodes))

    def __enter__(self):
        """No node answers before a second one runs, so they start together."""
        with contextlib.ExitStack() as stack:
            with concurrent.futures.ThreadPoolExecutor(len(self.nodes)) as pool:
                list(pool.map(stack.enter_context, self.nodes))
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stack.close()

    def are_in_sync(self):
        with contextlib.suppress(KafkaException):
            found = self.admin().list_topics(timeout=2)
            return len(found.brokers) == self.replicas and all(
                len(one.isrs) == self.replicas
                for topic in found.topics.values() for one in topic.partitions.values())

    def log(self):
        return "\n".join(node.log()[-1000:] for node in self.nodes)
