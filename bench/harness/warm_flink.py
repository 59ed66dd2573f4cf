"""A JVM of Flink that runs one job whenever it is asked to.

A JVM's start and its first jobs cost several times as much as a warm job, so all rounds share one.
Between jobs a signal stops it, so that it takes no CPU time from the other variants."""
import contextlib
import select
import shutil
import signal
import subprocess
import time
from pathlib import Path

from . import engines, machine
from .programs import TIMEOUT_S
from .report import Measure
from .workloads import Result

COMPILER_THREADS = (b"C1 Compiler", b"C2 Compiler")  # how HotSpot's names for them begin
COMPILERS = Measure("compilers_share", "% compilers", digits=0, scale=100)


class WarmFlink:
    """@param command: of a class that calls Jobs.serve. The last job's rows are in `output`."""

    def __init__(self, folder: Path, command: engines.Command) -> None:
        self.output, self.errors = folder / "out", folder / "errors"
        with open(self.errors, "wb") as errors:
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], bufsize=0,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                            stderr=errors)
        self.proc = Path("/proc", str(self.process.pid))

    def _compilers_s(self) -> float:
        """The CPU time of the JIT compilers so far."""
        total = 0.0
        with contextlib.suppress(FileNotFoundError):  # the JVM has ended
            for thread in (self.proc / "task").iterdir():
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has
                    if (thread / "comm").read_bytes().startswith(COMPILER_THREADS):
                        total += machine.cpu_s(thread)
        return total

    def _ask(self) -> float | None:
        """@return the CPU seconds of a new job; None if it fails or does not end"""
        requests, answers = self.process.stdin, self.process.stdout
        assert requests and answers
        try:
            requests.write(bytes(self.output) + b"\n")
            if select.select([answers], [], [], TIMEOUT_S)[0]:
                return float(answers.readline())
        except (BrokenPipeError, ValueError):
            pass
        self.close()
        return None

    def _cause(self) -> str:
        """The innermost exception. The next job's JVM replaces the file."""
        lines = self.errors.read_text(errors="replace").splitlines()
        causes = [line for line in lines if line.startswith(("Exception in thread", "Caused by: "))]
        return causes[-1] if causes else f"see {self.errors}"

    def run(self) -> Result:
        """Run the next job. @return what was measured"""
        shutil.rmtree(self.output, ignore_errors=True)
        compilers_before_s = self._compilers_s()
        load, busy_s, begin = machine.load(), machine.busy_s(), time.monotonic()
        self.process.send_signal(signal.SIGCONT)
        cpu_s = self._ask()
        self.process.send_signal(signal.SIGSTOP)
        if cpu_s is None:
            return {"note": f"Flink did not finish its job: {self._cause()}"}
        compilers_s = round(self._compilers_s() - compilers_before_s, 2)
        return {"load_before": load, "wall_s": round(time.monotonic() - begin, 2), "cpu_s": cpu_s,
                "compilers_cpu_s": compilers_s, COMPILERS.key: round(compilers_s / cpu_s, 3),
                "rss_mib": machine.peak_mib(self.proc),
                "others_cpu_s": round(max(0, machine.busy_s() - busy_s - cpu_s), 2)}

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
