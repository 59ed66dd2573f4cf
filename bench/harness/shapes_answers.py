"""What the jobs of bench/shapes must give, computed in Python from the files of their input.

No row of these jobs depends on the records of another key. So a run over more input than Python
reads in good time is checked on a sample: all records and rows of one key in 100 or 256.
"""
import json
import subprocess
import zlib
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .peer_rows import published_files, published_lines
from .rules_answers import HOUR, MINUTE, Answer, Form, Row, by_time, differs, km

Cells = tuple[Any, ...]
TRACE_GAP, CLICK_WITHIN = 30_000, 10 * MINUTE
KM_DIGITS = 3


def _traces(spans: Iterable[Row]) -> Iterator[Cells]:
    traces = defaultdict(list)
    for span in spans:
        status = next((a["value"] for a in span["attributes"] if a["key"] == "http.status_code"), 0)
        traces[span["trace_id"]].append((span["ts"], status >= 500, span["duration_us"],
                                         span["resource"]["service"]))
    for trace, own in traces.items():
        own.sort()
        first = 0
        for end in range(1, len(own) + 1):
            if end == len(own) or own[end][0] - own[end - 1][0] > TRACE_GAP:
                times, failed, durations, services = zip(*own[first:end])
                yield (trace, len(times), sum(failed), max(durations), len(set(services)),
                       times[0], times[-1] + TRACE_GAP)
                first = end


def _trace_cells(row: list[Any]) -> Cells:
    trace, summary, window = row
    return (trace, *(summary[name] for name in ("spans", "errors", "slowest_us", "services")),
            window["start_ms"], window["end_ms"])


def _trips(positions: Iterable[Row]) -> Iterator[Cells]:
    for (vehicle,), own in by_time(positions, "vehicle").items():
        trip: list[Row] = []
        for e in own:
            if e["speed"] > 0:
                trip.append(e)
            elif trip:
                yield (vehicle, trip[0]["ts"], e["ts"], max(p["speed"] for p in trip),
                       round(sum(map(km, trip, trip[1:])), KM_DIGITS))
                trip = []


def _trip_cells(row: Row) -> Cells:
    return row["vehicle"], row["start"], row["stop"], row["top"], round(row["km"], KM_DIGITS)


def _totals(payments: Iterable[Row]) -> Iterator[Cells]:
    given: dict[str, int] = {}
    sums: Counter[tuple[str, int]] = Counter()
    for e in payments:
        if e["ts"] - given.get(e["id"], 0) > HOUR:
            given[e["id"]] = e["ts"]
            sums[e["account"], e["ts"] - e["ts"] % HOUR] += e["cents"]
    return ((account, cents, start, start + HOUR) for (account, start), cents in sums.items())


def _total_cells(row: list[Any]) -> Cells:
    account, cents, window = row
    return account, cents, window["start_ms"], window["end_ms"]


def _scrub(orders: Iterable[Row]) -> Iterator[Cells]:
    for order in orders:
        del order["user"]["email"], order["debug"]
        address, payment = order["user"]["address"], order["payment"]
        address["country"], payment["card"] = address["country"].upper(), payment["card"][-4:]
        order.update(is_large=payment["cents"] >= 50000, status="exported")
        yield _order_cells(order)


_sorted_json = json.JSONEncoder(sort_keys=True, check_circular=False).encode


def _order_cells(order: Row) -> Cells:
    """A checksum stands for the order, since all orders together would take gigabytes."""
    return order["id"], zlib.crc32(_sorted_json(order).encode())


def _clicks(impressions: Iterable[Row], clicks: Iterable[Row]) -> Iterator[Cells]:
    of_impression = by_time(clicks, "impression")
    for shown in impressions:
        for click in of_impression.get((shown["id"],), ()):
            after_ms = click["ts"] - shown["ts"]
            if abs(after_ms) <= CLICK_WITHIN:
                yield shown["id"], shown["campaign"], shown["bid"], click["user"], after_ms


def _click_cells(row: Row) -> Cells:
    return tuple(row[name] for name in ("impression", "campaign", "bid", "user", "after_ms"))


@dataclass
class Shape:
    streams: tuple[str, ...]  # of generate_shapes.c; each has a folder of the input
    compute: Callable[..., Iterable[Cells]]  # from the records of each stream
    cells: Callable[[Any], Cells]  # of a row of the job
    sample: str  # for grep -E: the keys of the sample, in records and in rows

    def _read(self, folder: Path, is_sample: bool) -> Iterator[Any]:
        if not is_sample:
            return map(json.loads, published_lines(folder))
        found = subprocess.run(["grep", "-hE", self.sample, "/dev/null", *published_files(folder)],
                               env={"LC_ALL": "C"}, stdout=subprocess.PIPE, check=False)
        if found.returncode > 1:
            raise ValueError(f"grep cannot read {folder}")
        return map(json.loads, found.stdout.splitlines())

    def answer(self, folder: Path, is_sample: bool = False) -> Answer:
        records = (self._read(folder / stream, is_sample) for stream in self.streams)
        return {"is_sample": is_sample, "rows": list(self.compute(*records))}

    def check(self, answer: Answer, out: Path, _form: Form) -> str | None:
        return differs(out.name, map(self.cells, self._read(out, answer["is_sample"])),
                       answer["rows"])


UUIDS = '"00[0-9a-f]{6}-'
SHAPES = {
    "traces": Shape(("spans",), _traces, _trace_cells, '"00[0-9a-f]{30}"'),
    "trips": Shape(("vehicles",), _trips, _trip_cells, '"v[0-9]*00"'),
    "totals": Shape(("payments",), _totals, _total_cells, '"a[0-9]*00"'),
    "scrub": Shape(("orders",), _scrub, _order_cells, UUIDS),
    "clicks": Shape(("impressions", "clicks"), _clicks, _click_cells, UUIDS),
}
