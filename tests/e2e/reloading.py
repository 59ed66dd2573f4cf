"""A job whose script changes while data flows.

Each script has a number, and puts it into its rows. So a test sees which script made a row: the rows
of a batch are of one script, and the numbers only go up. One output, `copy`, has all lines; it says
what each batch had, from which a test computes what all others must have.
"""
import collections
import itertools
import os
import random
import re
import signal
import socket
import subprocess
import threading
import time

import oracle
import rotation
import windows_oracle
from harness import Wrong, check, check_equal, wait_until

KEYS = 30
LINES_S = 5000  # a second
LINES_MAX = 3_000_000  # after so many, a tenth of them a second: the oracle needs them in memory
PAUSE_S = 0.003

SCRIPT = """local mill = require "tidemill"
local job = mill.job("job", {batch = "20ms", OPTIONS})
local lines = job:SOURCE
lines:map(function(line) return "NUMBER " .. line end):to_files("copy", {format = "text"})
BODY
return job
"""

WINDOW_MS = 300

# Statements of scripts: totals of each key, and windows.
PAIRS = """lines:map_to_pair(function(line)
   local key, _, value = line:match("^(%S+) (%d+) (%d+)$")
   return key, tonumber(value)
end)"""

COUNTED = PAIRS + """:map_with_state(function(key, value, state)
   local s = state:get() or {n = 0, sum = 0}
   s.n, s.sum = s.n + 1, s.sum + value
   state:update(s)
   return {NUMBER, key, s.n, s.sum}
end):to_files("out")"""

WINDOW = PAIRS.replace("lines:", "lines:event_time(function(line)"
                       " return tonumber(line:match('^%S+ (%d+)')) end):") \
    + f":tumbling('{WINDOW_MS}ms'):count():to_files('windows')"
STATES = f"{COUNTED}\n{WINDOW}"


# --- where lines come from: `source` of the script, and how lines get there -----------------------

class Files:
    """Files that grow in turn."""
    source = "text_file_stream('in')"
    options = ""  # of the job, that it needs
    count = 3

    def __init__(self, place):
        (place / "in").mkdir(exist_ok=True)
        self.files = itertools.cycle([place / "in" / f"{n}.txt" for n in range(self.count)])

    def started(self, running):
        """The job runs."""

    def given(self):
        """@return what the program is started with"""
        return {}

    def write(self, data):
        with open(next(self.files), "ab") as file:
            file.write(data)

    def flush(self):
        """What was kept back is written."""

    def close(self):
        """Nothing more comes."""


class File(Files):
    """One file, so that lines come in order."""
    count = 1


class Log(Files):
    """A log that is rotated all the time."""
    source = "text_file_stream('in', {pattern = 'app.log*'})"
    LINES = 1000

    def __init__(self, place):
        super().__init__(place)
        self.log, self.lines = rotation.Log(place), 0

    def write(self, data):
        with open(self.log.path, "ab") as file:
            file.write(data)
        self.lines += data.count(b"\n")
        if self.lines > self.LINES:
            self.lines = 0
            rotation.create(self.log)


class Wire(Files):
    """Bytes that are sent once. The last line is always half sent, also when a script takes over."""
    KEPT = 5  # bytes; less than a line
    rest = b""

    def write(self, data):
        data = self.rest + data
        self.send(data[:-self.KEPT])
        self.rest = data[-self.KEPT:]

    def flush(self):
        self.send(self.rest)
        self.rest = b""


class Client(Wire):
    """One client, which stays connected."""
    source = "listen('unix://in.sock')"

    def __init__(self, place):
        super().__init__(place)
        self.path, self.socket = place / "in.sock", socket.socket(socket.AF_UNIX)

    def started(self, running):
        running.wait_for_text("listening on")
        self.socket.connect(os.path.relpath(self.path))

    def send(self, data):
        self.socket.sendall(data)

    def close(self):
        self.socket.close()


class Server(Client):
    """A server to which the job connects once."""

    def __init__(self, place):
        super().__init__(place)
        self.server = socket.create_server(("127.0.0.1", 0))
        self.source = f"socket_text_stream('127.0.0.1', {self.server.getsockname()[1]})"

    def started(self, running):
        self.socket, _ = self.server.accept()

    def close(self):
        super().close()
        self.server.close()


class Pipe(Wire):
    """Standard input."""
    source = "stdin()"

    def started(self, running):
        self.pipe = running.process.stdin

    def given(self):
        return {"stdin": subprocess.PIPE}

    def send(self, data):
        self.pipe.write(data)
        self.pipe.flush()

    def close(self):
        self.pipe.close()


class Program(Wire):
    """A program that the job starts once."""
    source = "program{'cat', 'fifo'}"
    options = "allow = {'os'}"

    def __init__(self, place):
        super().__init__(place)
        self.path = place / "fifo"
        os.mkfifo(self.path)

    def started(self, running):
        self.pipe = open(self.path, "wb", buffering=0)

    def send(self, data):
        self.pipe.write(data)

    def close(self):
        self.pipe.close()


class Flow(threading.Thread):
    """Lines "KEY TIME VALUE", of which each has a later time, until the test has seen enough."""

    def __init__(self, write, lines_s):
        super().__init__(daemon=True)
        self.put, self.speed, self.ends = write, lines_s, threading.Event()
        self.random, self.lines = random.Random(15), []

    def make(self, count):
        keys, values = (self.random.choices(range(end), k=count) for end in (KEYS, 1000))
        return [b"k%d %d %d" % line for line in zip(keys, itertools.count(len(self.lines)), values)]

    def run(self):
        last = time.monotonic()
        while not self.ends.wait(PAUSE_S):
            now = time.monotonic()
            speed = self.speed if len(self.lines) < LINES_MAX else self.speed / 10
            lines = self.make(max(1, int(min(now - last, 0.1) * speed)))
            last = now
            self.lines += lines
            try:
                self.put(b"".join(line + b"\n" for line in lines))
            except OSError:  # the job was killed
                return

    def end(self):
        self.ends.set()
        self.join()


# --- what came ------------------------------------------------------------------------------------

class Parts:
    """The parts of an output, each read once."""

    def __init__(self, folder):
        self.folder, self.names, self.lines = folder, set(), {}

    def read(self):
        """@return {epoch: [line]}"""
        names = set(os.listdir(self.folder)) if self.folder.exists() else set()
        for name in sorted(names - self.names):
            if part := oracle.PART_NAME.match(name):
                self.lines[int(part[2])] = (self.folder / name).read_bytes().splitlines()
        self.names = names
        return self.lines


def split(line):
    """A line of `copy`. @return (number of the script, the line that it got)"""
    number, _, rest = line.partition(b" ")
    return int(number), rest


# --- the job --------------------------------------------------------------------------------------

class Live:
    """A job that runs while lines come. `with` ends the flow and the job's input."""

    def __init__(self, place, body="", options="", feed=Files, words=(), lines_s=LINES_S,
                 **more):
        """@param words: more of the command line; more: for Place.start"""
        self.place, self.body, self.options, self.words = place, body, options, words
        self.name = words if "--data" in words else ["job"]
        self.feed, self.saved, self.runs = feed(place), 0, 1
        self.since = {}  # number of a script -> the epoch from which it was said to run
        self.copy = Parts(place / "copy")
        self.flow = Flow(self.feed.write, lines_s)
        self.save()
        self.start(**more)
        self.flow.start()
        self.wait_for_script()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.flow.end()
        self.feed.close()

    def start(self, **more):
        self.running = self.place.start("run", *self.words, "job.lua", **self.feed.given(), **more)
        self.feed.started(self.running)

    def text(self, body=None, options=None):
        """@return the text of the next script"""
        self.saved += 1
        text = SCRIPT.replace("BODY", self.body if body is None else body)
        text = text.replace("OPTIONS", self.options if options is None else options)
        return text.replace("SOURCE", self.feed.source).replace("NUMBER", str(self.saved))

    def save(self, body=None, options=None):
        """In one step: a job that has just been started may be reading it."""
        self.place.write("next.tmp", self.text(body, options)).rename(self.place / "job.lua")

    # --- the script changes

    def ask(self, *words, **more):
        """@return how `tidemill reload` ended"""
        return self.place.run("reload", *self.name, *words, **more)

    def reload(self, body=None, *words, options=None):
        """The next script takes over."""
        self.save(body, options)
        return self.takes_over(self.ask(*words))

    def takes_over(self, end):
        """@param end: of `tidemill reload`, for what was saved last"""
        end.exits(0).says(r"from batch \d+ on")
        self.since[self.saved] = int(re.search(r"from batch (\d+) on", end.err)[1])
        self.runs = self.saved
        self.wait_for_script()
        return end

    def refuses(self, code, *patterns, words=(), **more):
        """What is saved cannot take over, and the job goes on as before."""
        end = self.ask(*words, **more).exits(code).says(*patterns)
        self.goes_on()
        return end

    # --- what has come until now

    def wait_for_script(self):
        """Until there are rows of the script that was the last to take over."""
        self.wait(lambda: self.last_script() >= self.runs, f"rows of script {self.runs}")

    def goes_on(self):
        """Lines that are written from now on come out, by the script that ran before."""
        written = len(self.flow.lines)
        self.wait(lambda: self.count() > written, "new rows")
        check_equal(self.last_script(), self.runs, "the script that runs")

    def wait(self, condition, what):
        def is_so():
            check(self.running.is_running(), "the job has ended:\n{}", self.running.err()[-3000:])
            return condition()
        wait_until(is_so, what)

    def last_script(self):
        batches = self.copy.read()
        return split(batches[max(batches)][0])[0] if batches else 0

    def count(self):
        return sum(map(len, self.copy.read().values()))

    # --- the end

    def stop(self, code=0):
        """All that was written has come; the job ends."""
        self.flow.end()
        self.feed.flush()
        self.wait(lambda: self.count() >= len(self.flow.lines), "all lines")
        return self.running.signal(signal.SIGTERM).wait().exits(code)

    def batches(self):
        """Every line came once. @return {epoch: (number of its script, [line])}"""
        batches = {}
        for epoch, lines in sorted(self.copy.read().items()):
            numbers = {split(line)[0] for line in lines}
            check_equal(len(numbers), 1, f"scripts that made batch {epoch}: {numbers}")
            batches[epoch] = numbers.pop(), [split(line)[1] for line in lines]
            check(self.since.get(batches[epoch][0], 0) <= epoch, "batch {} is of the next script", epoch)
        check_lines([line for _, lines in batches.values() for line in lines], self.flow.lines)
        return batches

    def check(self, scripts=None):
        """...and a script's rows came before those of the next one.
        @param scripts: the numbers of all that made rows"""
        batches = self.batches()
        order = [number for number, _ in itertools.groupby(n for n, _ in batches.values())]
        check_equal(order, scripts or sorted(order), "scripts, in order")
        return batches


def check_lines(came, wanted):
    """Nothing is lost, and nothing comes twice."""
    if sorted(came) == sorted(wanted):
        return
    lost, more = set(wanted) - set(came), len(came) - len(set(came))
    strange = set(came) - set(wanted)
    raise Wrong(f"of {len(wanted)} lines {len(lost)} are lost {sorted(lost)[:3]}, {more} came "
                f"again, nobody wrote {len(strange)} {sorted(strange)[:3]}")


# --- what states must be --------------------------------------------------------------------------

def totals(batches, each=True):
    """What COUNTED gives. @param each: a row for each value, not only for each key of a batch
    @return (epoch, rows) of each batch"""
    sums = {}
    for epoch, (number, lines) in batches.items():
        came = []
        for line in lines:
            key, _, value = windows_oracle.parse(line)
            n, total = sums.get(key, (0, 0))
            sums[key] = n + 1, total + value
            came.append([number, key, *sums[key]])
        yield epoch, came if each else list({row[1]: row for row in came}.values())


def check_totals(place, batches, each=True):
    parts = dict(oracle.parts_of(place / "out"))
    check_equal(sorted(parts), sorted(batches), "epochs")
    for epoch, wanted in totals(batches, each):
        came = oracle.json_rows(parts[epoch].read_bytes())
        check_equal(sorted(came), sorted(wanted), f"rows of batch {epoch}")


def check_windows(place, lines):
    """What WINDOW gives, when all are closed."""
    wanted = collections.Counter()
    for line in lines:
        key, time_ms, _ = windows_oracle.parse(line)
        wanted[key, time_ms // WINDOW_MS * WINDOW_MS] += 1
    rows = oracle.part_rows(place / "windows")
    came = {(key, at[b"start_ms"]): count for key, count, at in rows}
    check_equal(len(came), len(rows), "windows that came once")
    oracle.check_same_counts(came, wanted, "windows")
