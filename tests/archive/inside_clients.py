"""Each of the four libraries with TLS reaches a real server, and trusts whom it should."""
import contextlib
import http.server
import shutil
import socketserver
import ssl
import subprocess
import threading

import pytest
import psycopg2

import broker
import roots
import servers
from certificates import Authority, Certificate
from harness import check, check_equal, wait_until

HEAD = 'local mill = require "tidemill"\nlocal job = mill.job("shop", { batch = "100ms" })\n'
ROWS = 'job:queue_stream { { { word = "tide" } } }'
ROOT = "Debian 11"  # whose own OpenSSL is 1.1
DEBIAN = ".etc/ssl/certs/ca-certificates.crt"
FEDORA = ".etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
SUSE = ".etc/ssl/ca-bundle.pem"

# The file with the server's authority, that with another, variables, and whether it is trusted.
TRUST = [
    (DEBIAN, ".bundle", {}, True),
    (FEDORA, None, {}, True),
    (SUSE, None, {}, True),
    (".bundle", None, {}, True),
    (".bundle", DEBIAN, {}, False),
    (None, None, {}, False),
    ("own.pem", DEBIAN, {"SSL_CERT_FILE": "own.pem"}, True),
    (DEBIAN, "own.pem", {"SSL_CERT_FILE": "own.pem"}, False),
    (DEBIAN, None, {"SSL_CERT_FILE": ""}, True),
    ("own/ca.pem", DEBIAN, {"SSL_CERT_DIR": "own"}, True),
]


# Each gives the lines of a job, and a function that counts how often its row has arrived.
# NUMBER in the lines becomes that of the job.

@contextlib.contextmanager
def listening(authority, handler):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as server:
        context = authority.context("server", ssl.PROTOCOL_TLS_SERVER)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.count, server.daemon_threads = 0, True
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


@contextlib.contextmanager
def openssl(_, authority):
    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            self.server.count += 1
            with contextlib.suppress(OSError):
                self.request.recv(1)

    with listening(authority, Handler) as server:
        port = server.server_address[1]
        yield (f'job:socket_text_stream("127.0.0.1", {port}, {{ tls = true }}):print()',
               lambda: server.count)


@contextlib.contextmanager
def curl(_, authority):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.server.count += b"tide" in self.rfile.read(int(self.headers["Content-Length"]))
            with contextlib.suppress(OSError):
                self.send_response_only(204)
                self.end_headers()

    with listening(authority, Handler) as server:
        yield (f'{ROWS}:to_http {{ url = "https://127.0.0.1:{server.server_address[1]}/" }}',
               lambda: server.count)


@contextlib.contextmanager
def words_in(server):
    with server, contextlib.closing(psycopg2.connect(
            host="127.0.0.1", port=server.port, user="mill", dbname="postgres")) as database:
        database.autocommit, cursor = True, database.cursor()
        cursor.execute("CREATE TABLE words (word text)")
        for number in range(len(TRUST)):  # a table belongs to one data directory
            cursor.execute(f"CREATE TABLE words_{number} () INHERITS (words)")

        def count():
            cursor.execute("SELECT count(*) FROM words WHERE word = 'tide'")
            return cursor.fetchone()[0]
        yield count


@contextlib.contextmanager
def libpq(place, _):
    server = servers.Postgres(["fsync=off", "ssl=on"])
    for name, source in ("server.crt", "server.pem"), ("server.key", "server.key"):
        path = shutil.copy(place / source, server.folder / "data" / name)
        shutil.chown(path, servers.NOBODY)
        path.chmod(0o600)
    with words_in(server) as count:
        url = f"postgres://mill@127.0.0.1:{server.port}/postgres?sslrootcert=system"
        yield f'{ROWS}:to_postgres {{ url = "{url}", table = "words_NUMBER" }}', count


@contextlib.contextmanager
def librdkafka(place, authority):
    store = place.write("server.store", authority.server.key_pem() + authority.server.chain)
    with broker.Broker({"ssl.keystore.type": "PEM", "ssl.keystore.location": store},
                       {"SSL": "SSL"}) as kafka:
        topic = kafka.topic()
        yield (f"""{ROWS}:to_kafka {{ brokers = "127.0.0.1:{kafka.ports["SSL"]}", topic = "{topic}",
                   exactly_once = false, options = {{ ["security.protocol"] = "SSL" }} }}""",
               lambda: sum(b"tide" in message.value() for message in kafka.read(topic)))


@pytest.mark.parametrize("client", [openssl, curl, libpq, librdkafka])
def test_a_client_trusts_the_variables_or_the_machine_or_the_bundle(place, client):
    authority, stranger = Authority(place), Certificate("stranger", is_authority=True)
    with client(place, authority) as (lines, count):
        for number, (right, wrong, variables, is_trusted) in enumerate(TRUST):
            folder = place / str(number)
            place.write(f"{number}/job.lua", HEAD + lines.replace("NUMBER", str(number))
                        + "\nreturn job")
            for name, certificate in (right, authority.root), (wrong, stranger):
                if name:
                    place.write(f"{number}/{name}", certificate.pem)
            if "SSL_CERT_DIR" in variables:
                subprocess.run(["openssl", "rehash", folder / "own"], check=True)
            place.folder.chmod(0o755)
            before = count()
            running = place.start("run", "job.lua", cwd=folder, env={
                **roots.environment(ROOT), **variables, "TMPDIR": str(folder)})
            wait_until(lambda: "certificate" in running.err() or not running.is_running()
                       or count() > before, "it connects, or is refused")
            running.kill()
            check_equal((count() > before, "certificate" not in running.err()), (is_trusted,) * 2,
                        f"{TRUST[number]}\n{running.err()}")


def test_a_local_postgresql_is_looked_for_in_its_own_folder(place):
    """conda-forge's libpq would take /tmp."""
    env, folder = roots.environment(ROOT), roots.FOLDER / ROOT / "run/postgresql"
    folder.mkdir()
    shutil.chown(folder, servers.NOBODY)
    server = servers.Postgres()
    server.settings.append(f"unix_socket_directories={folder}")
    with open(server.folder / "data/pg_hba.conf", "a") as file:
        file.write("local all mill trust\n")
    place.write("job.lua", HEAD + f"""{ROWS}:to_postgres {{
        url = "postgres:///postgres?user=mill&port={server.port}", table = "words" }}
        return job""")
    with words_in(server) as count:
        running = place.start("run", "--once", "job.lua", env={**env, "PGHOST": "/run/none"})
        running.wait_for_text("/run/none")
        running.kill()
        check(count() == 0, "PGHOST is ignored")
        place.run("run", "--once", "job.lua", env=env).exits(0)
        check_equal(count(), 1, "rows")


def test_redis_is_reached(place):
    with servers.Redis() as redis:
        place.write("job.lua", HEAD + f"""{ROWS}:map_to_pair(function(e) return e.word, 7 end)
            :to_redis {{ url = "redis://127.0.0.1:{redis.port}", key = "words" }}
            return job""")
        place.run("run", "--once", "job.lua", env=roots.environment(ROOT)).exits(0)
        asking = ["redis-cli", "-p", str(redis.port), "HGET", "words", "tide"]
        check_equal(subprocess.check_output(asking), b"7\n", "the value")
