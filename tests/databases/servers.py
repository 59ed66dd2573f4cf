"""PostgreSQL and Redis on loopback, each with its data in a temporary folder. bench/ uses them too.

    with Postgres() as server: server.port, server.kill(), server.start()
    shared(Postgres)           one for all tests that do not kill it
"""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time

HOST = "127.0.0.1"
START_S = 240
NOBODY = 65534


def reserve_port():
    """A socket that keeps others from getting a port, also while its server is down. Linux lets
    the server bind the port too, since this socket does not listen."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind((HOST, 0))
    return holder


class Server:
    ready = b""  # what its log says then
    quit = signal.SIGKILL

    def __init__(self):
        self.holder = reserve_port()
        self.port = self.holder.getsockname()[1]
        parent = "/tmp" if os.getuid() == 0 else None  # see spawn(); root's TMPDIR may be private
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="tidemill-server-", dir=parent))
        self.process = None

    def command(self):
        raise NotImplementedError

    def spawn(self, command):
        """The program ends with the thread that starts it. PostgreSQL refuses to run as root."""
        wrapper = ["setpriv", "--pdeathsig", self.quit.name[3:]]
        if os.getuid() == 0:
            os.chown(self.folder, NOBODY, NOBODY)
            wrapper += [f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]
        with open(self.folder / "log", "wb") as log:
            return subprocess.Popen(wrapper + command, cwd=self.folder, stdout=log, stderr=log,
                                    stdin=subprocess.DEVNULL, env={**os.environ, "LC_ALL": "C"})

    def log(self):
        return (self.folder / "log").read_bytes()

    def start(self):
        end = time.monotonic() + START_S
        self.process = self.spawn(self.command())
        while self.ready not in self.log():
            has_ended = self.process.poll() is not None
            if time.monotonic() > end or has_ended and b"still in use" not in self.log():
                raise RuntimeError(f"the server does not start: {self.log()!r}")
            if has_ended:  # a killed process still had its shared memory
                self.process = self.spawn(self.command())
            time.sleep(0.02)
        return self

    def kill(self):
        """kill -9 of all its processes. It is stopped first, so that it starts no more."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                parent = (process / "stat").read_bytes().rpartition(b")")[2].split()[1]
                if int(parent) == self.process.pid:
                    os.kill(int(process.name), signal.SIGKILL)
        self.process.kill()
        self.process.wait()

    def close(self):
        if self.process:
            self.process.send_signal(self.quit)
            self.process.wait()
        self.holder.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.close()


class Postgres(Server):
    """The user "mill" may do everything, and needs no password. Others need one."""
    ready = b"ready to accept connections"
    quit = signal.SIGQUIT
    programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"),
                   default=pathlib.Path(shutil.which("initdb") or "initdb")).parent

    def __init__(self, settings=("fsync=off", "shared_buffers=32MB")):
        """kill -9 loses nothing that the kernel has, so tests need no fsync."""
        super().__init__()
        self.settings = [*settings, f"listen_addresses={HOST}", "unix_socket_directories="]
        if self.spawn([self.programs / "initdb", "-N", "-U", "mill", "-E", "UTF8", "data"]).wait():
            raise RuntimeError(f"initdb has failed: {self.log()!r}")
        (self.folder / "data/pg_hba.conf").write_text(
            f"host all mill {HOST}/32 trust\nhost all all {HOST}/32 scram-sha-256\n")

    def command(self):
        return [self.programs / "postgres", "-D", "data", "-p", str(self.port),
                *(f"--{setting}" for setting in self.settings)]


class Redis(Server):
    ready = b"Ready to accept connections"

    def __init__(self):
        """Debian's package redis-server has only this link, and a service."""
        super().__init__()
        (self.folder / "redis-server").symlink_to(shutil.which("redis-check-rdb"))

    def command(self):
        return ["./redis-server", "--bind", HOST, "--port", str(self.port), "--save", "",
                "--appendonly", "yes", "--appendfsync", "always", "--databases", "256"]


SHARED, LOCK = {}, threading.Lock()


def shared(kind):
    with LOCK:
        if kind not in SHARED:
            SHARED[kind] = kind().start()
        return SHARED[kind]


def close_shared():
    while SHARED:
        SHARED.popitem()[1].close()
