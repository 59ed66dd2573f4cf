"""Random jobs of over and ewma, against SQLite.

SQLite says which records are in each record's window, and Python computes the aggregates. Each job
runs as one batch, and out of order in small batches with a kill. Then a much later record must leave
no state of the others.
"""
import dataclasses
import json
import math
import pathlib
import random
import sqlite3
import statistics
import subprocess
import tempfile
from collections.abc import Callable
from typing import Any


import pytest

import running

Event = dict[str, Any]

START = 1_700_000_000_000
SCRIPT = """local mill = require "tidemill"
local job = mill.job("model", { max_error_ratio = 1 })
local keyed = job:file_stream("in", { format = "json", max_records_per_batch = tonumber(mill.arg("n")) })
   :event_time("t", { max_delay = "%dms", idle = "never" }):key_by("k")
local function x(e) return e.fails and error("it fails") or e.x end
local function row(_, r) return { r.record.id, r.result } end
%s
return job
"""


class Near(float):
    """Equals what differs only by the rounding of a square root."""

    def __eq__(self, other: object) -> bool:
        return isinstance(other, (int, float)) and math.isclose(self, other, rel_tol=1e-14)


@dataclasses.dataclass
class Frame:
    """The argument of over, and the same in SQL."""
    code: str
    sql: str
    ttl: float = math.inf


def of_time(size: int) -> Frame:
    return Frame(f'"{size}ms"', f"t RANGE BETWEEN {size} PRECEDING AND CURRENT ROW")


def of_rows(r: random.Random) -> Frame:
    rows, ttl = r.choice([2, 3, 20, 150, "all"]), r.choice([None, 3, 300])
    return Frame(f"{{ rows = {json.dumps(rows)}" + (f', ttl = "{ttl}ms" }}' if ttl else " }"),
                 f"t, id ROWS {'UNBOUNDED' if rows == 'all' else int(rows) - 1} PRECEDING", ttl or math.inf)


# By kind: the field that it reads, and its result for the values that are not missing.
AGGREGATES: dict[str, tuple[str, Callable[[list[Any]], Any]]] = {
    "count": ("id", len),
    "sum": ("x", lambda xs: math.fsum(xs) if xs else None),
    "avg": ("x", lambda xs: math.fsum(xs) / len(xs) if xs else None),
    "stddev": ("x", lambda xs: Near(statistics.stdev(xs)) if xs[1:] else 0 if xs else None),
    "min": ("x", lambda xs: min(xs, default=None)),
    "max": ("x", lambda xs: max(xs, default=None)),
    "distinct": ("u", lambda us: len(set(us))),
    "first": ("u", lambda us: us[0] if us else None),
    "last": ("u", lambda us: us[-1] if us else None),
    "previous": ("u", lambda us: us[-1] if us else None),
}


def make_events(r: random.Random) -> list[Event]:
    """Numbers that rise or fall for long, and long texts, make windows larger than a key's value."""
    steps = r.choice([(0, 1), (0, 0, 0, 5), (1, 2, 3), (1,) * 200 + (700,)])
    keys = r.choice([["hot"], ["hot"] * 30 + [1, 2.5, True], list(range(40))])
    users, padding, gaps = r.choice([3, 60, 5000]), r.choice([0, 0, 150]), r.choice([0, 0.2])
    events, now, level, slope = [], START, 0.0, 1
    for number in range(r.choice([60, 400, 1200])):
        now += r.choice(steps)
        slope = r.choice([-1, 0, 1]) if r.random() < 0.004 else slope
        level += slope * 0.1
        odd = r.choice([1e17, -1e17, 1e-9, r.uniform(-200, 200)]) if r.random() < 0.008 else None
        e = {"id": number, "t": now, "k": r.choice(keys), "x": odd or level,
             "u": f"{r.randrange(users)}{'.' * padding}"}
        if r.random() < gaps:
            del e[r.choice("xu")]
        if r.random() < 0.01:
            e["fails"] = True
        events.append(e)
    return events


def windows_of(events: list[Event], frame: Frame) -> list[tuple[Event, list[Event]]]:
    by_id = {e["id"]: e for e in events}
    base = sqlite3.connect(":memory:")
    base.execute("CREATE TABLE events (id, k, t)")
    base.executemany("INSERT INTO events VALUES (?, ?, ?)",
                     [(e["id"], repr(e["k"]), e["t"]) for e in events])
    found = base.execute(f"""WITH w AS (SELECT *, t - lag(t, 1, t) OVER (PARTITION BY k ORDER BY id) AS pause
                                        FROM events),
        lives AS (SELECT *, sum(pause > ?) OVER (PARTITION BY k ORDER BY id) AS life FROM w)
        SELECT id, json_group_array(id) OVER (PARTITION BY k, life ORDER BY {frame.sql}) FROM lives""",
                         [frame.ttl])
    return [(by_id[own], [by_id[i] for i in sorted(json.loads(ids))]) for own, ids in found]


def result_of(kind: str, own: Event, window: list[Event]) -> Any:
    field, compute = AGGREGATES[kind]
    return compute([e[field] for e in window if field in e and (kind != "previous" or e["id"] < own["id"])])


def counted(events: list[Event], kinds: list[str], needed: str = "id") -> list[Event]:
    """Those that are no dead letters."""
    may_fail = any(AGGREGATES[kind][0] == "x" for kind in kinds)
    return [e for e in events if needed in e and not (may_fail and "fails" in e)]


def reader_of(kind: str) -> str:
    return {"id": "", "x": "x", "u": '"u"'}[AGGREGATES[kind][0]]


def summary(r: random.Random, events: list[Event], frame: Frame) -> tuple[str, dict[int, Any]]:
    kinds = r.sample(list(AGGREGATES), r.choice([2, 10, 10]))
    parts = ", ".join(f"{kind} = mill.{kind}({reader_of(kind)})" for kind in kinds)
    return f'over({frame.code}):summarize {{ {parts} }}', {
        e["id"]: {kind: result for kind in kinds if (result := result_of(kind, e, window)) is not None}
        for e, window in windows_of(counted(events, kinds), frame)}


def single(r: random.Random, events: list[Event], frame: Frame) -> tuple[str, dict[int, Any]]:
    kind = r.choice(list(AGGREGATES))
    needed = "id" if kind in ("first", "last", "previous") else AGGREGATES[kind][0]
    return f'over({frame.code}):{kind.replace("distinct", "count_distinct")}({reader_of(kind)})', {
        e["id"]: result_of(kind, e, window)
        for e, window in windows_of(counted(events, [kind], needed), frame)}


def ewma(events: list[Event], size: int) -> tuple[str, dict[int, Any]]:
    """Gives bounds, since each step rounds. The weights are those of pandas' ewm(halflife=, times=)."""
    bounds = {}
    for e, earlier in windows_of(counted(events, ["avg"], "x"), of_time(10**9)):
        weights = [0.5 ** ((e["t"] - o["t"]) / size) for o in earlier]
        mean = math.fsum(w * o["x"] for w, o in zip(weights, earlier)) / math.fsum(weights)
        error = 1e-12 * max(abs(o["x"]) * (w + 1e-6) for w, o in zip(weights, earlier))
        bounds[e["id"]] = (mean - error, mean + error)
    return f'ewma("{size}ms", x)', bounds


def write_input(folder: pathlib.Path, name: str, events: list[Event]) -> None:
    (folder / "in").mkdir(parents=True, exist_ok=True)
    (folder / "in" / name).write_text("".join(json.dumps(e) + "\n" for e in events))


def check_results(folder: pathlib.Path, stream: int, wanted: dict[int, Any]) -> dict[int, Any]:
    rows = [row for part in running.published(folder, stream) for row in part]
    if sorted(row[0] for row in rows) != sorted(wanted):
        raise running.Wrong(f"stream {stream} has {len(rows)} rows, wanted {len(wanted)}")
    came = {row[0]: row[1] if row[1:] else None for row in rows}
    for number, own in sorted(wanted.items()):
        if not (own[0] <= came[number] <= own[1] if isinstance(own, tuple) else own == came[number]):
            raise running.Wrong(f"stream {stream}, record {number}: came {came[number]}, wanted {own}")
    return came


def check_state_goes(folder: pathlib.Path, options: list[str], expiring: list[bool]) -> None:
    write_input(folder, "2.json", [{"id": -1, "t": START + 10**9, "k": "last", "x": 1, "u": "u"}])
    running.run_once(folder, options)
    export = subprocess.run([running.RELEASE, "state", "model", "--export", "-"], cwd=folder, text=True,
                            capture_output=True, timeout=running.TIMEOUT_S, check=False)
    running.check_exit(export.returncode, export.stderr)
    keys = [line["key"] for line in map(json.loads, export.stdout.splitlines())
            if "key" in line and expiring[int(line["operator"][1:])]]
    if keys != ["last"] * sum(expiring):
        raise running.Wrong(f"these keys have a state: {keys}")


def one(seed: int) -> str | None:
    r = random.Random(seed)
    events, disorder = make_events(r), r.choice([0, 4, 90])
    sizes = [r.choice([1, 30, 250, 250, 600]) for _ in range(3)]
    frames = [of_time(sizes[0]), of_time(sizes[1]), of_rows(r), of_rows(r)]
    streams = [make(r, events, frame) for make, frame in zip([summary, single] * 2, frames)]
    streams.append(ewma(events, sizes[2]))
    script = SCRIPT % (disorder, "\n".join(f'keyed:{code}:named("s{i}"):map(row):to_files("out{i}")'
                                           for i, (code, _) in enumerate(streams)))
    small = ["--set", f"n={len(events) // r.choice([3, 12, 30])}", "--jit", r.choice(["on", "off"]),
             "--option", f"workers={r.randint(1, 3)}"]
    with tempfile.TemporaryDirectory() as name:
        whole, cut = pathlib.Path(name, "whole"), pathlib.Path(name, "cut")
        write_input(whole, "1.json", events)
        write_input(cut, "1.json", running.in_disorder(events, disorder, seed))
        try:
            for folder in whole, cut:
                (folder / "job.lua").write_text(script)
            running.run_once(whole, ["--set", "n=1000000"])
            running.run_with_kill(cut, small, r.choice(running.FAILPOINTS[:2]), r.randint(2, 3))
            for i, (_, wanted) in enumerate(streams):
                check_results(cut, i, check_results(whole, i, wanted))
            check_state_goes(cut, small, [True, True, *(f.ttl < math.inf for f in frames[2:]), True])
        except running.Wrong as wrong:
            return f"{wrong}\n{script}"
    return None


@pytest.mark.seeds(gate=4, full=40, slow=500)
def test_trailing_windows_equal_sql(seed):
    if failure := one(seed):
        pytest.fail(failure, pytrace=False)
