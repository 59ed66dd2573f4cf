"""Influx lines: what they cost, compared with the same records as JSON."""
import functools
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .one_worker import OneWorker, prepared
from .report import quantile, ratios
from .words import parts
from .workloads import Result

HOSTS, START_NS = 1000, 1_699_999_200 * 10**9
FORMS = {
    "json": '{"measurement":"cpu","tags":{"cpu":"cpu%d","host":"web-%d","region":"eu-west"},'
            '"fields":{"usage_idle":%r,"usage_user":%r,"threads":%d},"time":%d}\n',
    "influx": "cpu,cpu=cpu%d,host=web-%d,region=eu-west "
              "usage_idle=%r,usage_user=%r,threads=%di %d\n",
}


def usage_of(number: int) -> float:
    return number * 7919 % 9973 / 100


def points(form: str, numbers: range) -> Iterator[str]:
    for i in numbers:
        yield form % (i % 8, i * 31 % HOSTS, i % 701 / 7, usage_of(i), i % 1500,
                      START_NS + i * 10**6)


class Influx(OneWorker):
    name = "influx"
    title = "the load of 1,000 hosts in each minute, from JSON and Influx lines, with one worker"
    variants = list(FORMS)
    base = {"influx": "json"}

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.records = self.sizes.events
        self.inputs = {
            name: prepared(f"points-{name}", self.records, functools.partial(points, form))
            for name, form in FORMS.items()}
        self.total = sum(map(usage_of, range(self.records)))

    def run(self, variant: str) -> Result:
        self.input = self.inputs[variant]
        return super().run(variant)

    def check(self, variant: str, out: Path) -> Result:
        total = sum(float(row) for path in parts(out) for row in path.read_text().split())
        is_right = abs(total - self.total) <= self.total * 1e-9
        return {} if is_right else {"note": f"the rows add up to {total}, not {self.total}"}

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        found = ratios(records, "influx", "json", "cpu_s")
        return [f"lines take {quantile(found, 0.5):.2f} times the CPU of JSON"] if found else []
