"""Sums of decimals in windows: what they cost, compared with those of floats."""
import decimal
from pathlib import Path
from typing import Any

from . import machine
from .places import BENCH, DATA
from .programs import run, say, scratch
from .report import quantile, ratios
from .words import parts, replace_whole
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, add_rates

SCRIPT = BENCH / "decimals.lua"
SHOPS, FILES, START_MS = 1000, 20, 1_699_999_200_000


def cents_of(number: int) -> int:
    return number * 7919 % 99991


def prepared(count: int) -> Path:
    folder = DATA / f"decimals-{count}"

    def make(into: Path) -> None:
        say(f"making {folder.name}")
        into.mkdir()
        for n in range(FILES):
            with open(into / f"{n:03}.json", "w", encoding="ascii") as file:
                file.writelines(
                    f'{{"shop":"shop-{i * 31 % SHOPS}","ts":{START_MS + i},'
                    f'"price":{cents_of(i) / 100:.2f}}}\n'
                    for i in range(n * count // FILES, (n + 1) * count // FILES))

    replace_whole(folder, make)
    return folder


class Decimals(Workload):
    name = "decimals"
    title = "the sales of 1,000 shops in each minute, as floats and as decimals, with one worker"
    variants = ["floats", "decimals"]
    base = {"decimals": "floats"}
    measures = [CPU, MEMORY]

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.input = prepared(self.sizes.events)
        self.total = decimal.Decimal(sum(map(cents_of, range(self.sizes.events)))) / 100

    def run(self, variant: str) -> Result:
        folder = scratch(self.name)
        machine.warm(sorted(self.input.iterdir()))
        result: Result = run(self.measure, folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--cut", "time",
            "--data", folder / "data", "--set", f"input={self.input}",
            "--set", f"output={folder / 'out'}", "--set", f"what={variant}",
            "--option", "workers=1", SCRIPT])
        add_rates(result, self.sizes.events)
        if "note" not in result:
            result.update(self.check(variant, folder / "out"))
        return result

    def check(self, variant: str, out: Path) -> Result:
        total = sum(decimal.Decimal(row) for path in parts(out) for row in path.read_text().split())
        is_right = abs(total - self.total) <= (0 if variant == "decimals" else 0.001)
        return {} if is_right else {"note": f"the rows add up to {total}, not {self.total}"}

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        found = ratios(records, "decimals", "floats", "cpu_s")
        return [f"decimals take {quantile(found, 0.5):.2f} times the CPU of floats"] if found else []
