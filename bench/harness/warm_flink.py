"""One JVM of Flink SQL that runs a query of Nexmark again and again, each time when it is asked.

A JVM's start and its first jobs cost several times what a warm job does, so all rounds share one.
Between its jobs it is stopped by a signal, and takes nothing from the other variants."""
import contextlib
import os
import re
import signal
import subprocess
import time

from . import machine
from .peers import JVM
from .places import PEERS, PEERS_HOME
from .programs import TIMEOUT_S, scratch

WARMING_JOBS = 2
LOOK_S = 0.02


def _furnished(name, events):
    """Their programs with our events, in the places where run.sh looks."""
    home = scratch(name)
    for folder in ("build", "venv"):
        (home / folder).symlink_to(PEERS_HOME / folder)
    data = home / "data"
    data.mkdir()
    (data / "nexmark").symlink_to(events.folder)
    (data / "nexmark.records").write_text(str(events.count), encoding="ascii")
    rows = events.side.read_text(encoding="ascii")
    (data / "nexmark-side.csv").write_text(rows.partition("\n")[2], encoding="ascii")
    return home


class WarmFlink:
    """@param setting: state and output, as run.sh of the peers names them"""

    def __init__(self, query, setting, events, runs):
        home = _furnished(f"flink-{setting.replace(':', '-')}", events)
        self.log = home / "run" / f"flink-sql-nexmark-{query}" / "log"
        self.jobs = WARMING_JOBS
        # One job more than is measured: after its last one the JVM would end beside the next run.
        settings = {"PEERS_HOME": str(home),
                    "PEERS_JVM": f"{JVM} -Dpeers.repeat={WARMING_JOBS + runs + 1}"}
        with open(home / "errors", "wb") as errors:
            self.process = subprocess.Popen(
                ["bash", PEERS / "run.sh", "flink-sql", f"nexmark:{query}", setting],
                env={**os.environ, **settings}, stdout=errors, stderr=errors, process_group=0)

    def _signal(self, number):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def _cpu_s_of(self, job):
        """Wait for the end of a job. @return its CPU seconds; None if it does not end"""
        end = time.monotonic() + TIMEOUT_S
        while self.process.poll() is None and time.monotonic() < end:
            log = self.log.read_text(errors="replace") if self.log.exists() else ""
            marks = re.findall(r"PEERS_MARK cpu_s ([\d.]+)\n", log)
            if len(marks) >= job:
                return float(marks[job - 1])
            time.sleep(LOOK_S)
        return None

    def run(self):
        """The next job. @return what was measured"""
        self._signal(signal.SIGCONT)
        is_warm = self._cpu_s_of(self.jobs) is not None
        self.jobs += 1
        load, busy_s, begin = machine.load(), machine.busy_s(), time.monotonic()
        cpu_s = self._cpu_s_of(self.jobs) if is_warm else None
        self._signal(signal.SIGSTOP)
        if cpu_s is None:
            return {"note": f"Flink has not ended its job: see {self.log}"}
        return {"load_before": load, "wall_s": round(time.monotonic() - begin, 2), "cpu_s": cpu_s,
                "others_cpu_s": round(max(0, machine.busy_s() - busy_s - cpu_s), 2)}

    def close(self):
        self._signal(signal.SIGKILL)
        self.process.wait()
