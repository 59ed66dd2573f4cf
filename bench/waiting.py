#!/usr/bin/python3
"""What rows cost that wait for their time with mill.passed: in an idle batch, and when they are due.

The jobs run on the manual clock, one after the other in each round. Exit code 1 when a count is
wrong, an idle batch with all rows takes more than twice the CPU time of one with 1,000, or a row
that falls due more than two updates.
"""
import argparse
import contextlib
import json
import random
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Callable, Iterable, Iterator

sys.dont_write_bytecode = True

from harness.places import BENCH, ROOT  # noqa: E402
from harness.programs import TIMEOUT_S, Failure, say, scratch  # noqa: E402

START, START_MS = "2026-01-01T00:00:00Z", 1_767_225_600_000
FEW_ROWS = 1000
IDLE_BATCHES = 3000
BATCHES = 20  # in which a tenth of the rows falls due, and another tenth is updated
DUE_FROM_S, LATER_MS = 4000, 30 * 86_400_000
RATIO_MAX = 2


class Job:
    def __init__(self, program: Path, folder: Path, pid: int) -> None:
        self.program, self.folder, self.pid = program, folder, pid
        self.now_ms = START_MS

    def advance(self, batches: int = 1) -> int:
        """@return the bytes of input that are left"""
        words = [str(self.program), "advance", "waiting", "--json", "--batches", str(batches)]
        answer = json.loads(subprocess.run(words, cwd=self.folder, stdout=subprocess.PIPE,
                                           check=True, timeout=TIMEOUT_S).stdout)
        self.now_ms = answer["time"]
        return int(answer["unread"])

    def feed(self, orders: Iterable[tuple[int, int]]) -> None:
        with open(self.folder / "in" / "orders.json", "a", encoding="utf-8") as file:
            for number, due_ms in orders:
                is_overdue = json.dumps(due_ms <= self.now_ms)
                file.write(f'{{"id":{number},"due":{due_ms},"is_overdue":{is_overdue},'
                           f'"customer":"c{number % 9973}","cents":{number % 5000}}}\n')
        while self.advance():
            pass

    def make_overdue(self, batches: list[list[int]]) -> None:
        for numbers in batches:
            self.feed((number, START_MS) for number in numbers)

    def cpu_s(self) -> float:
        """Of all threads, once RocksDB has ended its work in the background."""
        clock = ~self.pid << 3 | 2  # as clock_getcpuclockid makes it
        before, now = -1.0, time.clock_gettime(clock)
        while now - before > 0.01:
            time.sleep(0.5)
            before, now = now, time.clock_gettime(clock)
        return now

    def cost_us(self, work: Callable[[], object], count: int) -> float:
        before = self.cpu_s()
        work()
        return (self.cpu_s() - before) / count * 1e6

    def check(self, rows: int, overdue: int) -> None:
        parts = sorted((self.folder / "out").glob("part-*"))
        came = dict(json.loads(line) for part in parts for line in part.read_text().splitlines())
        if (came["open"], came.get("overdue", 0)) != (rows - overdue, overdue):
            raise Failure(f"{overdue} of {rows} orders are overdue, but the job says {came}")


@contextlib.contextmanager
def started(program: Path, clock: str) -> Iterator[Job]:
    folder = scratch("waiting")
    (folder / "in").mkdir()
    shutil.copy(BENCH / "waiting.lua", folder)
    words = ["run", "--quiet", "--clock", "manual", "--clock-start", START, "--set", f"clock={clock}"]
    with subprocess.Popen([program, *words, "waiting.lua"], cwd=folder) as process:
        try:
            while process.poll() is None and subprocess.run(
                    [program, "stats", "waiting"], cwd=folder, capture_output=True).returncode:
                time.sleep(0.1)
            yield Job(program, folder, process.pid)
        finally:
            process.terminate()
    shutil.rmtree(folder)


def measure(program: Path, rows: int, clock: str) -> dict[str, float]:
    """An update makes its order overdue too, so both change the same results.
    @return microseconds of CPU time: for an idle batch, a row that falls due, and an update"""
    numbers = random.Random(71).sample(range(rows), rows)
    some = rows // 10 // BATCHES
    due_ms = {number: START_MS + (DUE_FROM_S + i // some) * 1000
              for i, number in enumerate(numbers[:some * BATCHES])}
    updated = [numbers[(BATCHES + i) * some:][:some] for i in range(BATCHES)]
    with started(program, clock) as job:
        job.feed((n, due_ms.get(n, START_MS + LATER_MS + n)) for n in range(rows))
        costs = {"idle": job.cost_us(lambda: job.advance(IDLE_BATCHES), IDLE_BATCHES)}
        job.advance(DUE_FROM_S - 1 - (job.now_ms - START_MS) // 1000)
        job.check(rows, 0)
        costs["due"] = job.cost_us(lambda: job.advance(BATCHES), some * BATCHES)
        fallen = len(due_ms) if clock == "yes" else 0
        job.check(rows, fallen)
        costs["update"] = job.cost_us(lambda: job.make_overdue(updated), some * BATCHES)
        job.check(rows, fallen + some * BATCHES)
    return costs


def report(what: str, pairs: list[tuple[float, float]]) -> float:
    """@return the median of the ratios"""
    ratios = [a / b for a, b in pairs]
    first, second = (statistics.median(side) for side in zip(*pairs))
    print(f"{what}: {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f}); "
          f"{first:.1f} and {second:.1f} microseconds")
    return statistics.median(ratios)


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/waiting.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=Path, default=ROOT / "build" / "tidemill")
    parser.add_argument("--rows", type=int, default=1_000_000, help="(default: %(default)s)")
    parser.add_argument("--runs", type=int, default=5, help="(default: %(default)s)")
    options = parser.parse_args()
    if options.rows < FEW_ROWS or options.runs < 1:
        parser.error(f"it needs at least {FEW_ROWS} rows and one run")
    program, rounds = options.program.absolute(), []
    for number in range(options.runs):
        say(f"round {number + 1} of {options.runs}")
        rounds.append([measure(program, rows, clock) for rows, clock in
                       ((options.rows, "yes"), (FEW_ROWS, "yes"), (options.rows, "no"))])
    idle = report(f"an idle batch with {options.rows:,} rows, over one with {FEW_ROWS:,}",
                  [(many["idle"], few["idle"]) for many, few, _ in rounds])
    due = report("a row that falls due, over an update",
                 [(many["due"], many["update"]) for many, _, _ in rounds])
    report("the same, over an update in a job without the clock",
           [(many["due"], plain["update"]) for many, _, plain in rounds])
    if max(idle, due) > RATIO_MAX:
        raise Failure(f"one of the first two ratios is above {RATIO_MAX}")


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        say(failure)
        sys.exit(1)
