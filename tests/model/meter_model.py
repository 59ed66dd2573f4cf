"""Windows with aggregates of counters and gauges (docs/reference/operators/meters.md)."""
import pathlib
import sys

from law_model import by_key
from model import Operator, Row

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))
from meters_oracle import ROUNDED, Meter, aligned, rounded  # noqa: E402

__all__ = ["ROUNDED", "Meter", "Windows"]


class Windows(Operator):
    """`meters` has a Meter and a function of a value for each field of a row. With `counts`, a row also
    has the number of records, as `n`. Results are rounded."""

    def step(self, _: object, rows: list[Row]) -> list[Row]:
        out, windows_in = [], aligned(self.size, self.slide)
        for key, its in by_key(rows):
            results: dict[tuple[int, int], dict[str, int]] = {}
            for name, (meter, f) in self.meters.items():
                readings = [(row.time, f(row.value)) for row in its if f(row.value) is not None]
                for window, value in meter.results(readings, windows_in).items():
                    results.setdefault(window, {"n": 0} if self.counts else {})[name] = rounded(value)
            for window in (w for row in its * self.counts for w in windows_in(row.time, row.time + 1)):
                results.setdefault(window, {"n": 0})["n"] += 1
            out += [Row(key, fields["value"] if "value" in fields else fields,
                        {"start_ms": start, "end_ms": end}, end - 1)
                    for (start, end), fields in results.items()]
        return out
