"""Sums of decimals in windows: what they cost, compared with those of floats."""
import decimal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .one_worker import OneWorker, prepared
from .report import quantile, ratios
from .words import parts
from .workloads import Result

SHOPS, START_MS = 1000, 1_699_999_200_000


def cents_of(number: int) -> int:
    return number * 7919 % 99991


def sales(numbers: range) -> Iterator[str]:
    for i in numbers:
        yield f'{{"shop":"shop-{i * 31 % SHOPS}","ts":{START_MS + i},"price":{cents_of(i) / 100:.2f}}}\n'


class Decimals(OneWorker):
    name = "decimals"
    title = "the sales of 1,000 shops in each minute, as floats and as decimals, with one worker"
    variants = ["floats", "decimals"]
    base = {"decimals": "floats"}

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.records = self.sizes.events
        self.input = prepared(self.name, self.records, sales)
        self.total = decimal.Decimal(sum(map(cents_of, range(self.sizes.events)))) / 100

    def check(self, variant: str, out: Path) -> Result:
        total = sum(decimal.Decimal(row) for path in parts(out) for row in path.read_text().split())
        is_right = abs(total - self.total) <= (0 if variant == "decimals" else 0.001)
        return {} if is_right else {"note": f"the rows add up to {total}, not {self.total}"}

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        found = ratios(records, "decimals", "floats", "cpu_s")
        return [f"decimals take {quantile(found, 0.5):.2f} times the CPU of floats"] if found else []
