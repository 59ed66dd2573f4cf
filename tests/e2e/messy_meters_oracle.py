"""The rules of v2 for counters and states, with fractions, from docs/reference/operators/meters.md.

Unlike the engine, these functions see all readings at once, and look ahead."""
import collections
import itertools
from collections.abc import Callable, Iterable, Iterator
from fractions import Fraction

from meters_oracle import Reading, Window

Windows = Callable[[int, int], Iterable[Window]]
Share = tuple[int, int, Fraction, int]  # from, until, amount, the ms that it stands for
LOW, HIGH = Fraction(9, 10), Fraction(11, 10)


def counted(old: int, new: int, rolls_over_at: int) -> int:
    if new >= old:
        return new - old
    return new + (rolls_over_at - old if rolls_over_at and 2 * (old - new) > rolls_over_at else 0)


def counter_shares(readings: list[Reading], max_gap: int, rolls_over_at: int = 0) -> Iterator[Share]:
    readings = [next(same) for _, same in itertools.groupby(readings, key=lambda r: r[0])]
    since, level = readings[0]
    is_late = False  # the reading of `since` was counted only at the next one
    zeroed_from = None  # the level before a fall to 0, while the counter stays there
    wrong_from = None  # the level before a glitch that has been counted

    def share(time: int, amount: int, at: int | None = None) -> Share:
        if at is None and not is_late and time - since <= max_gap:
            return since, time, Fraction(amount), time - since
        return at or time, (at or time) + 1, Fraction(amount), time - since

    waits_from = since
    zeros = 0  # in a row, that are one leap with the reading in hand
    for (time, value), (next_time, after) in itertools.pairwise([*readings[1:], (None, None)]):
        waits_from = time if time - waits_from > max_gap else waits_from
        if wrong_from is None and zeroed_from and LOW * zeroed_from <= value <= HIGH * zeroed_from:
            wrong_from = zeroed_from
        if wrong_from is not None:
            new = max(value, wrong_from)
            yield share(time, new - wrong_from - counted(wrong_from, level, rolls_over_at))
            wrong_from = zeroed_from = None
        elif LOW * level <= value <= HIGH * level or level == 0:
            new, zeroed_from = max(value, level), zeroed_from if value == 0 else None
            yield share(time, new - level)
        else:
            new, amount = value, counted(level, value, rolls_over_at)
            is_glitch = after is not None and after >= LOW * level and (value < level or after < LOW * value)
            is_in_time = after is not None and next_time - waits_from <= max_gap
            if value == after == 0 and is_in_time:
                zeros += 1
                continue
            is_costly, is_repeated, zeros = value < level and amount > level / 10, zeros > 0, 0
            if is_glitch and (is_in_time or is_costly) or is_costly and after is None:
                continue
            wrong_from = level if is_glitch and not is_repeated else None
            zeroed_from = level if value == 0 else None
            if is_costly and not is_in_time:
                yield share(time, amount, at=next_time)
                since, level, is_late, waits_from = time, new, True, next_time
                continue
            yield share(time, amount)
        since, level, is_late, waits_from = time, new, False, time


def state_shares(readings: list[Reading], forget_after: int, end: int) -> Iterator[Share]:
    for (time, value), (next_time, _) in itertools.pairwise([*readings, (end, None)]):
        until = min(next_time, time + forget_after)
        if until > time:
            yield time, until, Fraction(value * (until - time)), until - time


def with_late_states(arrivals: list[tuple[int, int, bool]]) -> list[Reading]:
    """@param arrivals  the watermark before each reading, its time and its value"""
    readings, newest = [], 0
    for watermark, time, value in sorted(arrivals, key=lambda a: max(a[:2])):
        if time >= newest:
            readings.append((max(watermark, time), value))
            newest = time
    return readings


def totals(shares: Iterable[Share], windows_in: Windows) -> dict[Window, tuple[Fraction, Fraction]]:
    """@return for each window: its amount, and the ms that this stands for"""
    found: dict = collections.defaultdict(lambda: (0, 0))
    for start, end, amount, ms in shares:
        for window in windows_in(start, end):
            part = Fraction(min(end, window[1]) - max(start, window[0]), end - start)
            found[window] = found[window][0] + amount * part, found[window][1] + ms * part
    return dict(found)
