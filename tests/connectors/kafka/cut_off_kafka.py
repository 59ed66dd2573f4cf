"""For tests/outages: a broker that hangs up on the job for a while."""
import contextlib
import types

import broker
from proxy import Proxy


@contextlib.contextmanager
def a_topic(place):
    kafka = broker.shared()
    topic = kafka.topic(1)
    with Proxy(kafka) as proxy:
        def refuse(refuses):
            proxy.refuses = refuses
            proxy.drop()

        yield types.SimpleNamespace(
            source=f'job:kafka{{brokers = "{proxy.address}", topics = "{topic}", format = "json", '
                   'discover_every = "500ms"}',
            env={}, cut=lambda: refuse(True), mend=lambda: refuse(False),
            send=lambda text: kafka.send(topic, [{"partition": 0, "value": text}]))


LINES = [("kafka", a_topic)]
