"""Workloads that run the script of their name with one worker, on files of JSON that they make."""
from collections.abc import Callable, Iterable
from pathlib import Path

from . import machine
from .places import BENCH, DATA
from .programs import run, say, scratch
from .words import replace_whole
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, add_rates

FILES = 20


def prepared(name: str, count: int, lines_of: Callable[[range], Iterable[str]]) -> Path:
    """@param lines_of: gives the lines of a file, which has a part of range(count)"""
    folder = DATA / f"{name}-{count}"

    def make(into: Path) -> None:
        say(f"making {folder.name}")
        into.mkdir()
        for n in range(FILES):
            with open(into / f"{n:03}.json", "w", encoding="ascii") as file:
                file.writelines(lines_of(range(n * count // FILES, (n + 1) * count // FILES)))

    replace_whole(folder, make)
    return folder


class OneWorker(Workload):
    """`prepare` sets `measure`, `input` and `records`. The script gets the variant as `what`."""
    measures = [CPU, MEMORY]
    measure: Path
    input: Path
    records: int

    def check(self, variant: str, out: Path) -> Result:
        raise NotImplementedError

    def run(self, variant: str) -> Result:
        folder = scratch(self.name)
        machine.warm(sorted(self.input.iterdir()))
        result: Result = run(self.measure, folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--cut", "time",
            "--data", folder / "data", "--set", f"input={self.input}",
            "--set", f"output={folder / 'out'}", "--set", f"what={variant}",
            "--option", "workers=1", BENCH / f"{self.name}.lua"])
        add_rates(result, self.records)
        if "note" not in result:
            result.update(self.check(variant, folder / "out"))
        return result
