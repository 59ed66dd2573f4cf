"""What the jobs fraud, funnel and slo must give, computed in Python from the files of their input.

An answer is made of JSON's values, so that it can be kept beside the input. A check takes it, the
folder with a run's outputs and who ran, and returns what is wrong, or None.
"""
import bisect
import contextlib
import csv
import functools
import json
import math
import re
import sqlite3
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from datetime import datetime
from pathlib import Path
from typing import Any, Literal

from nexmark_answers import difference

from .peer_rows import published_lines

Answer = dict[str, Any]
Row = dict[str, Any]
# The job's script, bench/by_hand, bench/shapes_by_hand.cc, bench/peers/flink
Form = Literal["script", "hand", "cc", "flink"]

MINUTE, HOUR = 60_000, 3_600_000
QUIET, WITHIN, GAP = 10 * MINUTE, 30 * MINUTE, 15 * MINUTE
PERCENTILES = (50, 95, 99)
PERCENTILE_ERROR = 0.01  # of scripts/slo.lua, which keeps a summary of the values


def _rows(folder: Path) -> Iterator[Any]:
    return map(json.loads, published_lines(folder))


def by_time(rows: Iterable[Row], *names: str) -> dict[Any, list[Row]]:
    """The rows of each key. Those with equal times stay in the order of the input."""
    keys = defaultdict(list)
    for row in sorted(rows, key=lambda row: row["ts"]):
        keys[tuple(row[name] for name in names)].append(row)
    return keys


def differs(output: str, came: Iterable[Any], wanted: Iterable[Any],
            allowed: Iterable[Any] = ()) -> str | None:
    """Each row of `allowed` may come once."""
    wrong = difference(Counter(map(tuple, came)) - Counter(map(tuple, allowed)),
                       Counter(map(tuple, wanted)))
    return wrong and f"{output}: {wrong}"


def km(a: Row, b: Row) -> float:
    lat_a, lat_b, lon = map(math.radians, (a["lat"], b["lat"], b["lon"] - a["lon"]))
    return 12742 * math.asin(math.sqrt(math.sin((lat_b - lat_a) / 2) ** 2
                                       + math.cos(lat_a) * math.cos(lat_b)
                                       * math.sin(lon / 2) ** 2))


def fraud(folder: Path) -> Answer:
    """Each payment that breaks a rule, by card and time, before any is suppressed."""
    with open(folder / "rules.csv", encoding="ascii") as file:
        limits = {row["rule"]: int(row["limit"]) for row in csv.DictReader(file)}
    with contextlib.closing(sqlite3.connect(folder / "cards.db")) as database:
        risks = dict(database.execute("SELECT card, risk FROM cards"))
    hits, back = [], limits["velocity"] - 1
    for (card,), payments in by_time(_rows(folder / "tx"), "card").items():
        for i, e in enumerate(payments):
            last = payments[max(i - 1, 0)]
            broken = {"velocity": i >= back and e["ts"] - payments[i - back]["ts"] < MINUTE,
                      "travel": km(last, e) > limits["travel"] * (e["ts"] - last["ts"]) / HOUR,
                      "amount": e["amount"] > limits[f"amount_{risks[card]}"]}
            hits += [(card, rule, e["id"], e["ts"]) for rule in broken if broken[rule]]
    return {"hits": hits}


def check_fraud(answer: Answer, out: Path, form: Form) -> str | None:
    quiet = QUIET + (form == "script")  # drop_duplicates includes the last millisecond
    told: dict[tuple[str, str], int] = {}
    wanted = []
    for card, rule, tx, ts in answer["hits"]:
        if ts - told.get((card, rule), -quiet) >= quiet:
            told[card, rule] = ts
            wanted.append((card, rule, tx, ts))
    return differs("alerts", ((r["card"], r["rule"], r["tx"], r["ts"])
                              for r in _rows(out / "alerts")), wanted)


def _funnels(clicks: list[Row]) -> Iterator[tuple[Row, Row, str]]:
    """Of one user on one product: each view that begins a funnel, its last click, its outcome."""
    i = 0
    while i < len(clicks):
        view = last = clicks[i]
        outcome, i = "viewed", i + 1
        if view["kind"] != "view":
            continue
        while i < len(clicks) and clicks[i]["ts"] < view["ts"] + WITHIN and outcome != "bought":
            if clicks[i]["kind"] == "cart":
                last, outcome = clicks[i], "abandoned"
            elif clicks[i]["kind"] == "purchase" and outcome == "abandoned":
                last, outcome = clicks[i], "bought"
            i += 1
        yield view, last, outcome


def funnel(folder: Path) -> Answer:
    clicks = list(_rows(folder / "clicks"))
    prices = by_time(_rows(folder / "products"), "product")
    funnels = []
    for (user, product), own in by_time(clicks, "user", "product").items():
        for view, last, outcome in _funnels(own):
            changes = prices[product,]
            price = changes[bisect.bisect(changes, last["ts"], key=lambda p: p["ts"]) - 1]["price"]
            funnels.append((user, product, view["ts"], price, outcome))
    sessions: list[list[Any]] = []
    for (user,), own in by_time(clicks, "user").items():
        for i, click in enumerate(own):
            if i == 0 or click["ts"] - own[i - 1]["ts"] > GAP:
                sessions.append([user, 0, click["ts"], 0])
            sessions[-1][1] += 1
            sessions[-1][3] = click["ts"] + GAP
    return {"funnels": funnels, "sessions": sessions, "end": max(c["ts"] for c in clicks)}


def check_funnel(answer: Answer, out: Path, form: Form) -> str | None:
    """By hand, timers in the order of arrival end a funnel. Those that are not due at the end of
    the input wait for the next run, so their rows may be missing."""
    open_from = answer["end"] - WITHIN - MINUTE if form == "hand" else math.inf
    wanted: list[Any] = []
    allowed: list[Any] = []
    for row in answer["funnels"]:
        (wanted if row[4] == "bought" or row[2] < open_from else allowed).append(row)
    funnels = ((r["user"], r["product"], r["start"], r["price"], r["outcome"])
               for r in _rows(out / "funnel"))
    sessions = ((user, n, w["start_ms"], w["end_ms"]) for user, n, w in _rows(out / "sessions"))
    return (differs("funnel", funnels, wanted, allowed)
            or differs("sessions", sessions, answer["sessions"]))


@functools.cache
def _minute_of(text: str) -> int:
    return int(datetime.strptime(f"{text} +0000", "[%d/%b/%Y:%H:%M %z").timestamp()) * 1000


def _burn(statuses: dict[int, Counter[bool]], end: int, minutes: int) -> float:
    both = sum((statuses.get(end - n * MINUTE, Counter()) for n in range(1, minutes + 1)),
               Counter[bool]())
    return 1000 * both[True] / both.total()


def slo(folder: Path) -> Answer:
    took, users = defaultdict(list), defaultdict(set)
    urls: dict[int, Counter[str]] = defaultdict(Counter)
    statuses: dict[int, Counter[bool]] = defaultdict(Counter)
    route_of = functools.cache(lambda url: re.sub("[0-9]+", ":id", url.partition("?")[0]))
    for words in map(str.split, published_lines(folder / "logs")):
        minute, url = _minute_of(words[3][:-3]), words[6]
        took[route_of(url), minute].append(float(words[-1]))
        users[minute - minute % HOUR].add(words[0])
        urls[minute - minute % HOUR][url] += 1
        statuses[minute][int(words[8]) >= 500] += 1
    for values in took.values():
        values.sort()
    ends = sorted({minute + n * MINUTE for minute in statuses for n in range(1, 6)})
    tenth = {hour: counts.most_common(10)[-1][1] for hour, counts in urls.items()}
    return {"latency": [(*key, [values[-(-len(values) * p // 100) - 1] for p in PERCENTILES])
                        for key, values in took.items()],
            "users": [(hour, len(ips)) for hour, ips in users.items()],
            "top": [(hour, {url: n for url, n in counts.items() if n >= tenth[hour]})
                    for hour, counts in urls.items()],  # with all that tie for the last place
            "burn": [(end, _burn(statuses, end, 5), _burn(statuses, end, 60)) for end in ends]}


def _near(came: list[float], wanted: list[float] | None, error: float) -> list[float]:
    """@return `wanted` if the numbers are that near to it; else `came`"""
    is_near = wanted and all(abs(a - b) <= error * b for a, b in zip(came, wanted))
    return wanted if wanted and is_near else came


def _check_latency(answer: Answer, out: Path, error: float) -> str | None:
    exact = {(route, start): values for route, start, values in answer["latency"]}
    came = []
    for route, row, window in _rows(out / "latency"):
        key = route, window["start_ms"]
        came.append((*key, *_near([row[f"p{p}"] for p in PERCENTILES], exact.get(key), error)))
    return differs("latency", came, ((*key, *values) for key, values in exact.items()))


def _check_top(answer: Answer, out: Path) -> str | None:
    counts = dict(answer["top"])
    came = []
    for _, places, window in _rows(out / "top"):
        hour, urls = window["start_ms"], {p.get("url") or p["key"]: p["n"] for p in places}
        if not urls.items() <= counts.get(hour, {}).items():
            return f"top: wrong counts in {urls}"
        came.append((hour, *urls.values()))
    return differs("top", came, ((hour, *sorted(urls.values(), reverse=True)[:10])
                                 for hour, urls in counts.items()))


def _check_burn(answer: Answer, out: Path) -> str | None:
    exact = {end: rates for end, *rates in answer["burn"]}
    came = ((r["at"], *_near([r["short"], r["long"]], exact.get(r["at"]), 1e-9), r["page"])
            for r in _rows(out / "burn"))
    return differs("burn", came, ((at, *rates, min(rates) > 14.4) for at, rates in exact.items()))


def check_slo(answer: Answer, out: Path, form: Form) -> str | None:
    users: dict[int, int] = {}  # an hour comes again and again, as its count grows
    for _, n, window in _rows(out / "users"):
        users[window["start_ms"]] = max(n, users.get(window["start_ms"], 0))
    return (_check_latency(answer, out, PERCENTILE_ERROR if form == "script" else 0)
            or differs("users", users.items(), answer["users"])
            or _check_top(answer, out) or _check_burn(answer, out))
