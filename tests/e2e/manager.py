"""What a job hears of systemd, and says to it: a socket for the messages of sd_notify(3)."""
import os
import socket
import threading
import time
import weakref

from harness import check, wait_until


class Manager:
    """Keeps the lines of all messages, in order."""

    def __init__(self, place, watchdog_s=None, is_abstract=False):
        self.place = place
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        path = str(place.new_path("notify"))
        self.socket.bind("\0" + path if is_abstract else path)
        self.socket.setblocking(False)
        self.env = {"NOTIFY_SOCKET": "@" + path if is_abstract else path}
        if watchdog_s:
            self.env["WATCHDOG_USEC"] = str(int(watchdog_s * 1e6))
        self.lines, self.lock = [], threading.Lock()
        threading.Thread(target=keep_reading, args=(weakref.ref(self),), daemon=True).start()

    def start(self, *arguments, env=None, **options):
        """As a service: without a terminal."""
        return self.place.start(*arguments, env={**self.env, **(env or {})},
                                start_new_session=True, **options)

    def read(self):
        """@return all lines so far"""
        with self.lock:
            while True:
                try:
                    self.lines += self.socket.recv(8192).decode("utf-8").splitlines()
                except BlockingIOError:
                    return list(self.lines)

    def states(self):
        return [line[:-2] for line in self.read()
                if line in ("READY=1", "RELOADING=1", "STOPPING=1")]

    def status(self):
        return ["", *(line[7:] for line in self.read() if line.startswith("STATUS="))][-1]

    def wait_for_states(self, *states):
        wait_until(lambda: len(self.states()) >= len(states), f"the job says {states}")
        check(self.states() == list(states), "wanted {}, came {}", states, self.states())

    def wait_for_status(self, text):
        wait_until(lambda: text in self.status(), f"the status says {text!r}")

    def wait_for_pets(self, count):
        """So many more. A job pets four times in the watchdog's time, so twelve show that it does
        not take its state for a hang."""
        before = self.read().count("WATCHDOG=1")
        wait_until(lambda: self.read().count("WATCHDOG=1") >= before + count, "the job pets")


def keep_reading(reference):
    """As long as the test has the manager: a job must not wait for room in the socket."""
    while (manager := reference()) is not None:
        manager.read()
        del manager
        time.sleep(0.1)


def journal_of(file):
    """The variable by which systemd says that an open file is the journal."""
    status = os.fstat(file.fileno())
    return {"JOURNAL_STREAM": f"{status.st_dev}:{status.st_ino}"}
