"""The increase of counters: what it costs, compared with their last reading."""
import math
from pathlib import Path
from typing import Any

from . import machine
from .places import BENCH, DATA
from .programs import run, say, scratch
from .report import quantile, ratios
from .words import parts, replace_whole
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, add_rates

SCRIPT = BENCH / "meters.lua"
METERS, FILES = 1000, 20
START_MS, PERIOD_MS, HOUR_MS = 1_699_999_200_000, 10_000, 3_600_000


def time_of(meter: int, number: int) -> int:
    return START_MS + number * PERIOD_MS + meter * 7919 % PERIOD_MS


def counted(meter: int, number: int) -> int:
    return number * (1 + meter % 9)


def prepared(rounds: int) -> Path:
    """In each round, each meter sends a reading."""
    folder = DATA / f"meters-{rounds}"

    def make(into: Path) -> None:
        say(f"making {folder.name}")
        into.mkdir()
        for n in range(FILES):
            with open(into / f"{n:03}.json", "w", encoding="ascii") as file:
                file.writelines(
                    f'{{"meter":"meter-{m}","ts":{time_of(m, i)},"wh":{counted(m, i)},"watts":{i % 900}}}\n'
                    for i in range(n * rounds // FILES, (n + 1) * rounds // FILES) for m in range(METERS))

    replace_whole(folder, make)
    return folder


class Meters(Workload):
    name = "meters"
    title = "the increase and the last reading of 1,000 meters in each hour, with one worker"
    variants = ["last", "increase"]
    base = {"increase": "last"}
    measures = [CPU, MEMORY]

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.rounds = max(self.sizes.events // METERS, FILES)
        self.input = prepared(self.rounds)

    def run(self, variant: str) -> Result:
        folder = scratch(self.name)
        machine.warm(sorted(self.input.iterdir()))
        result: Result = run(self.measure, folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--cut", "time",
            "--data", folder / "data", "--set", f"input={self.input}",
            "--set", f"output={folder / 'out'}", "--set", f"what={variant}",
            "--option", "workers=1", SCRIPT])
        add_rates(result, METERS * self.rounds)
        if "note" not in result:
            result.update(self.check(variant, folder / "out"))
        return result

    def check(self, variant: str, out: Path) -> Result:
        total = math.fsum(float(row) for path in parts(out) for row in path.read_bytes().split())
        per_hour = HOUR_MS // PERIOD_MS
        ends = range(per_hour - 1, self.rounds - 1, per_hour) if variant == "last" else []
        wanted = sum(counted(m, i) for m in range(METERS) for i in [*ends, self.rounds - 1])
        return {} if abs(total - wanted) < 1e-3 else {"note": f"the rows add up to {total}, not {wanted}"}

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        found = ratios(records, "increase", "last", "cpu_s")
        return [f"increase takes {quantile(found, 0.5):.2f} times the CPU of last"] if found else []
