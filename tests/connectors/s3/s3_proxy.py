"""A proxy on loopback between the engine and a bucket's server, which adds faults.

    with Proxy(bucket) as proxy:
        proxy.fail(LOST_ANSWER, "PUT .*mark", times=2)
        place.run(..., env=proxy.env)
        proxy.requests           "METHOD /bucket/key?query" of each, as it was sent

`proxy.rule = f` decides for each request instead: f(line) returns a fault or None. It runs before
the server hears the request, so it may also wait, or kill something.
`proxy.edit = f` makes it another kind of server: f(request, ask) returns (status, headers, body),
and ask() gets these from the real server.
"""
import contextlib
import http.client
import http.server
import re
import threading

from servers import HOST

Answer = tuple[int, list[tuple[str, str]], bytes]


def error(status, code, message="said the proxy"):
    """A fault: this answer, and the server hears nothing. Any (status, body, header...) will do."""
    return status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode()


BUSY = error(503, "SlowDown")
FORBIDDEN = error(403, "AccessDenied")
NO_MD5 = error(400, "InvalidRequest", "Content-MD5 OR x-amz-checksum- HTTP header is required")
ETAG = ("ETag", '"of the proxy"')
LOST_REQUEST = "lost request"  # the connection closes, and the server hears nothing
LOST_ANSWER = "lost answer"  # the server does it, and then the connection closes
CUT_ANSWER = "cut answer"  # it closes after half of the body
SLOW = "slow"  # no answer until the client gives up; the server hears nothing


class Handler(http.server.BaseHTTPRequestHandler):
    """One request for each connection: on a kept one, libcurl would hide a loss by trying again."""
    disable_nagle_algorithm = True

    def serve(self):
        size = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(size)
        if len(body) < size:
            return
        fault = self.server.decide(f"{self.command} {self.path}", size)
        if fault == NO_MD5 and "Content-MD5" in self.headers:
            fault = None
        if fault == SLOW:
            self.rfile.read(1)
        elif isinstance(fault, tuple):
            self.answer(fault[0], [("Content-Length", len(fault[1])), *fault[2:]], fault[1])
        elif fault != LOST_REQUEST:
            self.forward(body, fault)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve

    def ask(self, body: bytes) -> Answer:
        with contextlib.closing(http.client.HTTPConnection(HOST, self.server.target)) as server:
            server.request(self.command, self.path, body or None, dict(self.headers))
            response = server.getresponse()
            data = response.read()
        return response.status, [
            ("Content-Length", str(len(data))) if name == "Transfer-Encoding" else (name, value)
            for name, value in response.getheaders()], data

    def forward(self, body, fault):
        status, headers, data = self.server.edit(self, lambda: self.ask(body))
        if fault != LOST_ANSWER:
            self.answer(status, headers, data[:len(data) // 2] if fault else data)

    def answer(self, status, headers, body):
        self.send_response_only(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def handle(self):
        with contextlib.suppress(OSError, http.client.HTTPException):  # either side was killed
            super().handle()

    def log_message(self, *_):
        pass


class Proxy(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, bucket, tls=None):
        """@param tls: an ssl.SSLContext, to serve HTTPS"""
        super().__init__((HOST, 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.target = bucket.server.port
        self.endpoint = f"{'https' if tls else 'http'}://{HOST}:{self.server_port}"
        self.env = {**bucket.env, "AWS_ENDPOINT_URL": self.endpoint}
        self.lock, self.planned, self.rule = threading.Lock(), [], lambda line: None
        self.requests, self.faults, self.bytes_sent = [], [], 0
        self.edit = lambda request, ask: ask()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def fail(self, fault, pattern="", times=float("inf")):
        """The next requests whose line matches get the fault. `faults` lists those that did."""
        with self.lock:
            self.planned.append([fault, pattern, times])

    def heal(self):
        with self.lock:
            self.planned, self.rule = [], lambda line: None

    def decide(self, line, size):
        with self.lock:
            self.requests.append(line)
            self.bytes_sent += size
            plan = next((p for p in self.planned if p[2] > 0 and re.search(p[1], line)), None)
            if plan:
                plan[2] -= 1
        fault = plan[0] if plan else self.rule(line)
        if fault:
            self.faults.append(line)
        return fault

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
