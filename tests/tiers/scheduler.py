"""Runs the parts of a tier side by side, and adds up their results.

A part is a program that prints what it likes, and at its end the line "# P passed, F failed".
Lines that begin with "not ok" name a test that failed, and those with "skip " one that this machine
cannot run. A part also fails if it prints no count, runs no test, or exits with an error.

Parts start in the order of their list, once what they need has passed and the machine has room.
Each says how many cores it keeps busy, so suites that wait run beside those that compute.
"""
import contextlib
import dataclasses
import json
import os
import re
import signal
import subprocess
import time

CORES = len(os.sched_getaffinity(0))
# No part starts from this load on. `cores` are averages, so with exactly as much work as cores, one
# would often stand idle.
LOAD_FULL = CORES * 1.25
ALONE = 10**6  # as `cores`: no other part runs meanwhile
PROGRESS_S = 60
FAILURE_LINES_MAX = 40
SLOWEST_COUNT = 10
GRACE_S = 20  # between SIGTERM and SIGKILL
COUNT = re.compile(r"^# (\d+) passed, (\d+) failed$", re.MULTILINE)


@dataclasses.dataclass
class Part:
    name: str
    command: list
    needs: tuple = ()  # names of parts before it
    cores: float = 1
    is_step: bool = False  # such as a build: its exit code is its result


@dataclasses.dataclass
class Result:
    passed: int = 0
    failed: int = 0
    skips: list = dataclasses.field(default_factory=list)
    failures: str = ""


def first_failures(text):
    """The first lines that say what has failed; without any, the end of the output."""
    lines = [line[:300] for line in text.splitlines() if not line.startswith("ok ")]
    first = next((i for i, line in enumerate(lines) if line.startswith("not ok")), None)
    shown = lines[-FAILURE_LINES_MAX:] if first is None else lines[first:first + FAILURE_LINES_MAX]
    rest = [] if first is None else lines[first + FAILURE_LINES_MAX:]
    shown += [line for line in rest if line.startswith("not ok")][:FAILURE_LINES_MAX]
    return "\n".join(shown)


def result_of(part, code, text):
    counts, skips = COUNT.findall(text), re.findall(r"^skip .*", text, re.MULTILINE)
    if part.is_step:
        passed, failed = int(code == 0), int(code != 0)
    elif counts:
        passed, failed = map(int, counts[-1])
        failed = failed or int(code != 0 or (passed == 0 and not skips))
    else:
        passed, failed = 0, 1
    ending = f"exit code {code}" + ("" if counts or part.is_step else ", and no count")
    return Result(passed, failed, skips, f"{first_failures(text)}\n({ending})" if failed else "")


class Running:
    """A part in a process group of its own, with its output in a file."""

    def __init__(self, part, logs):
        self.part, self.begun = part, time.monotonic()
        self.log = logs / (re.sub(r"\W+", "-", part.name) + ".log")
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(part.command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, process_group=0)

    def signal(self, number):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def poll(self, time_max_s):
        """@return (result, seconds of processor time); None while it runs"""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        late_s = time.monotonic() - self.begun - time_max_s
        if pid == 0:
            if late_s > 0:
                self.signal(signal.SIGKILL if late_s > GRACE_S else signal.SIGTERM)
            return None
        self.process.returncode = os.waitstatus_to_exitcode(status)
        self.signal(signal.SIGKILL)  # what a test that failed has left running
        text = self.log.read_text("utf-8", "replace")
        result = result_of(self.part, self.process.returncode, text)
        if result.failed:
            result.failures += f"\nit was ended after {time_max_s} s" if late_s > 0 else ""
            result.failures += f"\nall of its output: {self.log}"
        return result, usage.ru_utime + usage.ru_stime

    def stop(self):
        self.signal(signal.SIGINT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(2)
        self.signal(signal.SIGKILL)
        self.process.wait()


class Scheduler:
    def __init__(self, parts, logs, time_max_s=float("inf"), earlier=()):
        """@param earlier: names of the parts of the tier before; they count among the slowest"""
        self.waiting, self.running, self.results = list(parts), [], {}
        self.logs, self.time_max_s = logs, time_max_s
        self.begun = self.printed = time.monotonic()
        self.is_interrupted = False
        self.times_file = logs / "times.json"
        kept = json.loads(self.times_file.read_text()) if earlier and self.times_file.exists() else {}
        self.times = {name: kept[name] for name in earlier if name in kept}  # [seconds, of CPU]
        names = [part.name for part in parts]
        assert all(need in names[:i] for i, part in enumerate(parts) for need in part.needs)

    def say(self, text):
        self.printed = time.monotonic()
        minutes, seconds = divmod(int(self.printed - self.begun), 60)
        print(f"[{minutes:2}:{seconds:02}] {text}", flush=True)

    def interrupt(self, *_):
        """Only a flag: an exception could come between starting a part and noting it."""
        self.is_interrupted = True

    def start_parts(self):
        for part in [p for p in self.waiting if all(need in self.results for need in p.needs)]:
            broken = [need for need in part.needs if self.results[need].failed]
            load = sum(one.part.cores for one in self.running)
            if broken:  # it would test what was built before
                self.results[part.name] = Result(failed=1, failures=f"not run: {broken[0]} failed")
            elif load < LOAD_FULL and not (part.cores == ALONE and self.running):
                self.running.append(Running(part, self.logs))
            else:
                continue
            self.waiting.remove(part)

    def collect_parts(self):
        for one in list(self.running):
            if ended := one.poll(self.time_max_s):
                result, processor_s = ended
                self.running.remove(one)
                self.results[one.part.name] = result
                seconds = time.monotonic() - one.begun
                before = self.times.get(one.part.name, (0, 0))  # a build, which had little left
                self.times[one.part.name] = before[0] + seconds, before[1] + processor_s
                self.say(f"{one.part.name}: {'FAILED: ' if result.failed else ''}{counts_of(result)} "
                         f"({seconds:.0f} s, {processor_s:.0f} s of CPU)")

    def report_slowest(self):
        self.times_file.write_text(json.dumps(self.times))
        slowest = sorted(self.times.items(), key=lambda item: -item[1][0])[:SLOWEST_COUNT]
        print("\nThe slowest parts:")
        for name, (seconds, processor_s) in slowest:
            print(f"{seconds:6.0f} s {processor_s:6.0f} s of CPU   {name}")

    def run(self):
        """Skipped tests and failures are named at the end, where a log that is cut short has them.
        @return whether all has passed"""
        self.logs.mkdir(parents=True, exist_ok=True)
        # Also where SIGINT was ignored, as in a shell's background: parts would inherit that.
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, self.interrupt)
        if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
            signal.signal(signal.SIGHUP, self.interrupt)
        try:
            while (self.waiting or self.running) and not self.is_interrupted:
                self.start_parts()
                time.sleep(0.05)
                self.collect_parts()
                if time.monotonic() - self.printed > PROGRESS_S:
                    self.say("running: " + "; ".join(one.part.name for one in self.running))
        finally:
            for one in self.running:
                one.stop()
        if self.is_interrupted:
            self.say("interrupted")
            return False
        self.report_slowest()
        results = self.results.values()
        skips = [f"{line} ({name})" for name, result in self.results.items() for line in result.skips]
        failures = [f"\n== {name}\n{r.failures}" for name, r in self.results.items() if r.failed]
        total = Result(sum(r.passed for r in results), sum(r.failed for r in results), skips)
        print("", *skips, *failures, counts_of(total), sep="\n", flush=True)
        return total.failed == 0


def counts_of(result):
    skipped = f", {len(result.skips)} skipped" if result.skips else ""
    return f"{result.passed} passed, {result.failed} failed{skipped}"
