"""Checks the rows that other engines wrote, against the same answers as tidemill's rows.

Each check returns what is wrong, or None.
"""
import csv
import json
from collections import Counter
from collections.abc import Iterator, Mapping
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from nexmark_answers import difference

DELAY_MS = 60_000  # of the watermark in scripts/ads.lua

# Nexmark: Flink's name of a column of tests/nexmark/queries.sql, where it has another one.
RENAMED = {
    "q4": {"key": "id", "value": "final"},
    "q15": {"start_ms": "day"},
    "q16": {"key": "channel", "start_ms": "day"},
    "q17": {"key": "auction", "start_ms": "day"},
    "q19": {"rank": "rank_number"},
    "q20": {"auction.id": "auction"},
}
# Columns that are not compared. Flink may choose any of several bids that tie, and its q16 gives
# only the minute of the last bid.
IGNORED = {
    "q9": {"bid.bidder", "bid.extra"},
    "q16": {"last"},
    "q18": {"price", "channel", "url", "extra"},
    "q19": {"bidder", "channel", "url", "dateTime", "extra"},
}
AVERAGES = {("q4", "value"), ("q17", "avg_price")}  # Flink rounds an average of integers down
TIMES = {"stime", "starttime", "endtime", "start_ms"}  # Flink writes them as text


def published_files(folder: Path) -> list[Path]:
    """Names that begin with a dot or an underscore are unfinished files and metadata."""
    return [path for path in sorted(folder.rglob("*")) if path.is_file()
            and not any(name[0] in "._" for name in path.relative_to(folder).parts)]


def published_lines(folder: Path) -> Iterator[str]:
    for path in published_files(folder):
        with open(path, encoding="utf-8") as file:
            yield from file


def _check_csv(folder: Path, wanted: Counter[Any], allowed: Counter[Any]) -> str | None:
    """All of `wanted` must be there once. Rows of `allowed` may be there once."""
    try:
        rows = Counter(tuple(row) for row in csv.reader(published_lines(folder)))
    except (ValueError, csv.Error) as e:
        return f"rows that cannot be read: {e}"
    return difference(rows - allowed, wanted)


def check_words(folder: Path, counts: Mapping[str, int]) -> str | None:
    """Lines "word,count"."""
    return _check_csv(folder, Counter((word, str(n)) for word, n in counts.items()), Counter())


def check_views(folder: Path, views: Mapping[tuple[str, int], int],
                closes_all_windows: bool) -> str | None:
    """Lines "campaign,start_ms,views". An engine that does not close all windows at the end of
    its input may leave out those that the watermark has not passed."""
    open_from = max(start for _, start in views) - DELAY_MS
    wanted: Counter[Any] = Counter()
    allowed: Counter[Any] = Counter()
    for (campaign, start), count in views.items():
        rows = wanted if closes_all_windows or start < open_from else allowed
        rows[campaign, str(start), str(count)] = 1
    return _check_csv(folder, wanted, allowed)


def _comparable(query: str, name: str, value: Any) -> Any:
    if name in TIMES and isinstance(value, str):
        return round(datetime.fromisoformat(value).replace(tzinfo=timezone.utc).timestamp() * 1000)
    if (query, name) in AVERAGES:
        return int(value)
    return round(value, 3) if isinstance(value, float) else value  # Flink computes in decimals


def _member(row: dict[str, Any], query: str, name: str) -> Any:
    """Flink calls "bid.extra" either bid_extra or extra."""
    name = RENAMED.get(query, {}).get(name, name)
    flat = name.replace(".", "_")
    return row[flat if flat in row else name.rpartition(".")[2]]


def check_nexmark(folder: Path, query: str, names: list[str], answer: Counter[Any]) -> str | None:
    """Lines of JSON from NexmarkSql.java. `names` and `answer` are from nexmark_answers.ask."""
    columns = [(i, name) for i, name in enumerate(names) if name not in IGNORED.get(query, ())]
    wanted: Counter[Any] = Counter()
    for values, count in answer.items():
        wanted[tuple(_comparable(query, name, values[i]) for i, name in columns)] += count
    rows: Counter[Any] = Counter()
    try:
        for row in map(json.loads, published_lines(folder)):
            values = tuple(_comparable(query, name, _member(row, query, name))
                           for _, name in columns)
            rows[values] += row.get("change", 1)
    except (ValueError, TypeError, KeyError) as e:
        return f"rows that cannot be read: {e!r}"
    return difference(rows, wanted)
