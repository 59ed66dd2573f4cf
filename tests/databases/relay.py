"""Stands between a job and its server, and interferes with a commit when a test says so."""
import contextlib
import queue
import select
import socket
import threading

from harness import WAIT_S
from servers import HOST


class Commit:
    """A COMMIT or an EXEC that the server has not got yet."""

    def __init__(self, client, server, request):
        self.client, self.server, self.request = client, server, request
        self.is_over = threading.Event()

    def hang_up(self):
        self.client.shutdown(socket.SHUT_RDWR)

    def deliver(self):
        """@return the answer, which the job does not get"""
        self.server.sendall(self.request)
        return self.server.recv(65536)

    def pass_on(self):
        self.server.sendall(self.request)
        self.is_over.set()

    def end(self):
        self.server.shutdown(socket.SHUT_RDWR)
        self.is_over.set()


class Relay:
    def __init__(self, target):
        self.target, self.listener = target, socket.create_server((HOST, 0))
        target.port = self.listener.getsockname()[1]
        self.traps, self.caught = threading.Semaphore(0), queue.Queue()
        threading.Thread(target=self.accept, daemon=True).start()

    def catch(self, cause):
        """Call a function, and hold the next commit back."""
        self.traps.release()
        cause()
        return self.caught.get(timeout=WAIT_S)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                threading.Thread(target=self.serve, args=[client], daemon=True).start()

    def serve(self, client):
        address = HOST, self.target.server.port
        with contextlib.suppress(OSError), client, socket.create_connection(address) as server:
            while data := (sender := select.select([client, server], [], [])[0][0]).recv(65536):
                if sender is server:
                    client.sendall(data)
                elif self.target.commit in data and self.traps.acquire(blocking=False):
                    commit = Commit(client, server, data)
                    self.caught.put(commit)
                    commit.is_over.wait()
                else:
                    server.sendall(data)
