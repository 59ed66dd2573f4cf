#!/usr/bin/python3
"""Ten questions about a file, typed at the prompt and put to DuckDB: the best time of each.

Both use all cores, and read the file for each question. TIDEMILL names the program.
Exit code 1 when an answer differs from DuckDB's, or takes more than twice as long.
"""
import argparse
import importlib
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Callable

ROOT = Path(__file__).resolve().parent.parent
RATIO_MAX = 2

sys.dont_write_bytecode = True
sys.path[:1] = [str(ROOT / "tests/e2e"), str(ROOT / "tests/tables")]

harness = importlib.import_module("harness")  # that of the tests, which has the terminal
ten = importlib.import_module("ten_questions")


def measure(ask: Callable[[], Any], pid: int) -> tuple[float, float]:
    """Returns the seconds on the clock, and those of the processor."""
    begin, used = time.monotonic(), harness.processor_s(pid)
    ask()
    return time.monotonic() - begin, harness.processor_s(pid) - used


def compare(place: Any, path: Path, options: argparse.Namespace) -> float:
    """Prints a table for one file. Returns the worst ratio."""
    database = importlib.import_module("duckdb").connect()
    database.execute("SET enable_progress_bar = false")
    ten.write_file(database, path, options.megabytes * 10**6)
    print(f"\n| {path.name}, {path.stat().st_size / 1e6:.0f} MB | tidemill, s | DuckDB, s | ratio "
          "| ratio of CPU time |\n|---|--:|--:|--:|--:|")
    terminal, worst = ten.open_prompt(place, path), 0.0
    for question in ten.QUESTIONS:
        question.compare(ten.ask_prompt(terminal, question.line),
                         ten.ask_duckdb(database, question.sql, path))
        sql = question.timed_sql or question.sql
        rounds = [measure(lambda: ten.ask_prompt(terminal, question.line), terminal.running.pid)
                  + measure(lambda: ten.ask_duckdb(database, sql, path), os.getpid())
                  for _ in range(options.rounds)]
        ours, our_cpu, theirs, their_cpu = (min(one[i] for one in rounds) for i in range(4))
        worst = max(worst, ours / theirs)
        print(f"| {question.name} | {ours:.2f} | {theirs:.2f} | {ours / theirs:.2f} "
              f"| {our_cpu / max(their_cpu, 0.01):.2f} |", flush=True)
    terminal.type("\x04").ends()
    path.unlink()
    return worst


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("megabytes", type=int, nargs="?", default=1000, help="of each file")
    parser.add_argument("--format", choices=list(ten.FORMATS), action="append")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if sys.prefix == sys.base_prefix:
        python = subprocess.check_output([ROOT / "tools/readers"], text=True).strip()
        os.execv(python, [python, *sys.argv])
    with tempfile.TemporaryDirectory() as folder:
        place = harness.Place(folder)
        try:
            worst = max(compare(place, place / f"requests.{kind}", options)
                        for kind in options.format or ten.FORMATS)
        finally:
            place.close()
    return int(worst > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
