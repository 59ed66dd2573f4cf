"""For tests/outages: a broker that keeps the job's session while the way to it is cut."""
import contextlib
import socket
import threading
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

    def cut(self):
        self.is_down = True
        for job in self.jobs:
            with contextlib.suppress(OSError):
                job.shutdown(socket.SHUT_RDWR)

    def mend(self):
        self.is_down = False


class SilentRelay(mosquitto.Relay):
    """While it is cut, bytes wait, as they do in TCP, and nobody hangs up."""

    def __init__(self, broker):
        self.is_open = threading.Event()
        self.is_open.set()
        self.cut, self.mend = self.is_open.clear, self.is_open.set
        super().__init__(broker)

    def copy(self, source, target):
        with contextlib.suppress(OSError):
            while (data := source.recv(500)) and self.is_open.wait():
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


def line_through(relay, options=""):
    return contextlib.nullcontext(types.SimpleNamespace(
        source=f'job:mqtt{{url = "{relay.url}", topics = "t", format = "json", {options}}}', env={},
        is_ready=lambda job: "subscribed at" in job.running.err(),
        send=lambda text: relay.broker.publish("t", text), cut=relay.cut, mend=relay.mend))


def a_broker(place):
    return line_through(Relay(mosquitto.Broker(place)))


def a_broker_behind_a_silent_network(place):
    """The keep-alive and the timeout are too long to find the cut."""
    return line_through(SilentRelay(mosquitto.Broker(place)), 'keep_alive = "1h", timeout = "1h"')


LINES = [("mqtt", a_broker), ("mqtt", a_broker_behind_a_silent_network)]
