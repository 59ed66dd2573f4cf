"""Debian's mosquitto in a test's folder, and clients of it (Eclipse Paho)."""
import contextlib
import getpass
import signal
import socket
import threading

import paho.mqtt.client as paho

import control
import inlet
from harness import check, free_port, wait_until

HOST = "127.0.0.1"
VERSIONS = ("5", "3.1.1")


class Reachable:
    """A broker at whose `port` the test's own clients are welcome."""
    port: int
    qos_max = 2

    def client(self, name="", **options):
        client = paho.Client(name, protocol=paho.MQTTv5)
        client.connect(HOST, self.port, keepalive=600, **options)
        client.socket().setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        serve(client, client.is_connected)
        return client

    def publish(self, topic, *payloads, qos=2, **options):
        client, qos = self.client(), min(qos, self.qos_max)
        for payload in payloads:
            serve(client, client.publish(topic, payload, qos, **options).is_published)
        client.disconnect()


class Broker(Reachable):
    """The test's clients use `port`. The job has a listener of its own, with more settings."""

    def __init__(self, place, settings="", listener="allow_anonymous true"):
        self.place, self.port, self.job_port = place, free_port(), free_port()
        self.url, self.file = f"mqtt://{HOST}:{self.job_port}", place / "mosquitto.db"
        own = "per_listener_settings true" if "_file" in listener else ""
        place.write("mosquitto.conf", f"{own}\nuser {getpass.getuser()}\npersistence true\n"
                    f"max_queued_messages 0\nset_tcp_nodelay true\n{settings}\n"
                    f"listener {self.port} {HOST}\nallow_anonymous true\n"
                    f"listener {self.job_port} {HOST}\n{listener}\n")
        self.start()

    def start(self):
        self.running = self.place.start("-c", "mosquitto.conf", program="/usr/sbin/mosquitto")
        self.running.wait_for_text(r"version \S+ running")

    def stop(self):
        self.running.signal(signal.SIGTERM).wait()

    def save(self):
        self.file.unlink(missing_ok=True)
        self.running.signal(signal.SIGUSR1)
        wait_until(self.file.exists, "the broker saves")


def serve(client, is_done):
    while not is_done():
        check(client.loop() == 0, "the test's client has lost its connection")


class Subscriber:
    def __init__(self, broker, topics=("#",)):
        self.messages, answers = [], []
        self.client = broker.client()
        self.client.on_message = lambda _, __, m: self.messages.append((m.topic, m.payload))
        self.client.on_subscribe = lambda *_: answers.append(True)
        self.client.subscribe([(name, paho.SubscribeOptions(0)) for name in topics])
        serve(self.client, lambda: answers)

    def so_far(self):
        self.client.publish("end")
        serve(self.client, lambda: ("end", b"") in self.messages[-1:])
        self.messages.pop()
        return self.messages


class Relay:
    """Between the job and the broker. When `left` bytes have passed, all others are lost."""

    def __init__(self, broker):
        self.broker, self.left = broker, float("inf")
        self.server = socket.create_server((HOST, 0))
        self.url = f"mqtt://{HOST}:{self.server.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            with contextlib.suppress(OSError):
                self.join(self.server.accept()[0])

    def join(self, job):
        broker = socket.create_connection((HOST, self.broker.job_port))
        for ends in (job, broker), (broker, job):
            ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source, target):
        is_cut = False
        with contextlib.suppress(OSError):
            while data := source.recv(500):
                is_cut = is_cut or self.left <= 0
                if not is_cut:
                    self.left -= len(data)
                    target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


def write(place, broker, options="", then="", topics="'t/#'", job=""):
    inlet.write(place, f"mqtt{{url = '{broker.url}', topics = {topics}, {options}}}{then}", job)


def start(place, **options):
    running = place.start("run", "job.lua", **options)
    running.wait_for_text("subscribed at")
    return running


def wait_for_row(place, running, row):
    wait_until(lambda: row in inlet.rows(place) or not running.is_running(), f"the row {row}")
    check(running.is_running(), "the job has ended:\n{}", running.err())


def finish(place, running, row):
    wait_for_row(place, running, row)
    return inlet.finish(place, running, 0)


def stats(place):
    control.wait_for_job(place / ".tidemill/job")
    return place.run("stats", "job").exits(0).out.decode()
