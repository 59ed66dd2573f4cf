"""Aggregates of counters and gauges, computed with fractions from docs/reference/operators/meters.md."""
import collections
import itertools
import math
from collections.abc import Callable, Iterable, Iterator
from fractions import Fraction
from typing import Any, NamedTuple

Reading = tuple[int, Any]  # time, value
Window = tuple[int, int]


class Meter(NamedTuple):
    kind: str
    max_gap: int = 3600000
    rolls_over_at: int = 0
    is_line: bool = False
    unit: int = 1000

    def options(self) -> str:
        """As a script writes them."""
        unit = {"rate": "per", "integral": "unit", "time_in": "unit"}.get(self.kind)
        return "{ " + ", ".join([
            f'max_gap = "{self.max_gap}ms"', *[f'{unit} = "{self.unit}ms"'] * bool(unit),
            *[f"rolls_over_at = {self.rolls_over_at}"] * bool(self.rolls_over_at),
            *['between = "line"'] * self.is_line]) + " }"

    def is_counter(self) -> bool:
        return self.kind in ("increase", "rate")

    def intervals(self, readings: Iterable[Reading]) -> Iterator[tuple[int, int, Fraction, Fraction]]:
        """@return for each known interval: its times, and the heights of what is under it"""
        moments = [(time, [Fraction(value) for _, value in same]) for time, same in
                   itertools.groupby(sorted(readings, key=lambda r: r[0]), key=lambda r: r[0])]
        for (start, before), (end, after) in itertools.pairwise(moments):
            if end - start > self.max_gap:
                continue
            if self.is_counter():
                a, b = before[0], after[0]
                rolls = self.rolls_over_at and a - b > Fraction(self.rolls_over_at, 2)
                slope = (b - a if b >= a else b - a + self.rolls_over_at if rolls else b) / (end - start)
                yield start, end, slope, slope
            else:
                yield start, end, before[-1], after[0] if self.is_line else before[-1]

    def results(self, readings: Iterable[Reading],
                windows_in: Callable[[int, int], Iterable[Window]]) -> dict[Window, Fraction]:
        """@param windows_in gives the windows that overlap the time between its arguments"""
        area: dict[Window, Fraction] = collections.defaultdict(Fraction)
        known: dict[Window, int] = collections.defaultdict(int)
        for start, end, first, last in self.intervals(readings):
            for window in windows_in(start, end):
                a, b = max(start, window[0]), min(end, window[1])
                middle = Fraction(a + b - 2 * start, 2 * (end - start))
                area[window] += (first + (last - first) * middle) * (b - a)
                known[window] += b - a
        return {window: area[window] * {
            "increase": Fraction(1), "rate": Fraction(self.unit, ms), "time_avg": Fraction(1, ms),
        }.get(self.kind, Fraction(1, self.unit)) for window, ms in known.items()}


def aligned(size: int, slide: int) -> Callable[[int, int], list[Window]]:
    return lambda start, end: [(at, at + size)
                               for at in range((end - 1) // slide * slide, start - size, -slide)]


ROUNDED = "math.floor(%s * 8 + 0.3183)"


def rounded(value: Fraction) -> int:
    """As ROUNDED does. Results are simple fractions, so no rounding error reaches a border."""
    return math.floor(value * 8 + Fraction(3183, 10000))
