"""A web server on loopback, whose answers come from a function of the test."""
import contextlib
import http.server
import threading


class Request(http.server.BaseHTTPRequestHandler):
    """One for each connection. If the function does not answer, the connection just ends."""

    def do_POST(self):
        size = int(self.headers.get("Content-Length", 0))
        with contextlib.suppress(ConnectionError):  # tests kill the client
            self.body = self.rfile.read(size)
            if len(self.body) == size:
                self.server.requests.append(self)
                self.number = len(self.server.requests)
                self.server.function(self)

    do_GET = do_POST

    def answer(self, status, body="", **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body if isinstance(body, bytes) else body.encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serve(function=lambda request: request.answer(204)):
    """@return a server with `url`, and the `requests` that it got"""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Request) as server:
        server.function, server.requests = function, []
        server.url = f"http://127.0.0.1:{server.server_port}/x"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
