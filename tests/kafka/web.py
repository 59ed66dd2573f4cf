"""Small web servers on loopback that stand in for a schema registry and an OIDC server."""
import base64
import contextlib
import http.server
import json
import threading
import time
import urllib.parse


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = self.server.admit(self.path, self.headers["Authorization"], body)
        text = json.dumps(answer).encode()
        with contextlib.suppress(OSError):  # the job may have ended
            self.send_response(status)
            self.send_header("Content-Length", len(text))
            self.end_headers()
            self.wfile.write(text)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    """For a `with`. @param login: "user:password" that it asks for  @param tls: an SSLContext"""

    def __init__(self, login=None, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.socket = tls.wrap_socket(self.socket, server_side=True) if tls else self.socket
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        self.authorization = login and "Basic " + base64.b64encode(login.encode()).decode()
        self.is_down, self.paths, self.lock = False, [], threading.Lock()
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def admit(self, path, authorization, body):
        with self.lock:
            self.paths.append(path)
            if self.is_down:
                return 503, {"message": "down"}
            if authorization != self.authorization:
                return 401, {"message": "Unauthorized"}
            words = urllib.parse.urlsplit(path).path.split("/")[1:]
            return self.answer([*map(urllib.parse.unquote, words)], body)


class Registry(Server):
    def __init__(self, **options):
        self.entries, self.subjects, self.frozen = [], {}, set()
        super().__init__(**options)

    def add(self, schema, subject="other", **more):
        """@return the header of the messages that have this schema"""
        number = self.register(subject, {"schema": json.dumps(schema), **more})
        return number.to_bytes(5, "big")

    def register(self, subject, entry):
        for known in self.entries, self.subjects.setdefault(subject, []):
            if entry not in known:
                known.append(entry)
        return self.entries.index(entry) + 1

    def entry_of(self, message):
        return self.entries[int.from_bytes(message[:5], "big") - 1]

    def answer(self, words, body):
        match words:
            case "schemas", "ids", number if 0 < int(number) <= len(self.entries):
                return 200, self.entries[int(number) - 1]
            case "subjects", subject, "versions", version:
                return 200, self.subjects[subject][int(version) - 1]
            case "subjects", subject, "versions" if subject in self.frozen:
                return 409, {"error_code": 409, "message": "Schema is incompatible"}
            case "subjects", subject, "versions":
                return 200, {"id": self.register(subject, json.loads(body))}
            case "subjects", subject if json.loads(body) in self.subjects.get(subject, []):
                return 200, {"id": self.register(subject, json.loads(body))}
            case ("schemas", "ids", _) | ("subjects", _):
                return 404, {"error_code": 40403, "message": "Schema not found"}
        return 404, {"error_code": 404, "message": "HTTP 404 Not Found"}


def token(scope):
    """A JWT without a signature, which is what Kafka's default validator takes."""
    parts = {"alg": "none"}, {"sub": "ann", "scope": scope, "exp": time.time() + 3600}
    return "".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "."
                   for part in parts)


class TokenEndpoint(Server):
    lifetime_s = 3600

    def answer(self, _, body):
        form = dict(urllib.parse.parse_qsl(body.decode()))
        if form.get("grant_type") != "client_credentials":
            return 400, {"error": "unsupported_grant_type"}
        return 200, {"access_token": token(form["scope"]), "expires_in": self.lifetime_s}
