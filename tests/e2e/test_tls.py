"""TLS on each listener, and for socket_text_stream. The peers are Python's ssl, curl, openssl and
rsyslog. tests/connectors/flume and tests/databases have those for Flume's sink and for Redis."""
import contextlib
import http.client
import json
import re
import signal
import socket
import ssl
import threading

import pytest

import inlet
import jobs
from certificates import DATE, Authority, Certificate, x509
from harness import DEBUG, REPOSITORY, check, check_equal, wait_until

HOST = "127.0.0.1"
FILES = "certificate_file = 'server.pem', key_file = 'server.key'"
MUTUAL = FILES + ", ca_file = 'ca.pem'"
HTTP_FILES = ("--http-certificate", "server.pem", "--http-key", "server.key")
POST = b"POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 5\r\n\r\ntide\n"

# The source, what a client sends, and the rows that it makes.
LISTENERS = {
    "tcp": ("listen('tcp://127.0.0.1:0', {%s})", b"tide\n", ["tide"]),
    "webhook": ("listen('http://127.0.0.1:0', {format = 'text', %s})", POST, ["tide"]),
    "syslog": ("listen('syslog://127.0.0.1:0', {%s}):map(function(m) return m.message end)",
               b"22 <14>1 - - - - - - tide", ["tide"]),
    "flume": ("flume{port = 0, %s}", b"", []),
    "dashboard": ("queue_stream({})", b"GET /ready HTTP/1.0\r\n\r\n", []),
}


def start(place, kind, files=FILES, options="", **more):
    """@param files  None: without TLS  @return the running job, with its `port`"""
    source = LISTENERS[kind][0]
    if kind != "dashboard":
        inlet.write(place, source % (f"tls = {{{files}}}, {options}" if files else options))
        return inlet.start(place, **more)
    inlet.write(place, "listen('unix://idle.sock')")
    running = place.start("run", "job.lua", "--http", "0", *(HTTP_FILES if files else ()),
                          *(("--http-ca", "ca.pem") if files == MUTUAL else ()), **more)
    running.wait_for_text(r"dashboard is at \S+ ")
    scheme = "https" if files else "http"
    running.port = int(re.search(rf"dashboard is at {scheme}://\S+:(\d+)", running.err())[1])
    return running


def connect(running, context=None):
    plain = socket.create_connection((HOST, running.port))
    return context.wrap_socket(plain, server_hostname="localhost") if context else plain


def read_all(connection):
    data = b""
    with contextlib.suppress(ConnectionResetError):
        while more := connection.recv(1 << 16):
            data += more
    return data


def is_refused(running, context):
    """With TLS 1.3 a client hears of it only when it reads."""
    try:
        with connect(running, context) as connection:
            return connection.recv(1) == b""
    except (ssl.SSLError, ConnectionError):
        return True


def served_name(running, context):
    with connect(running, context) as connection:
        return connection.getpeercert()["subject"][0][0][1]


def stats(place):
    return json.loads(place.run("stats", "job", "--json").exits(0).out)


def wait_for_count(place, name, count):
    wait_until(lambda: stats(place)["tls"][0][name] >= count, f"{count} as {name}")
    check_equal(stats(place)["tls"][0][name], count, name)


class ByHand:
    """A client whose test decides when the encrypted bytes go out."""

    def __init__(self, running, context):
        self.socket, self.came, self.unsent = connect(running), ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.came, self.unsent, server_hostname="localhost")
        while not self.tls.version():
            with contextlib.suppress(ssl.SSLWantReadError):
                self.tls.do_handshake()
                break
            self.socket.sendall(self.unsent.read())
            self.came.write(self.socket.recv(1 << 16))

    def encrypt(self, data, ends=False):
        self.tls.write(data)
        with contextlib.suppress(ssl.SSLWantReadError):
            ends and self.tls.unwrap()
        return self.unsent.read()


# --- real peers -----------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", LISTENERS)
def test_tls_takes_openssl_s_client(place, kind):
    Authority(place)
    _, request, rows = LISTENERS[kind]
    running = start(place, kind, MUTUAL)
    for version in "-tls1_2", "-tls1_3":
        with open(place.write("request", request), "rb") as given:
            result = place.run("s_client", "-connect", f"{HOST}:{running.port}", version, "-brief",
                               "-CAfile", "ca.pem", "-verify_return_error", "-verify_ip", HOST,
                               "-cert", "client.pem", "-cert_chain", "client.pem",
                               "-key", "client.key", *["-ign_eof"] * (b"HTTP" in request),
                               program="openssl", stdin=given)
        result.exits(0).says("Verification: OK")
        check(b"HTTP" not in request or b" 200 OK" in result.out, "the answer is {}", result.out)
    wait_for_count(place, "handshakes", 2)
    inlet.finish(place, running, 2 * len(rows)).says(f'"CN=server" in server.pem, valid until {DATE}')
    check_equal(inlet.rows(place), 2 * rows, "rows")


def test_tls_takes_curl_for_a_webhook_and_the_dashboard(place):
    authority = Authority(place)
    inlet.write(place, f"listen('https://{HOST}:0/hooks', {{tls = {{{FILES}}}, token = 'k'}})")
    running = place.start("run", "job.lua", "--http", f"https://{HOST}:0", *HTTP_FILES)
    running.wait_for_text(r"(?s)(?=.*listening on https://\S+\n)(?=.*dashboard is at https://\S+ )")
    hooks, page = (re.search(words + r" (https://\S+)", running.err())[1]
                   for words in ("listening on", "dashboard is at"))

    def curl(*arguments):
        return place.run("-sS", "--noproxy", "*", "--cacert", "ca.pem", *arguments, program="curl")
    records = [{"n": n, "text": "x" * 1000} for n in range(3000)]
    place.write("body", json.dumps(records))
    check_equal(curl("--data-binary", "@body", hooks + "?token=k").out, b"ok\n", "the answer")
    check(b"send the token" in curl("--data-binary", "@body", hooks).out, "no token is needed")
    check(b"needs TLS" in curl("-d", "{}", hooks.replace("https", "http")).out, "no advice")
    check(b"</html>" in curl(page).out or b"</script>" in curl(page).out, "the page is cut")
    metrics = curl(page + "metrics").out.decode()
    expires = int(authority.server.expires.timestamp())
    for name, listener, value in (("certificate_expiry_timestamp_seconds", "--http", expires),
                                  ("handshakes_total", f"http://{HOST}:0/hooks", 2),
                                  ("failed_handshakes_total", f"http://{HOST}:0/hooks", 1),
                                  ("renewal_failed", "--http", 0)):
        check(re.search(rf'^tidemill_tls_{name}{{listener="{listener}",number="\d"}} {value}$',
                        metrics, re.M), "no {} in {}", name, re.findall(".*_tls_.*", metrics))
    events = place.start("-sN", "--noproxy", "*", "--cacert", "ca.pem", page + "events",
                         program="curl")
    wait_until(lambda: events.out().count(b"data:") >= 2, "two events")
    inlet.finish(place, running, len(records))
    events.wait().exits(0)
    check_equal(inlet.rows(place), records, "rows")


@pytest.mark.gate
@pytest.mark.real_time
def test_tls_tells_a_webhook_whose_certificate_has_brought_a_record(place):
    authority = Authority(place)
    authority.issue("gate, 7").write(place, "gate")
    inlet.write(place, LISTENERS["webhook"][0] % f"tls = {{{MUTUAL}}}"
                + ":map(function() return mill.origin().subject end)")
    running = inlet.start(place)
    for client in [connect(running, authority.context(own)) for own in ("client", "gate")]:
        client.sendall(POST)
        read_all(client)
    inlet.finish(place, running, 2)
    check_equal(inlet.rows(place), ["CN=client", r"CN=gate\, 7"], "subjects")


RSYSLOG = """global(workDirectory="{0}" defaultNetstreamDriverCAFile="{0}/ca.pem"
   defaultNetstreamDriverCertFile="{0}/direct.pem" defaultNetstreamDriverKeyFile="{0}/direct.key")
module(load="imfile")
input(type="imfile" file="{0}/lines" tag="app")
action(type="omfwd" target="127.0.0.1" port="{1}" protocol="tcp" tcp_framing="octet-counted"
   template="RSYSLOG_SyslogProtocol23Format" streamDriver="ossl" streamDriverMode="1"
   streamDriverAuthMode="x509/name" streamDriverPermittedPeers="localhost")
"""


@pytest.mark.gate
@pytest.mark.real_time
def test_tls_takes_rsyslog_and_refuses_udp(place):
    unpacked = REPOSITORY / "tools/unpacked"
    place.run("rsyslogd", "-v", program=unpacked).exits(0)
    Certificate("rsyslog", Authority(place).root).write(place, "direct")
    running = start(place, "syslog", MUTUAL)
    lines = [f"line {n}" for n in range(2000)]
    place.write("lines", "\n".join(lines) + "\n")
    place.write("rsyslog.conf", RSYSLOG.format(place.folder, running.port))
    place.start("rsyslogd", "-n", "-f", place / "rsyslog.conf", "-i", "NONE", program=unpacked)
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.sendto(b"<14>in the clear", (HOST, running.port))
    running.wait_for_text("came over UDP, which has no TLS")
    wait_until(lambda: lines[-1] in inlet.rows(place), "the last line")
    inlet.finish(place, running, 0)
    check_equal([row for row in inlet.rows(place) if "rsyslogd" not in row and "imfile" not in row],
                lines, "messages")


# --- wrong certificates ---------------------------------------------------------------------------


def break_own_files(place, authority, fault):
    """@return what the message must say"""
    server = authority.server
    if fault == "expired":
        old = authority.issue("old", days=(-9, -1)).write(place, "server")
        return f'"CN=old" in server.pem expired on {old.expires:%F %T} UTC'
    name, data, message = {
        "another key": ("server.key", authority.root.key_pem(),
                        'key in server.key does not match the certificate "CN=server" in server.pem'),
        "encrypted": ("server.key", server.key_pem(b"sesame"), "key in server.key is encrypted"),
        "no key": ("server.key", server.pem, "server.key has no private key"),
        "empty": ("server.pem", b"", "server.pem has no certificate"),
        "cut": ("server.pem", server.chain[:-80], "certificate 2 of server.pem is damaged or cut"),
        "no authority": ("ca.pem", server.key_pem(), "ca.pem has no certificate"),
        "missing": ("server.key", None, "cannot read server.key: No such file"),
    }[fault]
    (place / name).unlink() if data is None else place.write(name, data)
    return message


FAULTS = ("expired", "another key", "encrypted", "no key", "empty", "cut", "no authority", "missing")


@pytest.mark.quick("no_key")
@pytest.mark.gate("cut", "missing")
@pytest.mark.parametrize("fault", FAULTS)
def test_tls_names_our_wrong_file_at_the_start(place, fault):
    message = break_own_files(place, Authority(place), fault)
    inlet.write(place, f"listen('tcp://{HOST}:0', {{tls = {{{MUTUAL}}}}})")
    place.run("run", "job.lua").exits(2).says(f"tcp://{HOST}:0: .*{message}").says_not("listening")
    inlet.write(place, "rate_stream()")
    place.run("run", "job.lua", "--http", "0", *HTTP_FILES, "--http-ca", "ca.pem") \
        .exits(2).says(f"--http: .*{message}")


@pytest.mark.parametrize("case", [
    ((-80, 10), "expires on"), ((1, 90), "is not valid before"), ((-1, 5), None)])
def test_tls_warns_of_the_dates_of_our_certificate(place, case):
    days, words = case
    Authority(place).issue("dated", days=days).write(place, "server")
    running = start(place, "tcp")
    troubles = [t["kind"] for t in stats(place)["troubles"]]
    check_equal(troubles, ["certificate"] if words else [], "troubles")
    result = inlet.finish(place, running, 0)
    check_equal(len(re.findall(f'warning: .*"CN=dated" in server.pem {words} {DATE}', result.err)),
                1 if words else 0, "warnings")


def test_tls_says_that_our_certificate_has_expired_and_takes_the_next(place):
    authority = Authority(place)
    context, running = authority.context(), start(place, "tcp")
    old = connect(running, context)

    def takes_a_short_one():
        authority.issue("short", days=(-1, 3 / 86400)).write(place, "server")
        return stats(place)["tls"][0]["subject"] == "CN=short"
    wait_until(takes_a_short_one, "a certificate for 3 s")
    wait_until(lambda: "expired on" in str(stats(place)["troubles"]), "the trouble")
    check(is_refused(running, context), "it is still trusted")
    place.run("reload", "job").exits(0)
    old.sendall(b"tide\n")
    authority.issue("next").write(place, "server")
    check_equal(served_name(running, context), "next", "after the renewal")
    check_equal(stats(place)["troubles"], [], "troubles")
    inlet.finish(place, running, 1).says(
        f'warning: .*"CN=short" in server.pem expired on {DATE}; renew it',
        'client refuses the certificate "CN=short".*certificate expired')


def test_tls_takes_a_client_that_is_one_of_many_in_ca_file(place):
    """Their names would not fit into the handshake."""
    authority = Authority(place)
    device = Certificate("device").write(place, "device")
    place.write("devices.pem", Certificate("x" * 64).pem * 1000 + device.pem)
    running = start(place, "tcp", FILES + ", ca_file = 'devices.pem'")
    with connect(running, authority.context("device")) as client:
        client.sendall(b"tide\n")
    check(is_refused(running, authority.context("client")), "another was let in")
    inlet.finish(place, running, 1)


@pytest.mark.parametrize("kind", ["tcp", "webhook", "dashboard"])
def test_tls_names_what_is_wrong_with_a_client(place, kind):
    authority = Authority(place)
    old = authority.issue("old", days=(-9, -1)).write(place, "old")
    authority.issue("early", days=(1, 9)).write(place, "early")
    Certificate("stranger\n\x1b", Certificate("other", is_authority=True)).write(place, "stranger")
    running = start(place, kind, MUTUAL)
    connect(running).close()  # a probe of the port is no failure
    for own in "old", "early", "stranger", None:
        check(is_refused(running, authority.context(own)), "{} was let in", own)
    check(is_refused(running, ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)), "it trusts everybody")
    place.run("s_client", "-connect", f"{HOST}:{running.port}", "-tls1_1", "-cipher",
              "DEFAULT@SECLEVEL=0", program="openssl").exits(1)
    with connect(running) as plain:
        plain.sendall(POST)
        check(b"needs TLS" in read_all(plain), "plain text gets no advice")
    wait_for_count(place, "failed", 7)
    check(b"handshakes: 0 good, 7 failed" in place.run("stats", "job").out, "stats do not say it")
    inlet.finish(place, running, 0).says(
        f'from {HOST}: the client\'s certificate "CN=old" expired on {old.expires:%F %T} UTC',
        f'"CN=early" is not valid before {DATE}',
        r'"CN=stranger\\0A\\1B" is signed by "CN=other", which is not in ca.pem',
        "has sent no certificate", "too old; it needs 1.2", "sends plain text",
        f'client refuses the certificate "CN=server" in server.pem, valid from {DATE}.*unknown ca')
    check_equal(inlet.rows(place), [], "rows")


def test_tls_failures_do_not_flood_the_log(place):
    authority = Authority(place)
    running = start(place, "tcp", MUTUAL)
    for n in range(40):
        Certificate(f"stranger {n // 2}").write(place, "stranger")
        check(is_refused(running, authority.context("stranger")), "it was let in")
    wait_for_count(place, "failed", 40)
    result = inlet.finish(place, running, 0).says("failed 30 more times; the last: .*stranger 19")
    check_equal(result.err.count("which is not in"), 11, "lines")


@pytest.mark.parametrize("kind", LISTENERS)
def test_tls_to_a_plain_port_is_said(place, kind):
    authority = Authority(place)
    running = start(place, kind, None)
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        authority.context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname=HOST).do_handshake()
    running.signal(signal.SIGSTOP)  # libmicrohttpd might read it just after the job has looked
    with connect(running) as client:
        client.sendall(hello.read())
        running.signal(signal.SIGCONT)
        check(not read_all(client).startswith(b"\x16"), "there was a handshake")
    running.wait_for_text("a client tried to use TLS")
    inlet.finish(place, running, 0).says_not("dead letter")
    check_equal(inlet.rows(place), [], "rows")


# --- slow and rude clients ------------------------------------------------------------------------


def stall(running):
    connection = connect(running)
    connection.sendall(b"\x16\x03\x01\x02\x00\x01")
    return connection


@pytest.mark.parametrize("kind", ["tcp", "webhook"])
def test_tls_clients_that_stall_keep_nobody_out_and_are_closed(place, kind):
    authority = Authority(place)
    running = start(place, kind, options="clients = 3")
    stalled = [stall(running) for _ in range(3)]
    with connect(running, authority.context()) as good:
        good.sendall(LISTENERS[kind][1])
        wait_until(lambda: inlet.rows(place) == ["tide"], "the row")
    check_equal([read_all(one) for one in stalled], [b""] * 3, "what they got")
    inlet.finish(place, running, 1).says("when its slot was needed", "TLS handshake in 10 s")


def test_tls_does_not_close_a_sender_that_has_done_its_part_of_the_handshake(place):
    """It believes that it is connected, and would not send its lines again."""
    context = Authority(place).context()
    running = start(place, "tcp", options="clients = 1")

    def keeps_its_slot():
        sender = ByHand(running, context)
        with contextlib.suppress(OSError), connect(running, context) as second:
            second.unwrap()  # the sender was slower than its 2 s
            return False
        sender.socket.sendall(sender.encrypt(b"tide\n"))
        return True
    check(any(keeps_its_slot() for _ in range(20)), "each sender has lost its slot")
    inlet.finish(place, running, 1)


def test_tls_keeps_the_limit_on_clients_and_the_token(place):
    authority = Authority(place)
    running = start(place, "tcp", options="clients = 1, token = 'k'")
    with connect(running, authority.context()) as first:
        first.sendall(b"k\ntide\n")
        wait_until(lambda: inlet.rows(place), "the row")
        check(is_refused(running, authority.context()), "a second client was let in")
        first.unwrap()
    with connect(running, authority.context()) as wrong:
        wrong.sendall(b"other\nebb\n")
        check_equal(read_all(wrong), b"tidemill: the first line is not the token\n", "the answer")
    check_equal(stats(place)["sources"][0]["refused"], 2, "refused")
    inlet.finish(place, running, 1).says("more than 1 clients")
    check_equal(inlet.rows(place), ["tide"], "rows")


def test_tls_clients_of_a_webhook_wait_for_a_slot(place):
    context, statuses = Authority(place).context(), []
    running = start(place, "webhook", options="clients = 2")

    def post():
        with connect(running, context) as client:
            client.sendall(POST)
            statuses.append(read_all(client)[9:12])
    held = [connect(running, context) for _ in range(2)]
    wait_for_count(place, "handshakes", 2)  # until then a third client may take the slot of one
    waiting = threading.Thread(target=post)
    waiting.start()
    wait_for_count(place, "handshakes", 2)
    held[0].close()
    waiting.join()
    check_equal(statuses, [b"200"], "statuses")
    inlet.finish(place, running, 1)


def test_tls_takes_no_part_of_a_line_however_the_connection_ends(place):
    context = Authority(place).context()
    running = start(place, "tcp")
    for end in "close_notify", "close", "cut", "damage":
        client = ByHand(running, context)
        data = client.encrypt(f"{end}\nhalf of {end}".encode(), ends=end == "close_notify")
        if end in ("cut", "damage"):
            last = client.encrypt(b" and the rest\n")
            data += last[:-1] + bytes([last[-1] ^ 1]) * (end == "damage")
        client.socket.sendall(data)
        client.socket.shutdown(socket.SHUT_WR)
        read_all(client.socket)
    wait_until(lambda: len(jobs.letters_of(place)) >= 4, "a dead letter of each connection")
    inlet.finish(place, running, 4).says("cut within a TLS record", "bad record mac")
    check_equal(inlet.rows(place), ["close_notify", "close", "cut", "damage"], "rows")
    letters = b"".join(path.read_bytes() for path in place.folder.glob(".tidemill/job/dead*/[!.]*"))
    check_equal(letters.count(b'"half of '), 4, "dead letters")


@pytest.mark.parametrize("end", ["close_notify", "shutdown"])
def test_tls_answers_a_webhook_whose_client_has_closed_its_half(place, end):
    context = Authority(place).context()
    running = start(place, "webhook")
    for _ in range(20):
        client = ByHand(running, context)
        client.socket.sendall(client.encrypt(POST, ends=end == "close_notify"))
        if end == "shutdown":
            client.socket.shutdown(socket.SHUT_WR)
        client.came.write(read_all(client.socket))
        check_equal(client.tls.read(12), b"HTTP/1.1 200", "the answer")
    inlet.finish(place, running, 20)


@pytest.mark.parametrize("limit", [{"TIDEMILL_TEST_UNREAD_BYTES": "20000"},
                                   {"TIDEMILL_FAILPOINT": "received_write:enospc@1"}])
def test_tls_loses_nothing_of_senders_that_wait_and_never_read(place, limit):
    """The first has its lines and its close_notify in one read."""
    context = Authority(place).context()
    running = start(place, "tcp", program=DEBUG, env=limit)
    lines = [f"{n} {'x' * (n % 90)}" for n in range(40000)]
    first = ByHand(running, context)
    first.socket.sendall(first.encrypt(b"first\n", ends=True))
    read_all(first.socket)
    with connect(running, context) as client:
        client.sendall("\n".join(lines).encode() + b"\n")
    inlet.finish(place, running, len(lines) + 1)
    check_equal(inlet.rows(place), ["first"] + lines, "rows")


def test_tls_requests_that_were_acknowledged_survive_kills(place):
    context, acknowledged = Authority(place).context(), []

    def post(port, first):
        client = http.client.HTTPSConnection(HOST, port, context=context)
        with contextlib.suppress(OSError, http.client.HTTPException):
            for n in range(first, first + 1000000):
                client.request("POST", "/", f"{n}\n")
                if client.getresponse().read() == b"ok\n":
                    acknowledged.append(str(n))
    for turn in range(3):
        running, wanted = start(place, "webhook"), len(acknowledged) + 30
        senders = [threading.Thread(target=post, args=(running.port, (2 * turn + i) * 1000000))
                   for i in range(2)]
        for sender in senders:
            sender.start()
        wait_until(lambda: len(acknowledged) >= wanted, "answers")
        running.kill() if turn < 2 else running.signal(signal.SIGTERM).wait().exits(0)
        for sender in senders:
            sender.join()
    place.run("run", "--once", "job.lua").exits(0)
    rows = inlet.rows(place)
    check_equal(len(set(rows)), len(rows), "different rows")
    check_equal(set(acknowledged) - set(rows), set(), "lost rows")
    check(len(rows) <= len(acknowledged) + 4, "a stop has left requests without an answer")


# --- renewal, secrets, reloads --------------------------------------------------------------------


@pytest.mark.parametrize("kind", ["tcp", "dashboard"])
def test_tls_takes_renewed_files_and_keeps_the_old_while_they_are_broken(place, kind):
    authority = Authority(place)
    context = authority.context()

    def link(target, name):
        (place / "new").symlink_to(target)
        (place / "new").replace(place / name)
    for name in "first", "second":  # as in a volume of Kubernetes
        authority.issue(name).write(place, f"{name}/server")
    link("first", "..data")
    for name in "server.pem", "server.key":
        link("..data/" + name, name)
    running = start(place, kind)
    old = connect(running, context)
    link("second", "..data")
    check_equal(served_name(running, context), "second", "after a link has changed")
    authority.issue("third").write(place, "third")
    (place / "third.pem").replace(place / "server.pem")
    check_equal([served_name(running, context) for _ in range(3)], ["second"] * 3, "with half")
    now = stats(place)
    check_equal((now["tls"][0]["renewal_failed"], now["troubles"][0]["kind"]), (1, "certificate"),
                "stats")
    (place / "third.key").replace(place / "server.key")
    check_equal(served_name(running, context), "third", "after both were renamed")
    authority.issue("early", days=(1, 9)).write(place, "server")
    check_equal(served_name(running, context), "third", "before it is valid")
    authority.issue("fourth").write(place, "server")
    check_equal(served_name(running, context), "fourth", "after a write in place")
    check_equal(stats(place)["troubles"], [], "troubles")
    old.sendall(LISTENERS[kind][1])
    check(kind == "tcp" or b"200 OK" in read_all(old), "the old connection has ended")
    result = inlet.finish(place, running, len(LISTENERS[kind][2])).says('now with .*"CN=fourth"')
    check_equal(result.err.count('does not match the certificate "CN=third"'), 1, "warnings")


@pytest.mark.gate
@pytest.mark.real_time
def test_tls_keys_may_be_credentials_and_reach_no_file(place):
    authority = Authority(place)
    key = authority.server.key_pem()
    place.write("credentials/tls_key", key)
    inlet.write(place, f"listen('tcp://{HOST}:0', {{tls = {{certificate_file = 'server.pem', "
                       "key_file = mill.secret('tls_key')}})")
    running = place.start("run", "job.lua", "--http", "0", *HTTP_FILES[:3], "secret:tls_key",
                          env={"CREDENTIALS_DIRECTORY": str(place / "credentials")})
    running.wait_for_text(r"(?s)(?=.*listening on \S+\n)(?=.*dashboard is at https)")
    running.port = int(re.search(r"listening on \S+:(\d+)", running.err())[1])
    with connect(running, authority.context()) as client:
        client.sendall(b"tide\n")
    place.write("credentials/tls_key", key[:100])
    check_equal(len(stats(place)["troubles"]), 2, "troubles")
    inlet.finish(place, running, 1).says(r"\$\{secret:tls_key\} has no private key")
    for path in [*place.folder.glob(".tidemill/**/*"), *place.folder.glob(".run/*")]:
        check(not path.is_file() or key.splitlines()[1] not in path.read_bytes(), "in {}", path)


@pytest.mark.parametrize("kind", ["tcp", "webhook"])
def test_tls_comes_and_goes_with_reloads_and_the_log_stays(place, kind):
    authority = Authority(place)
    source, request, _ = LISTENERS[kind]

    def reload(options, scheme="http:"):
        inlet.write(place, source.replace("http:", scheme) % options)
        result = place.run("reload", "job")
        running.port = int(re.findall(r"listening on \S+:(\d+)", running.err())[-1])
        return result

    def send(client, count):
        with client:
            client.sendall(request)
            wait_until(lambda: len(inlet.rows(place)) == count, f"{count} rows")
    running = start(place, kind, None)
    send(connect(running), 1)
    reload(f"tls = {{{FILES}}}", "https:").exits(0)
    send(connect(running, authority.context()), 2)
    reload(f"tls = {{{MUTUAL}}}").exits(0)
    check(is_refused(running, authority.context()), "no certificate is needed")
    connected = connect(running, authority.context("client"))
    (place / "server.key").unlink()
    reload(f"tls = {{{FILES}}}").exits(1, 2, 3).says("cannot read server.key")
    send(connected, 3)
    reload("").exits(0)
    send(connect(running), 4)
    check_equal(stats(place)["tls"], [], "listeners with TLS")
    inlet.finish(place, running, 4)
    check_equal(len(list(place.folder.glob(".tidemill/job/received/*"))), 1, "logs")


@pytest.mark.parametrize("kind", ["webhook", "dashboard"])
def test_a_reload_warns_of_tls_files_that_would_fail_the_next_start(place, kind):
    authority = Authority(place)
    running = start(place, kind)

    def reload():
        return place.run("reload", "job").exits(0).out.decode()
    check("warning" not in reload(), "good files get a warning")
    place.write("server.key", "junk")
    for _ in range(2):
        said = reload()
        check(re.search("warning: .*server.key has no private key.*next start will fail", said),
              f"the reload says {said!r}")
    connect(running, authority.context()).close()
    if kind == "webhook":
        authority.issue("other").write(place, "other")
        inlet.write(place, LISTENERS[kind][0] % f"tls = {{{FILES.replace('server', 'other')}}}")
        check("warning" not in reload(), "files that are not used any more get a warning")


def test_tls_socket_text_stream_checks_its_server_and_shows_its_certificate(place):
    authority = Authority(place)
    authority.issue("elsewhere", hosts=[x509.DNSName("a.example")]).write(place, "elsewhere")
    with socket.create_server((HOST, 0)) as server:
        inlet.write(place, f"socket_text_stream('{HOST}', {server.getsockname()[1]}, {{tls = {{"
                           "ca_file = 'ca.pem', certificate_file = 'client.pem', "
                           "key_file = 'client.key'}})")
        running = place.start("run", "job.lua")
        for own in "elsewhere", "server":
            context = authority.context(own, ssl.PROTOCOL_TLS_SERVER)
            context.verify_mode = ssl.CERT_REQUIRED
            with contextlib.suppress(OSError), \
                    context.wrap_socket(server.accept()[0], server_side=True) as client:
                client.sendall(own.encode() + b"\n")
        inlet.finish(place, running, 1).says(f'"CN=elsewhere" is not for {HOST}, but for DNS:a.ex')
    check_equal(inlet.rows(place), ["server"], "rows")
