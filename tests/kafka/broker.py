#!/usr/bin/python3
"""One node of Apache Kafka on loopback, started from its jars.

    kafka = broker.shared()            for tests that leave it running; each makes its own topics
    with broker.Broker() as kafka:     for a test that kills, stops or configures it

Both are a client.Client, and fail where Java or the jars can't be had. As a program, this
file runs a broker until Ctrl-C, and prints its address.
"""
import concurrent.futures
import contextlib
import functools
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import uuid

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "e2e"))

from client import Client  # noqa: E402
from harness import REPOSITORY, Wrong, check, free_port, wait_until  # noqa: E402

# The optimizing compiler saves a third, which pays for it only after minutes of work.
JAVA = ["java", "-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
        "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"]

PROPERTIES = {
    "process.roles": "broker,controller",
    "node.id": 1,
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "PLAINTEXT",
    "offsets.topic.replication.factor": 1,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
    "transaction.state.log.num.partitions": 1,
    "group.initial.rebalance.delay.ms": 0,
    # After a kill, the node can register again only when its old session has run out.
    "broker.session.timeout.ms": 4000,
    "broker.heartbeat.interval.ms": 500,
    "log.retention.ms": -1,  # messages of tests have old timestamps
    "log.cleaner.backoff.ms": 3000,  # each round looks at all changelogs that tests have left
    "log.cleaner.dedupe.buffer.size": 8 << 20,
    "auto.create.topics.enable": "false",
}

# For a broker that is never killed: it must not count as dead while it waits for a processor.
STEADY = {"broker.session.timeout.ms": 3_600_000}

# For tests that kill the broker among transactions. After its restart, Kafka 4.3 may leave out the
# markers of a committed one (KAFKA-20734), and readers wait there for ever.
KILLABLE = "pom_3.xml"

# The system kills a broker when the thread that started it ends. This one ends with the program.
PARENT = concurrent.futures.ThreadPoolExecutor(1)
LOCK = threading.RLock()
SHARED = contextlib.ExitStack()


@functools.cache
def fetch_jars(pom):
    return subprocess.run([REPOSITORY / "tools/jars", HERE / pom], capture_output=True,
                          text=True)


def java(*arguments, pom="pom.xml"):
    """The command that runs a class of Kafka."""
    with LOCK:
        jars = fetch_jars(pom)
    if jars.returncode != 0:
        raise Wrong(jars.stderr.strip().rpartition("\n")[2])
    return [*JAVA, "-cp", jars.stdout, *map(str, arguments)]


def run_tool(*arguments, pom="pom.xml"):
    """Run one of Kafka's own tools, given by its class. @return what it printed"""
    ran = subprocess.run(java(*arguments, pom=pom), capture_output=True, text=True)
    check(ran.returncode == 0, "{} failed:\n{}{}", arguments[0], ran.stdout, ran.stderr)
    return ran.stdout


class Broker(Client):
    """@param properties: further lines of server.properties
    @param listeners: further ones, as {name: security protocol}; each listens on `ports[name]`
    @param advertised: {name of a listener: the port that its clients are sent to}, for a proxy
    @param format_options: for Kafka's storage tool, such as --add-scram
    @param pom: names the version of Kafka"""

    def __init__(self, properties=None, listeners=None, advertised=None, format_options=(),
                 pom="pom.xml"):
        self.protocols = {"PLAINTEXT": "PLAINTEXT", "CONTROLLER": "PLAINTEXT", **(listeners or {})}
        self.ports = {name: free_port() for name in self.protocols}
        self.advertised = {**self.ports, **(advertised or {})}
        self.properties = {**PROPERTIES, **(properties or {})}
        self.format_options, self.pom = format_options, pom
        self.folder = self.process = None
        self.cluster_id = uuid.uuid4().hex[:21] + "A"
        super().__init__(f"127.0.0.1:{self.ports['PLAINTEXT']}")

    def __enter__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="tidemill-kafka-"))
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.format()
            self.start()
            on_failure.pop_all()
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def format(self):
        def addresses(ports):
            return ",".join(f"{name}://127.0.0.1:{port}" for name, port in ports.items())
        properties = {
            "controller.quorum.voters": f"1@127.0.0.1:{self.ports['CONTROLLER']}",
            "listeners": addresses(self.ports),
            "advertised.listeners": addresses(self.advertised),
            "listener.security.protocol.map": ",".join(map(":".join, self.protocols.items())),
            "log.dirs": self.folder / "data",
            **self.properties}
        file = self.folder / "server.properties"
        file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        run_tool("kafka.tools.StorageTool", "format", "--cluster-id", self.cluster_id,
                 "--config", file, *self.format_options, pom=self.pom)

    def start(self):
        """Also after kill(), with the data that it had. Returns when it answers."""
        command = ["setpriv", "--pdeathsig", "KILL",
                   *java("-Dlog4j2.level=WARN", "kafka.Kafka",
                         self.folder / "server.properties", pom=self.pom)]
        with open(self.folder / "log", "ab") as log:
            self.process = PARENT.submit(subprocess.Popen, command, stdin=subprocess.DEVNULL,
                                         stdout=log, stderr=log).result()
        wait_until(self.is_ready, "the broker answers", 300)

    def is_ready(self):
        check(self.process.poll() is None, "the broker ended:\n{}", self.log()[-3000:])
        return self.answers()

    def log(self):
        return (self.folder / "log").read_text("utf-8", "replace")

    def signal(self, number):
        self.process.send_signal(number)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()


@functools.cache
def open_shared():
    address = os.environ.get("TIDEMILL_TEST_KAFKA")
    if address:
        return Client(address)
    return SHARED.enter_context(Broker(STEADY))


def shared():
    with LOCK:
        return open_shared()


def close_shared():
    SHARED.close()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.suppress(KeyboardInterrupt), Broker(STEADY) as running:
        print(running.address, flush=True)
        running.process.wait()
