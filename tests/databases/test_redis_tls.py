"""rediss://, for to_redis and lookup."""
import json
import shutil

import pytest

import servers
from certificates import DATE, Authority, Certificate, x509
from harness import check_equal
from mistaken import Mistaken
from servers import HOST
from targets import Job, Redis

CLIENT = 'ca_file = "ca.pem", certificate_file = "client.pem", key_file = "client.key"'


class Server(servers.Redis):
    """It wants a certificate on `tls_port`. The tests look at it through its plain port."""

    def __init__(self, place):
        super().__init__()
        self.tls_holder = servers.reserve_port()
        self.tls_port = self.tls_holder.getsockname()[1]
        self.take_files(place)

    def take_files(self, place):
        for name in "ca.pem", "server.pem", "server.key":
            shutil.copyfile(place / name, self.folder / name)
            (self.folder / name).chmod(0o644)

    def command(self):
        return super().command() + ["--tls-port", str(self.tls_port), "--tls-ca-cert-file", "ca.pem",
                                    "--tls-cert-file", "server.pem", "--tls-key-file", "server.key"]

    def close(self):
        super().close()
        self.tls_holder.close()


def where(target, files=CLIENT, scheme="rediss", port=None):
    return f'url = "{scheme}://{HOST}:{port or target.server.tls_port}/{target.number}", {files}'


def test_tls_carries_rows_to_redis_through_kills_and_a_renewal(place):
    authority = Authority(place)
    with Server(place) as server:
        target = Redis(place, server)
        job = Job(place, f'records:to_redis {{key = "log", type = "list", {where(target)}}}')
        job.add(20000).start().kill()
        running = job.add().start()
        job.wait_for_log(running, target)
        authority.issue("old", days=(-9, -1)).write(place, "server")
        server.take_files(place)
        server.kill()
        server.start()
        job.add()
        running.wait_for_text(f'the server\'s certificate "CN=old" expired on {DATE}')
        authority.issue("new").write(place, "server")
        server.take_files(place)
        server.kill()
        server.start()
        job.wait_for_log(running, target)
        job.check_log(target)


@pytest.mark.gate
def test_tls_carries_a_lookup_with_a_large_answer_from_redis(place):
    Authority(place)
    with Server(place) as server:
        target, value = Redis(place, server), "tide" * 100000
        target.client.set("a", json.dumps(value))
        job = Job(place, f'records:lookup("k", {{{where(target)}, max_answer_bytes = "1MiB"}})'
                         ":to_stdout()")
        out = job.pairs(("a", 1)).once().exits(0).out
        check_equal(out.count(value.encode()), 1, "answers")


def test_tls_carries_a_repair_to_redis_that_is_asked_for_in_another_folder(place):
    Authority(place)
    with Server(place) as server:
        target = Redis(place, server)
        job = Mistaken(place, f'pairs:to_redis {{key = "totals", {where(target)}}}').go_wrong()
        job.script(False)
        job_data = ("--data", place / ".tidemill/job")
        place.run("diff", *job_data, place / "job.lua", "--since", job.since, cwd="/").exits(0, 1)
        place.run("reload", *job_data, "--since", job.since, "--yes", cwd="/").exits(0)
        job.check_table(target.totals())


def test_tls_names_what_is_wrong_between_the_job_and_redis(place):
    authority = Authority(place)
    Certificate("stranger").write(place, "stranger")
    with Server(place) as server:
        target, job = Redis(place, server), Job(place, "")

        def says(options, message):
            job.script(f'records:to_redis {{key = "log", type = "list", {options}}}')
            running = job.start()
            running.wait_for_text(message)
            running.kill()
        says(where(target, ""), '"CN=root", which is not in the system\'s authorities; set ca_file')
        says(where(target, 'ca_file = "ca.pem"'), "certificate required.* set certificate_file")
        says(where(target, CLIENT.replace("client", "stranger")),
             'server refuses the certificate "CN=stranger" in stranger.pem')
        says(where(target, 'ca_file = "lost.pem"'), "cannot read lost.pem")
        says(where(target, "", "redis"), "if the port has TLS, write rediss://")
        says(where(target, CLIENT + ', timeout = "200ms"', port=server.port),
             "does the port have TLS|sends plain text")
        authority.issue("other", hosts=[x509.DNSName("a.example")]).write(place, "server")
        server.take_files(place)
        server.kill()
        server.start()
        says(where(target), f'"CN=other" is not for {HOST}, but for DNS:a.example')
