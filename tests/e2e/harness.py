"""What the tests of processes stand on: a folder for each test, and the program run in it as a user
would run it.

A test gets a Place from the fixture `place`, and its name says what it shows. Tests run side by side,
so a test may touch nothing but its Place. A program that a test started is ended by its process id.
"""
import contextlib
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import time

__tracebackhide__ = True  # pytest shows the line of the test that called check()

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
SLOW = os.environ.get("TIDEMILL_TEST_SLOW") == "yes"
# Only what hangs reaches these limits, also on a machine that has other work.
TIMEOUT_S = 240  # for a program that should end
WAIT_S = 120
DEADLINE_S = 600  # for a whole test
DEADLINE_SLOW_S = 90 * 60
socket.setdefaulttimeout(TIMEOUT_S)  # a peer that never comes must not hold a test for ever
# Neither the machine's services nor the jobs of other tests are found by their names.
os.environ["TIDEMILL_SERVICES"] = "/nonexistent"
# What a command prints must not depend on how busy the machine is.
os.environ["TIDEMILL_WAIT_NOTICE_MS"] = str(DEADLINE_SLOW_S * 1000)
os.umask(0o022)  # servers and containers run as other users, and must read what is written for them
ONLY_PRESET = os.environ.get("TIDEMILL_TEST_PRESET")  # this build takes the place of all others


def build_folder(preset):
    preset = ONLY_PRESET or preset
    return REPOSITORY / ("build" if preset == "release" else f"build/{preset}")


def program(variable, preset):
    return str((REPOSITORY / os.environ.get(variable, build_folder(preset) / "tidemill")).resolve())


RELEASE = program("TIDEMILL", "release")
DEBUG = program("TIDEMILL_DEBUG", "debug")  # has failpoints


class Wrong(Exception):
    """Something is not as the contract says."""


class Skip(Exception):
    """This machine or user cannot show it; the text says why."""


def check(condition, text, *values):
    if not condition:
        raise Wrong(text.format(*values) if values else text)


def check_cost(condition, text, *values):
    """A bound on processor time or wake-ups holds only on a quiet machine: in `make test-slow`."""
    check(condition or not SLOW, text, *values)


def check_equal(came, wanted, what):
    if came != wanted:
        raise Wrong(f"{what}: came {shorten(came)}, wanted {shorten(wanted)}")


def shorten(value, limit=600):
    text = repr(value)
    return text if len(text) <= limit else f"{text[:limit]}... ({len(text)} characters)"


def wait_until(condition, what, seconds=WAIT_S, pause_s=0.01):
    end = time.monotonic() + seconds
    while not condition():
        check(time.monotonic() < end, "after {} s: {} has not happened", seconds, what)
        time.sleep(pause_s)


def own_ports():
    """Each process of the pool has its own. They are below those that the kernel gives to
    connections, so that none takes the port of a server that is down."""
    number = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    ports = range(10000 + number, 32000, int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", 1)))
    return iter(random.SystemRandom().sample(ports, len(ports)))


PORTS = own_ports()


def free_port():
    for port in PORTS:
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise OSError("no port is free")


def processor_s(pid):
    """Seconds of processor time of a process, also of one that has ended and was not waited for."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text("ascii").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Result:
    """How a run ended."""

    def __init__(self, command, code, out, err):
        self.command, self.code, self.out = command, code, out
        self.err = err.decode("utf-8", "backslashreplace")

    def describe(self):
        return f"$ {' '.join(self.command)}\nexit code {self.code}\n{self.err[-3000:]}"

    def exits(self, *codes):
        if self.code not in codes:
            raise Wrong(f"wanted exit code {' or '.join(map(str, codes))}\n{self.describe()}")
        return self

    def says(self, *patterns):
        """Each pattern (a regular expression) is found in what went to standard error."""
        for pattern in patterns:
            if not re.search(pattern, self.err):
                raise Wrong(f"the message does not say {pattern!r}\n{self.describe()}")
        return self

    def says_not(self, *patterns):
        for pattern in patterns:
            if re.search(pattern, self.err):
                raise Wrong(f"the message says {pattern!r}\n{self.describe()}")
        return self


def hear_sighup():
    """A preexec_fn for a program in a session of its own. Under nohup it would inherit that SIGHUP
    is ignored. Other programs must inherit that: the hang-up of our terminal reaches them."""
    signal.signal(signal.SIGHUP, signal.SIG_DFL)


class Running:
    """A program that was started and not yet waited for. Output goes to files of its own."""

    def __init__(self, place, command, environment, options):
        self.command = command
        self.out_file = place.new_path("stdout")
        self.err_file = place.new_path("stderr")
        given = {"stdin": subprocess.DEVNULL, "stdout": open(self.out_file, "wb"),
                 "stderr": open(self.err_file, "wb"), "cwd": place.folder}
        if options.get("start_new_session") and signal.getsignal(signal.SIGHUP) == signal.SIG_IGN:
            given["preexec_fn"] = hear_sighup
        given.update(options)
        self.process = subprocess.Popen(command, env=environment, **given)
        for name in ("stdout", "stderr"):
            if hasattr(given[name], "close"):
                given[name].close()
        self.pid = self.process.pid

    def err(self):
        return self.err_file.read_text("utf-8", "backslashreplace")

    def out(self):
        return self.out_file.read_bytes()

    def signal(self, number):
        if self.process.poll() is None:
            os.kill(self.pid, number)
        return self

    def kill(self):
        """End it as a power cut would, if it still runs. @return whether it ran until then"""
        ran = self.process.poll() is None
        if ran:
            os.kill(self.pid, signal.SIGKILL)
        self.process.wait()
        return ran and self.process.returncode == -signal.SIGKILL

    def is_running(self):
        return self.process.poll() is None

    def wait_for_handler(self, number=15):
        """Until the program has a handler for a signal (SIGTERM): before, it ends by it."""
        def has():
            try:
                status = pathlib.Path(f"/proc/{self.pid}/status").read_text("ascii")
            except FileNotFoundError:
                return True
            caught = re.search(r"^SigCgt:\s*([0-9a-f]+)$", status, re.MULTILINE)
            return not self.is_running() or int(caught[1], 16) >> (number - 1) & 1
        wait_until(has, f"it has a handler for signal {number}")
        return self

    def wait_until_frozen(self):
        """Until a failpoint `stop` has stopped it. SIGCONT lets it go on."""
        state = os.waitid(os.P_PID, self.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        check(state.si_code == os.CLD_STOPPED, "it has ended: {}", self.err()[-3000:])
        return self

    def wait_within(self, seconds, may_die=False):
        """Wait for its end, until which it must not use more processor time than that. The clock
        would tell what other programs do."""
        begin = processor_s(self.pid)
        ended = os.WEXITED | os.WNOWAIT | os.WNOHANG
        wait_until(lambda: os.waitid(os.P_PID, self.pid, ended), "it ends", TIMEOUT_S)
        used = processor_s(self.pid) - begin
        check_cost(used < seconds, "it took {:.1f} s of processor time", used)
        return self.wait(may_die=may_die)

    def wait(self, timeout=TIMEOUT_S, may_die=False):
        """@param may_die: ending by a signal is no failure"""
        try:
            code = self.process.wait(timeout)
        except subprocess.TimeoutExpired:
            self.kill()
            raise Wrong(f"did not end within {timeout} s\n"
                        f"$ {' '.join(self.command)}\n{self.err()[-3000:]}") from None
        result = Result(self.command, code, self.out(), self.err_file.read_bytes())
        if code < 0 and not may_die:
            raise Wrong(f"ended by signal {-code}\n{result.describe()}")
        return result

    def wait_for_text(self, pattern, seconds=WAIT_S):
        """Until standard error says it. The program must go on meanwhile."""
        def seen():
            was_running = self.is_running()  # first: it may say it, and end, after the look
            if re.search(pattern, self.err()):
                return True
            check(was_running, "ended before it said {!r}:\n{}", pattern, self.err()[-3000:])
            return False
        wait_until(seen, f"standard error says {pattern!r}", seconds)


class Place:
    """A test's own folder, and the programs started in it."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.started = []
        self.paths = 0

    def __truediv__(self, name):
        return self.folder / name

    def new_path(self, kind):
        self.paths += 1
        (self.folder / ".run").mkdir(exist_ok=True)
        return self.folder / ".run" / f"{self.paths}.{kind}"

    def write(self, name, data):
        """A file, with its folders. Text is written as UTF-8."""
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data if isinstance(data, bytes) else data.encode())
        return path

    def append(self, name, data):
        with open(self.folder / name, "ab") as file:
            file.write(data if isinstance(data, bytes) else data.encode())

    def start(self, *arguments, program=RELEASE, env=None, **options):
        environment = {**os.environ, "TMPDIR": str(self.folder), **(env or {})}
        running = Running(self, [program, *map(str, arguments)], environment, options)
        self.started.append(running)
        return running

    def run(self, *arguments, timeout=TIMEOUT_S, may_die=False, **options):
        return self.start(*arguments, **options).wait(timeout, may_die)

    def close(self):
        for running in self.started:
            running.kill()


def programs_of(place):
    """What each program of a test does just now: its threads, what they wait for, what it said."""
    text = ""
    for running in place.started:
        if not running.is_running():
            continue
        text += f"$ {' '.join(running.command)}\n"
        for task in sorted(pathlib.Path(f"/proc/{running.pid}/task").glob("*")):
            try:
                shown = [(task / name).read_text().strip() for name in ("comm", "wchan", "syscall")]
                state = re.search(r"State:\s+(.*)", (task / "status").read_text())[1]
            except OSError as why:
                shown, state = [task.name], str(why)
            text += f"   {' | '.join(shown)} | {state}\n"
        text += running.err()[-2000:]
    return text
