#!/usr/bin/python3
"""How much longer a job's batches take while `tidemill attach` asks five questions about its keys.

The job gets a steady load on all its keys. Rounds of questions alternate with quiet times of the
same length. Exit code 1 when an answer is wrong.
"""
import argparse
import json
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True

import attach_questions  # noqa: E402
from harness.places import BENCH, ROOT  # noqa: E402
from harness.programs import Failure, say, scratch  # noqa: E402

FIGURES: dict[str, Callable[[list[float]], float]] = {
    "mean": statistics.fmean, "median": statistics.median, "longest": max}


def ask_all(program: Path, folder: Path, questions: dict[str, list[object]]) -> None:
    done = subprocess.run([program, "attach", "-q", "shop"], cwd=folder, capture_output=True,
                          text=True, input="\n".join(['mode "json"', *questions]), check=False)
    wanted = [row for rows in questions.values() for row in rows]
    if done.returncode != 0 or list(map(json.loads, done.stdout.splitlines())) != wanted:
        raise Failure(f"the answers are not {wanted}:\n{done.stdout}{done.stderr}")


def measure(program: Path, folder: Path, keys: int, rounds: int) -> None:
    questions = attach_questions.with_answers(keys)
    asked: list[float] = []
    quiet: list[float] = []
    times = []
    with open(folder / "log", encoding="utf-8") as log:
        def new_batches() -> list[float]:
            return [float(line.split()[-1]) for line in log.readlines() if "batch took" in line]

        time.sleep(5)
        if not new_batches():
            raise Failure("the job runs no batches:\n" + (folder / "log").read_text())
        for _ in range(rounds):
            begin = time.monotonic()
            ask_all(program, folder, questions)
            times.append(time.monotonic() - begin)
            asked += new_batches()
            time.sleep(max(times[-1], 1))
            quiet += new_batches()
    print(f"five questions about {keys:,} keys: {statistics.median(times):.1f} s")
    for name, figure in FIGURES.items():
        alone, meanwhile = figure(quiet), figure(asked)
        print(f"{name} batch: {alone:.1f} ms alone, {meanwhile:.1f} ms meanwhile, "
              f"ratio {meanwhile / alone:.2f}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("keys", type=int, nargs="?", default=1_000_000)
    parser.add_argument("--rate", type=int, default=20_000, help="records a second")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--program", type=Path, default=ROOT / "build/tidemill")
    given = parser.parse_args()
    program, folder = given.program.resolve(), scratch("attach")
    shutil.copy(BENCH / "attach.lua", folder / "shop.lua")
    attach_questions.write_sales(folder, given.keys)
    run = [program, "run", "-q", "--set", f"keys={given.keys}", "shop.lua"]
    subprocess.run([*run, "--once", "--keep-open", "--set", "rows=1"], cwd=folder, check=True,
                   stderr=subprocess.DEVNULL)
    with open(folder / "log", "wb") as log, \
            subprocess.Popen([*run, "--set", f"rate={given.rate}"], cwd=folder, stderr=log) as job:
        try:
            measure(program, folder, given.keys, given.rounds)
        except Failure as failure:
            say(str(failure))
            return 1
        finally:
            job.terminate()
    return 0


if __name__ == "__main__":
    sys.exit(main())
