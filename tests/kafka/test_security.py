"""SASL and TLS with a real broker. Right credentials carry records from topic to topic. Wrong ones
end the job with their cause, instead of making it wait. A secret is never shown or kept."""
import json
import signal

import pytest
import confluent_kafka

import guarded
import web
from copying import read_settled
from guarded import PASSWORD, SCOPE, USER
from harness import check, check_equal, wait_until

SECRETS = {"RIGHT": PASSWORD, "WRONG": "not-" + PASSWORD}
TLS = {"security.protocol": "SSL", "ssl.ca.location": "tls/ca.pem"}
CLIENT = {**TLS, "ssl.certificate.location": "tls/client.pem", "ssl.key.location": "tls/client.key",
          "ssl.key.password": "$RIGHT"}
OAUTH = {**TLS, "security.protocol": "SASL_SSL", "sasl.mechanism": "OAUTHBEARER"}

READ = "job:kafka { brokers = brokers, options = options, topics = from }"
WRITE = ":to_kafka { brokers = brokers, options = options, topic = to, format = 'text' }"


def login(mechanism, password="$RIGHT", has_tls=True):
    return {**(TLS if has_tls else {}), "sasl.mechanism": mechanism, "sasl.username": USER,
            "security.protocol": "SASL_SSL" if has_tls else "SASL_PLAINTEXT",
            "sasl.password": password}


def oidc(endpoint, secret="$RIGHT"):
    own = {"method": "oidc", "token.endpoint.url": endpoint.url, "client.id": USER,
           "client.secret": secret, "scope": SCOPE, "extensions": "cluster=a,pool=b"}
    return {**OAUTH, **{f"sasl.oauthbearer.{name}": value for name, value in own.items()}}


class Job:
    """In the options, "$NAME" stands for mill.secret("NAME")."""

    def __init__(self, place, listener, options, pom="pom.xml"):
        self.place, self.listener, self.options = place, listener, options
        self.kafka = guarded.shared(place, pom)
        self.topics = ["unreached"] * 2

    def start(self, body, *command):
        options = ", ".join(f"['{name}'] = " + (
            f"mill.secret('{value[1:]}')" if value[0] == "$" else json.dumps(value))
            for name, value in self.options.items())
        self.place.write("job.lua", f"""local mill = require "tidemill"
            local job, from, to = mill.job("job"), "{self.topics[0]}", "{self.topics[1]}"
            local brokers, options = "127.0.0.1:{self.kafka.ports[self.listener]}", {{ {options} }}
            {body}
            return job""")
        self.place.write("token", web.token(SCOPE) + "\n")
        return self.place.start(*command, "job.lua", env={
            **SECRETS, "TOKEN_FILE": "token", "OTHER_TOKEN": web.token("other")})

    def start_copying(self, *options):
        self.topics = self.kafka.topic(), self.kafka.topic()
        self.kafka.send(self.topics[0], ["a", "b"])
        return self.start(READ + WRITE, "run", *options)

    def check_copied(self, running):
        result = running.wait().exits(0)
        copied = [m.value() for m in read_settled(self.kafka, self.topics[1])]
        check_equal(copied, [b"a", b"b"], "copied")
        self.check_secrets()
        return result

    def check_refused(self, code, words):
        for body in READ + ":to_stdout()", "job:queue_stream { { 'a' } }" + WRITE:
            self.start(body, "run", "--fresh").wait().exits(code).says(words)
        self.check_secrets()

    def check_secrets(self):
        """The place has the data directory, and all that the programs have printed."""
        for path in self.place.folder.rglob("*"):
            check(not path.is_file() or PASSWORD.encode() not in path.read_bytes(),
                  "{} has the password", path)


RIGHT = {
    "PLAIN without TLS": ("SASL_PLAINTEXT", login("PLAIN", has_tls=False)),
    "a token in a file": ("SASL_SSL", {**OAUTH, "sasl.oauthbearer.token": "$TOKEN"}),
    "a client certificate": ("MUTUAL", CLIENT),
}

STRANGER = {"ssl.certificate.location": "tls/stranger.pem", "ssl.key.location": "tls/stranger.key"}
WRONG = {
    "password of PLAIN": ("SASL_SSL", login("PLAIN", "$WRONG"), 1, "Invalid username or password"),
    "password of SCRAM": ("SASL_SSL", login("SCRAM-SHA-512", "$WRONG"), 1, "invalid credentials"),
    "secret's name": ("SASL_SSL", login("PLAIN", "$UNSET"), 2, "environment variable UNSET"),
    "token": ("SASL_SSL", {**OAUTH, "sasl.oauthbearer.token": "$OTHER_TOKEN"}, 1, "scope"),
    "mechanism": ("SASL_PLAINTEXT", login("SCRAM-SHA-256", has_tls=False), 1,
                  "PLAIN.*check sasl.mechanism"),
    "authority": ("MUTUAL", {**CLIENT, "ssl.ca.location": "tls/stranger.pem"}, 1, "check ssl.ca"),
    "host in the certificate": ("ELSEWHERE", TLS, 1, "is for this host"),
    "client certificate": ("MUTUAL", {**TLS, **STRANGER}, 1, "check ssl.certificate.location"),
    "password of the key": ("MUTUAL", {**CLIENT, "ssl.key.password": "$WRONG"}, 2, "ssl.key"),
    "port, without SASL": ("PLAINTEXT", login("PLAIN", has_tls=False), 1, "this port has no SASL"),
}


@pytest.mark.parametrize("name", RIGHT)
def test_security_admits(place, name):
    job = Job(place, *RIGHT[name])
    job.check_copied(job.start_copying("--once")).says_not("given as text")


@pytest.mark.slow
@pytest.mark.parametrize("mechanism", ("SCRAM-SHA-256", "SCRAM-SHA-512"))
def test_security_admits_to_Kafka_3(place, mechanism):
    job = Job(place, "SASL_SSL", login(mechanism), "pom_3.xml")
    job.check_copied(job.start_copying("--once"))


def test_security_admits_SCRAM_to_Kafka_4_or_asks_for_a_newer_library(place):
    job = Job(place, "SASL_SSL", login("SCRAM-SHA-256"))
    if confluent_kafka.libversion()[1] >= 0x02060100:
        job.check_copied(job.start_copying("--once"))
    else:
        job.check_refused(1, "needs librdkafka 2.6.1")


@pytest.mark.parametrize("name", WRONG)
def test_security_names_what_is_wrong(place, name):
    Job(place, *WRONG[name][:2]).check_refused(*WRONG[name][2:])


@pytest.mark.parametrize("listener", ("SASL_PLAINTEXT", "MUTUAL", "PLAINTEXT"))
def test_security_hints_at_the_protocol_when_a_port_hangs_up(place, listener):
    job = Job(place, listener, TLS if listener == "PLAINTEXT" else {})
    running = job.start(READ + ":to_stdout()", "run")
    running.wait_for_text("security.protocol")
    running.wait_for_handler().signal(signal.SIGTERM).wait().exits(0)


def test_security_keeps_secrets_out_of_explain_and_the_log(place):
    job = Job(place, "SASL_SSL", {**login("PLAIN"), "debug": "all", "client.id": "$RIGHT"})
    job.start("print(options['sasl.password']) " + READ + WRITE, "explain").wait().exits(0)
    job.check_copied(job.start_copying("--once")).says(r"client.id = \*\*\*")


def test_security_warns_of_a_password_in_the_script(place):
    job = Job(place, "SASL_SSL", login("PLAIN", "written"))
    job.check_refused(1, "sasl.password is given as text")


def test_security_gets_tokens_by_OIDC(place):
    with web.TokenEndpoint(f"{USER}:{PASSWORD}") as endpoint:
        job = Job(place, "SASL_SSL", oidc(endpoint))
        job.check_copied(job.start_copying("--once"))
        job.options = oidc(endpoint, "$WRONG")
        job.check_refused(1, f"cannot get a token from {endpoint.url}: HTTP status 401")


@pytest.mark.slow
def test_security_waits_for_the_token_endpoint_and_renews_tokens(place):
    with web.TokenEndpoint(f"{USER}:{PASSWORD}") as endpoint:
        endpoint.is_down, endpoint.lifetime_s = True, 3
        job = Job(place, "SASL_SSL", oidc(endpoint))
        running = job.start_copying()
        running.wait_for_text("cannot get a token .* 503")
        endpoint.is_down = False
        wait_until(lambda: job.kafka.read(job.topics[1]), "the records are copied")
        asked = len(endpoint.paths)
        wait_until(lambda: len(endpoint.paths) > asked + 5, "tokens are renewed")
        job.check_copied(running.signal(signal.SIGTERM))


def test_security_refuses_a_reload_with_a_wrong_password(place):
    job = Job(place, "SASL_PLAINTEXT", login("PLAIN", has_tls=False))
    topic, _ = job.topics = job.kafka.topic(), job.kafka.topic()
    body = READ + f":to_kafka {{ brokers = '{job.kafka.address}', topic = to }}"
    running = job.start(body, "run")
    job.kafka.send(topic, ["a"])
    wait_until(lambda: job.kafka.read(job.topics[1]), "the job runs")
    job.options["sasl.password"] = "$WRONG"
    job.start(body, "reload").wait().exits(1).says("Invalid username or password", "keeps running")
    job.kafka.send(topic, ["b"])
    wait_until(lambda: len(job.kafka.read(job.topics[1])) == 2, "the job goes on")
    running.signal(signal.SIGTERM).wait().exits(0)
    job.check_secrets()
