"""A terminal for programs that people type into, driven as a person would: type, then wait for what
is to appear. Escape sequences are left out of what it shows."""
import fcntl
import os
import pty
import re
import select
import struct
import termios
import time

from harness import RELEASE, WAIT_S, check, wait_until

ESCAPES = re.compile(r"\x1b\[[0-9;?]*[a-zA-Z@]")


class Terminal:
    def __init__(self, place, *arguments, columns=80, env=None, program=RELEASE):
        """Start tidemill in a terminal of its own."""
        self.keyboard, screen = pty.openpty()
        fcntl.ioctl(screen, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
        env = {"TERM": "xterm", "LANG": "C.UTF-8", "XDG_STATE_HOME": str(place / "state"),
               "HOME": str(place.folder), **(env or {})}
        self.running = place.start("--ctty", program, *arguments, program="/usr/bin/setsid",
                                   env=env, stdin=screen, stdout=screen, stderr=screen)
        os.close(screen)
        self.raw = b""
        self.seen = 0  # what was waited for

    def read(self, seconds=0.05):
        if select.select([self.keyboard], [], [], seconds)[0]:
            try:
                self.raw += os.read(self.keyboard, 65536)
            except OSError:  # the program has ended
                time.sleep(seconds)

    def text(self):
        return ESCAPES.sub("", self.raw.decode("utf-8", "replace")).replace("\r", "")

    def shows(self, *texts):
        """Wait until each text appears, after the one before."""
        for wanted in texts:
            end = time.monotonic() + WAIT_S
            while wanted not in self.text()[self.seen:]:
                check(time.monotonic() < end, "it does not show {!r} after {!r}, but {!r}", wanted,
                      self.text()[:self.seen][-200:], self.text()[self.seen:])
                self.read()
            self.seen = self.text().index(wanted, self.seen) + len(wanted)
        return self

    def type(self, keys):
        while keys:  # a terminal takes no more than 4 KiB at once
            os.write(self.keyboard, keys[:1024].encode())
            keys = keys[1024:]
            self.read(0)
        return self

    def ends(self):
        """@return its exit code"""
        def has_ended():
            self.read(0)
            return not self.running.is_running()
        wait_until(has_ended, "the program in the terminal ends")
        os.close(self.keyboard)
        return self.running.wait(may_die=True).code
