"""Sources with a position: each record must count once."""
import bz2
import contextlib
import gzip
import json
import lzma
import re
import signal
import socket
import struct
import subprocess
import urllib.request

import events
import web_server
from harness import check, wait_until
from released import LAST, Job, tests_of


def lines(values, form="{}\n"):
    return "".join(form.format(value) for value in values).encode()


class Logs(Job):
    """tests/e2e uses its first step, too."""
    name = "logs"

    def step(self, number):
        log = self.place / "in/app.log"
        if number == 0:
            self.place.write("in/app.log", lines([1, 2, 3]))
            self.place.write("in/old.log.gz", gzip.compress(lines([4, 5, 6])))
        elif number == 1:
            self.place.append("in/app.log", lines([7]))
            log.rename(self.place / "in/app.log.1")
            self.place.write("in/app.log", lines([8]))
        else:
            rotated = self.place / "in/app.log.1"
            subprocess.run(["gzip", rotated.rename(self.place / "in/app.log.2")], check=True)
            self.place.append("in/app.log", lines([9]))
            log.rename(rotated)
            self.place.write("in/app.log", lines([10]))
        self.once()

    def wanted(self):
        return list(range(1, 11))


class Interrupted(Job):
    """The first step writes all input. Steps are killed in the middle of it."""

    def step(self, number):
        if number == 0:
            self.write_input()
        if number == LAST:
            self.once()
        else:
            self.kill_at("commit_after_write:kill@2")

    def write_input(self):
        pass


class Files(Interrupted):
    name = "files"

    def write_input(self):
        self.place.write("csv/a.csv", b"name,id\n" + lines(range(45), "x,{}\n"))
        self.place.write("text/a.txt", lines(range(45, 90)))


class Packed(Interrupted):
    name = "packed"

    def write_input(self):
        def part(n):
            return lines(range(n * 15, n * 15 + 15), '{{"id": {}}}\n')
        self.place.write("in/a.json.xz", lzma.compress(part(0)))
        self.place.write("in/b.json", json.dumps([{"id": n} for n in range(15, 30)], indent=1))
        self.place.write("in/c.json", part(2).decode().encode("utf-16"))
        self.place.write("in/d.json.bz2", bz2.compress(part(3)))
        self.place.write("in/e.json.gz", gzip.compress(part(4)))
        self.place.write("in/f.json", part(5))

    def kill_at(self, failpoint, *more, **environment):
        """Twice, so that the first step gets beyond the first files."""
        for _ in range(2 if self.can_kill else 1):
            super().kill_at(failpoint, *more, **environment)


class Made(Interrupted):
    name = "made"

    def wanted(self):
        return list(range(-8, 70))


class Received(Job):
    """A step gives each receiver two lines. The first is processed; the second is in the log when
    the job is killed."""
    name, options = "received", ()
    receivers = ("stdin", "tcp", "socket")

    def step(self, number):
        with contextlib.ExitStack() as self.stack:
            running = self.send(f"{number} first", "50ms")
            self.wait(running, lambda: str(self.rows()), f"{number} first")
            running.signal(signal.SIGTERM).wait().exits(0)
        with contextlib.ExitStack() as self.stack:
            running = self.send(f"{number} second", "1h")
            self.wait(running, self.logged, f"{number} second")
            if number == LAST:
                running.signal(signal.SIGTERM).wait().exits(0)
            else:
                running.kill()
                check(f"{number} second" not in str(self.rows()), "no line waits in a log")

    def logged(self):
        logs = self.place.folder.glob(".tidemill/job/received/*/*.log")
        return str([path.read_bytes() for path in logs])

    def wait(self, running, text, what):
        def has_all():
            check(running.is_running(), "the job has ended:\n{}", running.err())
            with contextlib.suppress(FileNotFoundError):  # a log was removed meanwhile
                return all(f"{name} {what}" in text() for name in self.receivers)
        wait_until(has_all, f"all receivers have {what}")

    def connect(self, running, scheme):
        return self.stack.enter_context(
            socket.create_connection(("127.0.0.1", self.port_of(running, scheme))))

    @staticmethod
    def port_of(running, scheme):
        pattern = rf"listening on {scheme}://127.0.0.1:(\d+)\D"
        running.wait_for_text(pattern)
        return int(re.search(pattern, running.err())[1])

    def send(self, what, batch):
        server = self.stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        running = self.start("--option", f"batch={batch}", "--set",
                             f"port={server.getsockname()[1]}", stdin=subprocess.PIPE, bufsize=0)
        self.stack.enter_context(running.process.stdin).write(f"stdin {what}\n".encode())
        self.connect(running, "tcp").sendall(f"tcp {what}\n".encode())
        self.stack.enter_context(server.accept()[0]).sendall(f"socket {what}\n".encode())
        return running

    def wanted(self):
        return [f"{name} {number} {which}" for name in self.receivers
                for number in range(events.PORTIONS) for which in ("first", "second")]


def flume_frame(body):
    """A call of append(), after a handshake (engine/connectors/flume/flume.h)."""
    call = b"c" * 16 + b"\0" + b"s" * 16 + b"\0\0\14append\0" + bytes([2 * len(body)]) + body
    return struct.pack(">III", 1, 1, len(call)) + call


class Protocols(Received):
    name = "protocols"
    receivers = ("program", "flume", "webhook", "syslog", "stream")

    def send(self, what, batch):
        def answer(request):
            request.answer(200, json.dumps({"message": f"stream {what}"}) + "\n")
            request.rfile.read()
        server = self.stack.enter_context(web_server.serve(answer))
        self.place.write("printed", f"program {what}\n")
        running = self.start("--option", f"batch={batch}", "--set", f"url={server.url}")
        self.stack.callback(running.kill)  # the server waits for its client
        self.connect(running, "flume").sendall(flume_frame(f"flume {what}".encode()))
        self.connect(running, "syslog").sendall(f"<14>1 - - - - - - syslog {what}\n".encode())
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(f"http://127.0.0.1:{self.port_of(running, 'http')}/hooks",
                    json.dumps({"message": f"webhook {what}"}).encode()).close()
        return running


class Notes(Received):
    """The server is the job's proxy, so that the URL of the stream is the same in each step."""
    name = "notes"
    receivers = ("webhook", "stream")

    def send(self, what, batch):
        steps = [f"{n} {which}" for n in range(events.PORTIONS) for which in ("first", "second")]

        def answer(request):
            ids = range(int(request.headers.get("Last-Event-ID", -1)) + 1, steps.index(what) + 1)
            request.answer(200, "".join(f'id: {n}\ndata: {{"message":"stream {steps[n]}"}}\n\n'
                                        for n in ids), Content_Type="text/event-stream")
            request.rfile.read()
        server = self.stack.enter_context(web_server.serve(answer))
        proxy = {"http_proxy": f"http://127.0.0.1:{server.server_port}", "no_proxy": "localhost",
                 "NO_PROXY": "localhost"}
        running = self.start("--option", f"batch={batch}", env=proxy)
        self.stack.callback(running.kill)  # the server waits for its client
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(urllib.request.Request(
            f"http://127.0.0.1:{self.port_of(running, 'http')}/hooks?from=here", b"{}",
            {"X-Message": f"webhook {what}"})).close()
        return running


test_a_released_data_directory_goes_on = tests_of(Logs, Files, Packed, Made, Received, Protocols, Notes)
