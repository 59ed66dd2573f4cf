"""Messages of QoS 1 that wait in a session of mosquitto: tidemill against mosquitto_sub.

No publisher runs meanwhile. It would take half of the broker's time, and hide the difference.
"""
import contextlib
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from . import words
from .places import BENCH
from .programs import Failure, call, scratch
from .report import Measure
from .workloads import Result, Workload

BROKER, HOST, TOPIC = Path("/usr/sbin/mosquitto"), "127.0.0.1", b"devices/1"
CASES = {"5": ("5", 20), "3": ("3.1.1", 20), "3wide": ("3.1.1", 1000)}  # version, in flight
STEP, TIMEOUT_S = 500, 300


@contextlib.contextmanager
def running(command: list[object], output: Path) -> Iterator[None]:
    with open(output, "wb") as file, subprocess.Popen(list(map(str, command)), stdout=file,
                                                      stderr=file) as process:
        try:
            yield
        finally:
            process.kill()


def wait_until(condition: Callable[[], bool], log: Path) -> None:
    end = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > end:
            raise Failure(f"no end after {TIMEOUT_S} s; see {log}")
        time.sleep(0.01)


def publish(port: int, payloads: list[bytes]) -> None:
    """In MQTT 3.1.1. Each packet is shorter than 128 bytes, and each answer has 4."""
    with socket.create_connection((HOST, port)) as peer, peer.makefile("rb") as answers:
        peer.sendall(b"\x10\x0d\0\4MQTT\4\2\0\x3c\0\1p")
        answers.read(4)
        for first in range(0, len(payloads), STEP):
            bodies = [b"\0%c%b%b%b" % (len(TOPIC), TOPIC, n.to_bytes(2, "big"), payload)
                      for n, payload in enumerate(payloads[first:first + STEP], 1)]
            peer.sendall(b"".join(b"\x32%c%b" % (len(body), body) for body in bodies))
            answers.read(4 * len(bodies))


class Mqtt(Workload):
    name = "mqtt"
    title = "messages of QoS 1 from mosquitto, each synced, against mosquitto_sub"
    variants = [f"{kind}-{case}" for case in CASES for kind in ("sub", "tidemill")]
    base = {f"tidemill-{case}": f"sub-{case}" for case in CASES}
    measures = [Measure("rows_per_s", "k messages/s", scale=1e-3, digits=0, in_full=True,
                        ratio=True)]
    is_only_named = True

    def prepare(self) -> str | None:
        self.payloads = [b'{"n":%d,"device":"sensor-%d","celsius":21.5}' % (n, n % 1000)
                         for n in range(self.sizes.events // 50)]
        return None if BROKER.exists() else "it needs mosquitto: tools/setup --for-all-tests"

    def receive(self, command: list[object], log: Path, files: Callable[[], list[Path]]) -> Result:
        wanted = b"\n".join(self.payloads) + b"\n"
        begin = time.monotonic()
        with running(command, log):
            wait_until(lambda: sum(path.stat().st_size for path in files()) >= len(wanted), log)
            wall_s = time.monotonic() - begin
        result: Result = {"wall_s": wall_s, "rows_per_s": round(len(self.payloads) / wall_s)}
        if b"".join(path.read_bytes() for path in files()) != wanted:
            result["note"] = "the rows are not the messages"
        return result

    def run(self, variant: str) -> Result:
        kind, case = variant.split("-")
        version, in_flight = CASES[case]
        folder = scratch(self.name)
        settings, broker_log, log, out = (folder / n for n in ("conf", "broker", "log", "out"))
        with socket.create_server((HOST, 0)) as free:
            port = free.getsockname()[1]
        settings.write_text(f"listener {port} {HOST}\nallow_anonymous true\nset_tcp_nodelay true\n"
                            f"max_queued_messages 0\nmax_inflight_messages {in_flight}\n")
        sub = ["mosquitto_sub", "-h", HOST, "-p", port, "-V", version.replace(".", ""), "-c",
               "-i", "bench", "-q", 1, "-t", "devices/#"]
        job = [self.build.tidemill, "run", "--quiet", "--data", folder / "data",
               "--set", f"url=mqtt://{HOST}:{port}", "--set", f"version={version}",
               "--set", f"output={out}", BENCH / "mqtt.lua"]
        with running([BROKER, "-c", settings], broker_log):
            wait_until(lambda: " running" in broker_log.read_text(), broker_log)
            call([*map(str, sub), "-E"])
            publish(port, self.payloads)
            if kind == "sub":
                return self.receive(sub, log, lambda: [log])
            return self.receive(job, log, lambda: words.parts(out) if out.exists() else [])
