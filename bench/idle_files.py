#!/usr/bin/python3
"""The share of a core that files which are done add to an idle job with subfolders and event time.

A job reads the files and then runs on. It is compared with the same job over one file. Each also
gets a new file every second, and at the end an old file grows. Exit code 1 when a record was not
read exactly once, or the files add more than 5 % of a core.
"""
import argparse
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Callable

sys.dont_write_bytecode = True

from harness.places import BENCH, ROOT  # noqa: E402
from harness.programs import TIMEOUT_S, Failure, say, scratch  # noqa: E402

SHARE_MAX = 0.05
SETTLE_S = 15  # three times the job's `idle`, for which a file counts for the watermark
AT_MS, DAY_MS = 1_715_594_400_000, 86_400_000


def path_of(folder: Path, number: int) -> Path:
    return folder / "in" / f"{number // 100:03}" / f"{number % 100:02}"


def add_record(path: Path, at_ms: int) -> None:
    with open(path, "a", encoding="utf-8") as file:
        file.write(f'{{"at":{at_ms}}}\n')


def prepare(files: int, folders: int) -> Path:
    folder = scratch("idle_files")
    for number in range(folders):
        path_of(folder, number).mkdir(parents=True)
    for n in range(files):
        add_record(path_of(folder, n % folders) / f"{n // folders}.json", AT_MS)
    shutil.copy(BENCH / "idle_files.lua", folder)
    return folder


def counted(folder: Path) -> int:
    return sum(json.loads(line)[1] for part in (folder / "out").glob("part-*")
               for line in part.read_text().splitlines())


def wait_for(job: "subprocess.Popen[bytes]", folder: Path, records: int) -> None:
    end = time.monotonic() + TIMEOUT_S
    while counted(folder) < records and job.poll() is None and time.monotonic() < end:
        time.sleep(0.5)
    if counted(folder) != records:
        raise Failure(f"{counted(folder)} of {records} records were counted; see {folder}")


def cpu_s(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def share_of(pid: int, seconds: int, each_second: Callable[[int], None]) -> float:
    before_s, begun = cpu_s(pid), time.monotonic()
    for n in range(seconds):
        each_second(n)
        time.sleep(1)
    return (cpu_s(pid) - before_s) / (time.monotonic() - begun)


def measure(program: Path, files: int, folders: int, seconds: int) -> tuple[float, float]:
    """@return the shares of a core: when idle, and with a new file each second"""
    folder = prepare(files, folders)
    old = path_of(folder, 0)
    with subprocess.Popen([program, "run", "--quiet", "idle_files.lua"], cwd=folder) as job:
        try:
            wait_for(job, folder, files)
            time.sleep(SETTLE_S)
            idle = share_of(job.pid, seconds, lambda _: None)
            fed = share_of(job.pid, seconds,
                           lambda n: add_record(old / f"new{n}.json", AT_MS + DAY_MS * (n + 1)))
            add_record(path_of(folder, folders - 1) / "0.json", AT_MS + DAY_MS * (seconds + 1))
            wait_for(job, folder, files + seconds + 1)
        finally:
            job.terminate()
    shutil.rmtree(folder)
    return idle, fed


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/idle_files.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=Path, default=ROOT / "build" / "tidemill")
    parser.add_argument("--files", type=int, default=1_000_000, help="(default: %(default)s)")
    parser.add_argument("--folders", type=int, default=10_000, help="(default: %(default)s)")
    parser.add_argument("--seconds", type=int, default=30, help="of each measurement")
    options = parser.parse_args()
    program = options.program.absolute()
    one = measure(program, 1, 1, options.seconds)
    many = measure(program, options.files, options.folders, options.seconds)
    for what, base, share in zip(("idle", "a new file each second"), one, many):
        print(f"{what}: {share:.1%} of a core with {options.files:,} files in "
              f"{options.folders:,} folders, {base:.1%} with one file")
    if many[0] - one[0] > SHARE_MAX:
        raise Failure(f"the files add more than {SHARE_MAX:.0%} of a core to an idle job")


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        say(failure)
        sys.exit(1)
