#!/usr/bin/python3
"""What the commands of a release and its job say to each other over the control socket.

    TIDEMILL=PROGRAM tests/released/conversations.py    writes conversations/VERSION.txt of a release

In that file, `$` begins a command, `>` is a frame of the command, and `<` one of the job, in base64.
"""
import base64
import collections
import contextlib
import pathlib
import re
import socket
import struct
import sys
import tempfile
import threading

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "e2e"))
sys.dont_write_bytecode = True

import control  # noqa: E402
from harness import RELEASE, Place, check, wait_until  # noqa: E402

FOLDER = HERE / "conversations"

SCRIPT = """local mill = require "tidemill"
local job = mill.job("job", {batch = "50ms", max_error_ratio = 1})
local factor = tonumber(mill.arg("factor", "1"))
local pairs_ = job:text_file_stream("in"):map_to_pair(function(line)
   local key, value = line:match("^(%a+) (%d+)$")
   return key, value * factor
end):named("parse")
pairs_:map_with_state(function(key, value, state)
   local sum = (state:get() or {sum = 0}).sum + value
   state:update({sum = sum, half = sum / 2, large = 2^40, keys = {key}})
   return {key = key, sum = sum}
end):named("totals"):to_files("out")
pairs_:alert{when = function(value) return value > 100 end}:named("high"):to_files("alerts")
return job
"""

# is_live: the command and the job work together on files, or need each other's numbers. So frames
# of another run cannot stand in for theirs.
Command = collections.namedtuple("Command", "line says is_live code", defaults=(False, 0))

# Recordings depend on SCRIPT and on these. A new command goes at the end, before `stop`.
COMMANDS = [
    Command("health job", "healthy"),
    Command("jobs", "job +runs"),
    Command("stats job", "totals"),
    Command("errors job", "attempt to perform arithmetic"),
    Command("why job", "dead letters: 1 waits"),
    Command("state job", "1 firing"),
    Command("state job high", "bob"),
    Command("state job totals ann", "1099511627776"),
    Command("state job totals --limit 1 --json", '"half":'),
    Command("state job nothing", "name an operator", code=2),
    Command("peek job --limit 2", "totals.* gives 3 rows"),
    Command("trace job --source 1 cy_7", "parse.* gives nothing"),
    Command("pause job", "takes no more input"),
    Command("resume job", "has resumed"),
    Command("profile job --seconds 0.2", "of CPU time", True),
    Command("history job", "job.lua", True),
    Command("attach job -q -e 1+1", "2", True),
    Command("replay job --key ann", '"sum":3', True),
    Command("diff job --set factor=2", "3 new, 3 gone", True, 1),
    Command("reload job --check --set factor=2", "totals(: keeps its state| .* its function changed)"),
    Command("reload job --set factor=2", "from batch"),
    Command("reload job job.lua --check", "totals: keeps its state", True),
    Command("history job --diff", "another text", True),
    Command("undo job", "from batch", True),
    Command("reload job --set factor=3 --since all --yes", "2 new, 2 gone", True),
    Command("retry job --check", "1 would fail again", True),
    Command("retry job", "failed again", True),
    Command("state job totals --export totals.json", "2 keys", True),
    Command("state job totals bob --delete", "1 key deleted", True),
    Command("backup job copy", "is a backup", True),
    Command("check job", "sound", True),
    Command("stop job", "has ended", True),
]


def read_frame(peer):
    """-> b"" at the end"""
    try:
        head = peer.recv(4, socket.MSG_WAITALL)
        return head and head + peer.recv(struct.unpack(">I", head)[0], socket.MSG_WAITALL)
    except ConnectionError:
        return b""


def map_of(frame):
    return control.unpack(frame, 5)[0]


class Relay:
    """Takes the place of a job's socket. For each request it calls `handle(request, ask)`, which
    returns frames for the command; `ask(request)` returns the job's."""

    def __init__(self, data, handle):
        self.handle, self.failures = handle, []
        self.job = data.parent.parent / "job's socket"
        self.job.mkdir()
        control.socket_of(data).rename(control.socket_of(self.job))
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(None)
        self.socket.bind(str(control.socket_of(data)))
        self.socket.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        try:
            while True:
                command, _ = self.socket.accept()
                threading.Thread(target=self.serve, args=[command], daemon=True).start()
        except OSError:  # it was closed
            pass

    def serve(self, command):
        try:
            with command, control.Client(self.job) as client:
                command.settimeout(None)  # MSG_WAITALL needs that
                client.socket.settimeout(None)
                while request := read_frame(command):
                    command.sendall(b"".join(self.handle(request, lambda r: ask(client, r))))
                    if map_of(request)["verb"] == "stop":
                        return
        except Exception as failure:
            self.failures.append(failure)

    def close(self):
        self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()


def ask(client, request):
    """-> the job's frames, up to its answer or its end"""
    client.socket.sendall(request)
    frames = []
    while frame := read_frame(client.socket):
        frames.append(frame)
        if "progress" not in map_of(frame):
            break
    return frames


def converse(place, handle, job=RELEASE, commands=RELEASE):
    """Start the job and run the commands, with `handle(command, request, ask)` in between."""
    place.write("job.lua", SCRIPT)
    place.write("in/lines", "ann 1\nbob 200\nann 2\nno number\n")
    data = place / ".tidemill" / "job"
    running = place.start("run", "job.lua", program=job)
    control.wait_for_job(data)
    with control.Client(data) as client:
        wait_until(lambda: client.ask("status")["records"] == 4, "the lines are committed")
    place.append("job.lua", "-- another text\n")
    relay = Relay(data, lambda request, ask: handle(command, request, ask))
    try:
        for command in COMMANDS:
            end = place.run(*command.line.split(), program=commands)
            if relay.failures:
                raise relay.failures[0]
            said = end.exits(command.code).out.decode() + end.err
            check(re.search(command.says, said), "{}{}", end.describe(), end.out.decode())
    finally:
        relay.close()
    running.wait().exits(0)


def load(path):
    """-> {a command's line: [[request, frames of the job...], ...]}"""
    commands = {}
    for line in path.read_text().splitlines():
        if line[0] == "$":
            exchanges = commands[line[2:]] = []
        elif line[0] == ">":
            exchanges.append([base64.b64decode(line[2:])])
        else:
            exchanges[-1].append(base64.b64decode(line[2:]))
    return commands


def record(place):
    lines = {command.line: ["$ " + command.line] for command in COMMANDS}

    def note(command, request, ask):
        frames = ask(request)
        for mark, frame in zip(">" + "<" * len(frames), [request, *frames]):
            lines[command.line].append(f"{mark} {base64.b64encode(frame).decode()}")
        return frames
    converse(place, note)
    version = place.run("--version").out.split()[1].decode()
    with open(FOLDER / f"{version}.txt", "x") as file:
        file.writelines(line + "\n" for some in lines.values() for line in some)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="tidemill-test-") as folder, \
            contextlib.closing(Place(folder)) as place:
        record(place)
