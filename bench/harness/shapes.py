"""What else the jobs of bench/shapes cost: with ten times the input, and on the disk of a quiet
job. rules.py has their speed."""
import contextlib
import itertools
import mmap
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from .growth import TENTH_MEASURES, bound_notes, with_growth
from .peer_rows import published_files
from .programs import Failure, call, run, scratch
from .report import Measure
from .rules import EVENTS_A_RECORD, Input, run_job, script_command
from .shapes_answers import SHAPES
from .workloads import Result, Workload

WORKERS = 2
RECORDS_A_SECOND = 1_000  # in the times of generate_shapes.c too
FIRST_TIME = "2025-06-15T15:06:40Z"  # of generate_shapes.c
HOUR_S = 3_600


class ShapesGrowth(Workload):
    name = "shapes_growth"
    title = "the five shapes, and a tenth of their input; batches of 8 MiB, 2 workers"
    variants = list(SHAPES)
    measures = TENTH_MEASURES

    def prepare(self) -> None:
        self.runs = self.sizes.growth_runs

    def _once(self, name: str, count: int) -> Result:
        data = Input(self.build, name, count, is_sample=True)
        return {**run_job(self.build, data, "script", WORKERS), "records": count}

    def run(self, variant: str) -> Result:
        tenth = max(self.sizes.events // 10, 1)
        small = self._once(variant, tenth)
        return small if "note" in small else with_growth(self._once(variant, 10 * tenth), small)

    def notes(self, records: list[Result]) -> list[str]:
        return bound_notes(records)


def _seconds_of(path: Path, seconds: int) -> Iterator[bytes]:
    """Divide the lines of a file evenly."""
    with open(path, "rb") as file:
        count = sum(1 for _ in file)
        file.seek(0)
        for n in range(seconds):
            yield b"".join(itertools.islice(file, (n + 1) * count // seconds - n * count // seconds))


def _bytes_on_disk(folder: Path) -> int:
    """In whole pages, as Linux counts what a process writes."""
    return sum(-(-path.stat().st_size // mmap.PAGESIZE) * mmap.PAGESIZE
               for path in published_files(folder))


class ShapesDisk(Workload):
    name = "shapes_disk"
    title = "what a running job writes besides its outputs, at 1,000 records a second; 2 workers"
    variants = list(SHAPES)
    measures = [Measure("seconds", "batches of 1 s", digits=0),
                Measure("output_bytes", "MB of output", scale=1e-6, digits=1),
                Measure("other_bytes", "MB besides", scale=1e-6, digits=1),
                Measure("bytes_an_hour", "MB an hour", scale=1e-6, digits=0)]

    def prepare(self) -> None:
        self.runs = self.sizes.growth_runs

    def _feed(self, job: Future[Result], data: Input, folder: Path, seconds: int) -> None:
        """Append each second's records to the job's files, and run its batch."""
        place = ["--data", folder / "data"]
        while not job.done():
            with contextlib.suppress(Failure):
                call([self.build.tidemill, "health", *place])
                break
            time.sleep(0.02)
        files = published_files(data.folder)
        try:
            for pieces in zip(*(_seconds_of(path, seconds) for path in files)):
                for path, piece in zip(files, pieces):
                    with open(folder / "input" / path.relative_to(data.folder), "ab") as file:
                        file.write(piece)
                call([self.build.tidemill, "advance", "--quiet", *place])
        finally:
            call([self.build.tidemill, "stop", "--quiet", *place])

    def run(self, variant: str) -> Result:
        seconds = max(self.sizes.events // EVENTS_A_RECORD // RECORDS_A_SECOND, 1)
        data = Input(self.build, variant, seconds * RECORDS_A_SECOND, is_sample=True)
        folder = scratch(self.name)
        for stream in data.folder.iterdir():
            (folder / "input" / stream.name).mkdir(parents=True)
        command = [*script_command(self.build, data, folder, folder / "input", WORKERS),
                   "--option", "batch=1s"]
        with ThreadPoolExecutor() as thread:
            job = thread.submit(run, self.build.measure(), folder,
                                [*command, "--clock", "manual", "--clock-start", FIRST_TIME])
            try:
                self._feed(job, data, folder, seconds)
            except Failure as e:
                return {"note": str(e), **job.result()}
        result, output = job.result(), _bytes_on_disk(folder / "out")
        if "note" in result:
            return result
        if result["written_bytes"] == 0:
            raise Failure(f"Linux does not count what is written to {folder}; it needs a disk")
        other = result["written_bytes"] - output
        ending = run(self.build.measure(), folder, [*command, "--once"])  # closes the windows
        if "note" in ending:
            return ending
        return data.judged({**result, "seconds": seconds, "output_bytes": output,
                            "other_bytes": other, "bytes_an_hour": other * HOUR_S // seconds},
                           folder / "out", "script")
