"""The increase of counters: what it costs, compared with their last reading."""
import math
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .one_worker import FILES, OneWorker, prepared
from .report import quantile, ratios
from .words import parts
from .workloads import Result

METERS = 1000
START_MS, PERIOD_MS, HOUR_MS = 1_699_999_200_000, 10_000, 3_600_000


def time_of(meter: int, number: int) -> int:
    return START_MS + number * PERIOD_MS + meter * 7919 % PERIOD_MS


def counted(meter: int, number: int) -> int:
    return number * (1 + meter % 9)


def readings(rounds: range) -> Iterator[str]:
    """In each round, each meter sends a reading."""
    for i in rounds:
        for m in range(METERS):
            yield f'{{"meter":"meter-{m}","ts":{time_of(m, i)},"wh":{counted(m, i)},"watts":{i % 900}}}\n'


class Meters(OneWorker):
    name = "meters"
    title = "the increase and the last reading of 1,000 meters in each hour, with one worker"
    variants = ["last", "increase"]
    base = {"increase": "last"}

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.rounds = max(self.sizes.events // METERS, FILES)
        self.records = METERS * self.rounds
        self.input = prepared(self.name, self.rounds, readings)

    def check(self, variant: str, out: Path) -> Result:
        total = math.fsum(float(row) for path in parts(out) for row in path.read_bytes().split())
        per_hour = HOUR_MS // PERIOD_MS
        ends = range(per_hour - 1, self.rounds - 1, per_hour) if variant == "last" else []
        wanted = sum(counted(m, i) for m in range(METERS) for i in [*ends, self.rounds - 1])
        return {} if abs(total - wanted) < 1e-3 else {"note": f"the rows add up to {total}, not {wanted}"}

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        found = ratios(records, "increase", "last", "cpu_s")
        return [f"increase takes {quantile(found, 0.5):.2f} times the CPU of last"] if found else []
