"""One RabbitMQ for all tests, on loopback. Each test gets a virtual host with a port of its own.

Topics under no/ are forbidden. The session of the client "slow" holds QUEUE_MAX messages, and then
RabbitMQ rejects further ones.
"""
import json
import os
import shutil
import subprocess
import tempfile

import servers
from harness import REPOSITORY, Place, Skip, check, free_port, wait_until
from mosquitto import HOST, Reachable

HOSTS_MAX = 30
QUEUE_MAX = 5
ALLOWED = r"^(?!no\.)"


def definitions(ports: list[int]) -> dict[str, object]:
    hosts = [str(port) for port in ports]
    return {
        "users": [{"name": "guest", "password": "guest", "tags": []}],
        "vhosts": [{"name": host} for host in hosts],
        "permissions": [{"user": "guest", "vhost": host, "configure": ".*", "write": ".*",
                         "read": ".*"} for host in hosts],
        "topic_permissions": [{"user": "guest", "vhost": host, "exchange": "amq.topic",
                               "write": ALLOWED, "read": ALLOWED} for host in hosts],
        "policies": [{"vhost": host, "name": "slow", "pattern": "slow", "apply-to": "queues",
                      "definition": {"max-length": QUEUE_MAX, "overflow": "reject-publish"}}
                     for host in hosts],
        "global_parameters": [{"name": "mqtt_port_to_vhost_mapping",
                               "value": {host: host for host in hosts}}],
    }


class Server:
    def __init__(self) -> None:
        self.place: Place | None = None
        self.ports: list[int] = []

    def start(self) -> "Server":
        found = subprocess.run([REPOSITORY / "tools/conda", "rabbitmq"], capture_output=True, text=True)
        if found.returncode != 0:
            raise Skip(found.stderr.strip().splitlines()[-1])
        prefix = found.stdout.strip()
        place = self.place = Place(tempfile.mkdtemp(prefix="tidemill-rabbitmq-"))
        self.ports = [free_port() for _ in range(HOSTS_MAX)]
        place.write("definitions.json", json.dumps(definitions(self.ports)))
        place.write("plugins", "[rabbitmq_mqtt].\n")
        place.write("rabbitmq.conf", "listeners.tcp = none\nlog.console = true\n"
                    f"distribution.listener.interface = {HOST}\n"
                    "definitions.import_backend = local_filesystem\n"
                    f"definitions.local.path = {place / 'definitions.json'}\n"
                    + "".join(f"mqtt.listeners.tcp.{n} = {HOST}:{n}\n" for n in self.ports))
        env = {
            "PATH": f"{prefix}/bin:{os.environ['PATH']}", "HOME": str(place.folder),
            "ERL_EPMD_ADDRESS": HOST, "ERL_EPMD_PORT": str(free_port()),
            "ERL_AFLAGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1} "
                          "+sbwt none +sbwtdcpu none +sbwtdio none",
            "RABBITMQ_NODENAME": "tests@localhost", "RABBITMQ_DIST_PORT": str(free_port()),
            "RUNNING_UNDER_SYSTEMD": "true",  # the script becomes Erlang, so a kill reaches that
            "RABBITMQ_CONF_ENV_FILE": str(place / "none"),
            "RABBITMQ_CONFIG_FILE": str(place / "rabbitmq.conf"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(place / "plugins"),
            "RABBITMQ_MNESIA_BASE": str(place / "data"), "RABBITMQ_LOG_BASE": str(place / "log"),
        }
        place.start(program=f"{prefix}/bin/epmd", env=env)  # else Erlang starts one that stays
        self.running = place.start(program=f"{prefix}/lib/rabbitmq/sbin/rabbitmq-server", env=env)
        return self

    def take_port(self) -> int:
        running = self.running
        wait_until(lambda: b"Server startup complete" in running.out() or not running.is_running(),
                   "RabbitMQ starts", servers.START_S, pause_s=0.1)
        check(running.is_running(), "RabbitMQ has ended: {}", running.out()[-3000:])
        check(self.ports, "raise HOSTS_MAX")
        return self.ports.pop()

    def close(self) -> None:
        if self.place:
            self.place.close()
            shutil.rmtree(self.place.folder, ignore_errors=True)


class RabbitMQ(Reachable):
    qos_max = 1

    def __init__(self) -> None:
        self.port = self.job_port = servers.shared(Server).take_port()
        self.url = f"mqtt://{HOST}:{self.port}"
