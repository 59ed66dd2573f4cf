#!/usr/bin/python3
"""One of ten branches with state changes: the CPU time of `reload --rebuild` and `reload --since`.

Then a comment changes: the time of a plain reload of the running job, also with an older program.
Exit code 1 when a table is wrong, or the rebuild has changed one of the other nine states.
"""
import argparse
import contextlib
import json
import random
import resource
import shutil
import sqlite3
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True

from harness.places import BENCH, ROOT  # noqa: E402
from harness.programs import Failure, say, scratch  # noqa: E402

SCRIPT = (BENCH / "rebuild.lua").read_text(encoding="utf-8")
RELOADS = 21


def ask(program: Path, folder: Path, *words: str) -> str:
    done = subprocess.run([program, *words], cwd=folder, capture_output=True, text=True,
                          check=False)
    if done.returncode != 0:
        raise Failure(f"tidemill {' '.join(words)} failed:\n{done.stderr}")
    return done.stdout


def prepare(program: Path, events: list[tuple[int, int]]) -> Path:
    folder = scratch("rebuild")
    (folder / "in").mkdir()
    with open(folder / "in" / "1.json", "w", encoding="utf-8") as file:
        file.writelines(f'{{"key":{key},"value":{value}}}\n' for key, value in events)
    (folder / "job.lua").write_text(SCRIPT, encoding="utf-8")
    ask(program, folder, "run", "--once", "--keep-open", "job.lua")
    return folder


def check_tables(folder: Path, events: list[tuple[int, int]]) -> None:
    for branch in range(10):
        sums: dict[int, int] = {}
        wanted = {}
        for key, given in events:
            value = given + branch if branch else given * 2
            sums[key] = sums.get(key, 0) + value
            if value % 1000 == 0:
                wanted[key] = sums[key]
        with contextlib.closing(sqlite3.connect(folder / "job.db")) as db:
            exists = db.execute(f"PRAGMA table_info(b{branch})").fetchall()  # with its first row
            came = dict(db.execute(f"SELECT key, sum FROM b{branch}")) if exists else {}
        if came != wanted:
            raise Failure(f"the table b{branch} is wrong; see {folder}")


def kept_states(program: Path, folder: Path) -> list[str]:
    """An export tells all that is stored of a key."""
    lines = ask(program, folder, "state", "rebuild", "--export", "-").splitlines()
    return [line for line in lines if "key" in (e := json.loads(line)) and e["operator"] != "b0"]


def children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def change_cpu_s(program: Path, events: list[tuple[int, int]], *words: str) -> float:
    """The job is stopped, so the command and its children do all the work."""
    folder = prepare(program, events)
    before = kept_states(program, folder)
    (folder / "job.lua").write_text(SCRIPT.replace("value * 1", "value * 2"), encoding="utf-8")
    begun = children_cpu_s()
    ask(program, folder, "reload", "rebuild", *words)
    cpu_s = children_cpu_s() - begun
    check_tables(folder, events)
    if "--rebuild" in words and (not before or kept_states(program, folder) != before):
        raise Failure(f"the other nine states have not kept their bytes; see {folder}")
    shutil.rmtree(folder)
    return cpu_s


def plain_reload_s(program: Path, events: list[tuple[int, int]]) -> float:
    folder = prepare(program, events)
    times = []
    with subprocess.Popen([program, "run", "job.lua"], cwd=folder,
                          stderr=subprocess.DEVNULL) as job:
        try:
            while job.poll() is None and not (folder / ".tidemill/rebuild/control.sock").exists():
                time.sleep(0.05)
            for n in range(RELOADS):
                (folder / "job.lua").write_text(f"-- {n}\n{SCRIPT}", encoding="utf-8")
                begun = time.monotonic()
                ask(program, folder, "reload", "rebuild")
                times.append(time.monotonic() - begun)
        finally:
            job.terminate()
    shutil.rmtree(folder)
    return statistics.median(times)


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/rebuild.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=Path, default=ROOT / "build" / "tidemill")
    parser.add_argument("--older", type=Path, metavar="PROGRAM", help="for the plain reload")
    parser.add_argument("--records", type=int, default=2_000_000, help="(default: %(default)s)")
    parser.add_argument("--keys", type=int, default=10_000, help="(default: %(default)s)")
    options = parser.parse_args()
    program, r = options.program.absolute(), random.Random(51)
    events = [(r.randrange(options.keys), r.randrange(1000)) for _ in range(options.records)]
    since_s = change_cpu_s(program, events, "--since", "all", "--yes")
    rebuild_s = change_cpu_s(program, events, "--rebuild")
    print(f"reload --since all: {since_s:.2f} s of CPU")
    print(f"reload --rebuild: {rebuild_s:.2f} s of CPU, which is {rebuild_s / since_s:.0%} of that")
    for each in [program, *([options.older] if options.older else [])]:
        median_s = plain_reload_s(each.absolute(), events)
        print(f"a reload that changes no meaning: {1000 * median_s:.0f} ms with {each}")


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        say(failure)
        sys.exit(1)
