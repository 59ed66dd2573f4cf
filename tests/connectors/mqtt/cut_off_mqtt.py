"""For tests/outages/run: a broker that keeps the job's session while the way to it is cut."""
import contextlib
import socket
import types

import mosquitto


class Relay(mosquitto.Relay):
    is_down = False

    def __init__(self, broker):
        self.jobs = []
        super().__init__(broker)

    def join(self, job):
        if self.is_down:
            return job.close()
        self.jobs.append(job)
        super().join(job)

    def hang_up(self):
        self.is_down = True
        for job in self.jobs:
            with contextlib.suppress(OSError):
                job.shutdown(socket.SHUT_RDWR)

    def mend(self):
        self.is_down = False


def a_broker(place):
    broker = mosquitto.Broker(place)
    relay = Relay(broker)
    return contextlib.nullcontext(types.SimpleNamespace(
        source=f'job:mqtt{{url = "{relay.url}", topics = "t", format = "json"}}', env={},
        is_ready=lambda job: "subscribed at" in job.running.err(),
        send=lambda text: broker.publish("t", text), cut=relay.hang_up, mend=relay.mend))


LINES = [("mqtt", a_broker)]
