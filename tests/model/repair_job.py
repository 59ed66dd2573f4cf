"""A job's folder for test_repair.py and test_rebuild.py: its processes, and what its outputs hold."""
import collections
import contextlib
import json
import os
import signal
import socket
import sqlite3
import subprocess
import time

import model
import repair_scripts
import running
from running import Wrong

KILLED = -signal.SIGKILL


def comparable(state):
    """Records that wait have their times. Among equal ones, the order is that of arrival."""
    if not isinstance(state, dict):
        return state
    waiting = ("held", "left", "right")
    return {name: sorted(value, key=model.text) if name in waiting and isinstance(value, list)
            else comparable(value) for name, value in state.items()}


class Process:
    def __init__(self, job, words, failpoint=""):
        self.words, self.failpoint = words, failpoint
        self.note = f"{failpoint} tidemill {' '.join(words)}".strip()
        job.notes.append(self)
        self.out, self.err = (job.folder / f"{len(job.notes)}.{name}" for name in ("out", "err"))
        with open(self.out, "wb") as out, open(self.err, "wb") as err:
            self.process = subprocess.Popen(
                [running.DEBUG if failpoint else running.RELEASE, *words], cwd=job.folder,
                env={**os.environ, "TIDEMILL_FAILPOINT": failpoint}, stdin=subprocess.DEVNULL, stdout=out,
                stderr=err)

    def __str__(self):
        return f"$ {self.note}  # exit code {self.process.poll()}\n{self.said()[-700:]}".rstrip()

    def said(self):
        return self.err.read_text("utf-8", "replace")

    def lines(self):
        return [json.loads(line) for line in self.out.read_text("utf-8").splitlines()]

    def has_ended(self, within_s=0):
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(within_s)
        return self.process.returncode is not None

    def code(self):
        if not self.has_ended(running.TIMEOUT_S):
            raise Wrong(f"it does not end: {self.note}")
        return self.process.returncode

    def exits(self, *codes):
        if self.code() not in codes:
            raise Wrong(f"exit code {self.code()}: {self.note}")
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()


class Job:
    """`live` is its process if it runs all the time. `notes` tell all that was done."""

    def __init__(self, folder):
        self.folder, self.data = folder, folder / ".tidemill" / "model"
        self.notes, self.live, self.lock, self.given = [], None, None, 0
        self.again = ["job.lua"]  # how it is started after a kill
        folder.mkdir()

    def close(self):
        self.unlock()
        for process in self.notes:
            if isinstance(process, Process):
                process.kill()

    def save(self, script, name="job.lua"):
        self.notes.append(f"# {name} has the mistakes {script.mistakes}")
        (self.folder / name).write_text(script.text(), "utf-8")

    def give(self, piece):
        """@param piece {folder of a source: events}"""
        self.notes.append(f"# input: { {name: len(events) for name, events in piece.items()} }")
        for name, events in piece.items():
            (self.folder / name).mkdir(exist_ok=True)
            with open(self.folder / name / "1.json", "a", encoding="utf-8") as file:
                file.write("".join(json.dumps(event) + "\n" for event in events))
            self.given += len(events)

    # --- processes

    def start(self, *words, failpoint=""):
        self.live = Process(self, ["run", *words], failpoint)
        self.wait_until(self.listens, "the job listens")

    def listens(self):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as client:
            client.connect(str(self.data / "control.sock"))
            return True
        return False

    def stop(self, how):
        self.notes.append(f"# the job gets {how.name}")
        self.live.process.send_signal(how)
        self.live.exits(*[KILLED] * bool(how == signal.SIGKILL or self.live.failpoint), 0)
        self.live = None

    def revive(self, within_s=0):
        """@return whether the job was killed, and is started again"""
        if not self.live or not self.live.has_ended(within_s):
            return False
        self.live.exits(KILLED)
        self.start(*self.again)
        return True

    def wait_until(self, condition, what):
        end = time.monotonic() + running.TIMEOUT_S
        while self.revive() or not condition():
            if time.monotonic() > end:
                raise Wrong(f"waited in vain until {what}")
            time.sleep(0.03)

    def wait_for_input(self):
        self.wait_until(lambda: len(self.parts("read")) >= self.given, "all input is read")

    def is_dying(self):
        """After a command has failed: whether a failpoint of the job is why."""
        return bool(self.live and self.live.failpoint) and self.revive(10)

    def ask(self, *words, codes=(0,)):
        while True:
            command = Process(self, words)
            if command.code() in codes or not self.is_dying():
                return command.exits(*codes)

    def past(self):
        return self.ask("history", "model", "--json").lines()[0]["past"]["entries"]

    # --- the database is down while another connection writes

    def lock_database(self):
        self.notes.append("# the database is locked")
        self.lock = sqlite3.connect(self.folder / "job.db", timeout=running.TIMEOUT_S, isolation_level=None)
        self.lock.execute("PRAGMA journal_mode = WAL")
        self.lock.execute("BEGIN IMMEDIATE")

    def unlock(self):
        if self.lock:
            self.notes.append("# the database is free")
            self.lock.close()
            self.lock = None

    # --- results

    def parts(self, folder, pattern="part-*"):
        return [json.loads(line) for path in sorted((self.folder / folder).glob(pattern))
                for line in path.read_text("utf-8").splitlines()]

    def rows(self, output):
        kind, name = output.split()
        if kind == "to_files":
            return self.parts(name)
        with contextlib.closing(sqlite3.connect(self.folder / "job.db")) as db:
            db.row_factory = sqlite3.Row
            exists = db.execute("SELECT 1 FROM sqlite_master WHERE name = ?", [name]).fetchone()
            return [dict(row) for row in db.execute(f"SELECT * FROM {name}")] if exists else []

    def listed(self, output):
        return [line["row"] for line in self.parts(self.data / "repairs", "*.jsonl")
                if line["output"] == output]

    def appended(self, output):
        """Less the listed rows. One that is listed but is not there counts -1."""
        rows = repair_scripts.multiset(self.rows(output))
        rows.subtract(repair_scripts.multiset(self.listed(output)))
        return collections.Counter({row: count for row, count in rows.items() if count})

    def state(self):
        """Keys and watermarks."""
        lines = self.ask("state", "model", "--export", "-").lines()
        return {model.text([line.get(name) for name in ("operator", "event_time", "key")]):
                model.text(comparable({**line, "stored": None}))
                for line in lines if "key" in line or "watermark" in line}
