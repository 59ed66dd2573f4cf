"""Random jobs of with_previous, against SQLite and Python's time zones.

A job writes the results of its windows to one table, and with their earlier results to another.
The second must equal a join of the first with itself. Each job runs out of order in small batches,
with a kill, and in two runs. Then a much later record must leave no state of the others.
"""
import dataclasses
import datetime
import json
import pathlib
import random
import sqlite3
import subprocess
import tempfile
import zoneinfo
from typing import Any

import pytest

import running

MINUTE, HOUR, DAY = 60_000, 3_600_000, 86_400_000
MS = {"m": MINUTE, "h": HOUR, "d": DAY, "w": 7 * DAY}

SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("model")
local zones = { %s }
local results = job:file_stream("in", { format = "json", max_records_per_batch = tonumber(mill.arg("n")) })
   :event_time("t", { max_delay = "%dms", idle = "forever", max_jump = "9000d" }):key_by("k")
   :%s:sum("x"):filter(|k, x| -> x %% 7 ~= 3 or k:sub(1, 3) == "all")
local function save(rows, name)
   rows:map(|k, r, w| -> { k = k, s = w.start_ms, e = w.end_ms, x = r.value, p = r.previous or -1 })
      :to_sqlite { file = "out.db", table = name, key = { "k", "s" }, create = true }
end
save(results:map_values(x -> { value = x }), "plain")
save(results:with_previous(%s):named("back"), "beside")
return job
"""

# Days on which the clocks change: by an hour, at midnight, and by half an hour.
CHANGES = [("Europe/Paris", "2019-03-31"), ("Europe/Paris", "2019-10-27"),
           ("America/Santiago", "2019-09-08"), ("America/Santiago", "2019-04-07"),
           ("America/Havana", "2018-11-04"), ("Australia/Lord_Howe", "2019-04-07"),
           ("Australia/Lord_Howe", "2018-10-07")]
SIZES = {"20m": ["", "1h", "1d"], "40m": ["", "2h", "1d"], "1h": ["", "3h", "1d", "2d"],
         "2h": ["", "4h", "1d"], "6h": ["", "12h", "1d", "1w"], "1d": ["", "2d", "1w"],
         "1w": ["", "2w"], "month": ["", "12months"]}


def ms_of(text: str) -> int:
    return 30 * DAY * int(text[:-6] or 1) if "month" in text else int(text[:-1]) * MS[text[-1]]


@dataclasses.dataclass
class Case:
    window: str
    step: int  # between the starts of windows
    ago: str
    middle: int
    zones: dict[str, str]  # by the last letter of a key; empty: the windows have no calendar
    starts_at: int = 0
    late: int = 0  # how much later than max_delay a record may be


def make_case(r: random.Random) -> Case:
    size = r.choice(list(SIZES))
    zone, date = r.choice(CHANGES)
    middle = int(datetime.datetime.fromisoformat(date + "T00:00+00:00").timestamp()) * 1000
    case = Case("", ms_of(size), r.choice(SIZES[size]), middle, {})
    kind = r.choice(["zone", "zone", "by key", *(["utc", "sliding"] if case.step <= DAY else [])])
    options = []
    if kind in ("zone", "by key"):
        case.zones = {"a": zone, "b": zone if kind == "zone" else "Asia/Kolkata"}
        options.append(f'zone = "{zone}"' if kind == "zone" else "zone = k -> zones[k:sub(-1)]")
        if r.random() < 0.3:
            case.starts_at = 150 * MINUTE
            options.append('starts_at = "02:30"')
    timing = r.choice(["final", "late", "late", "update" if kind != "sliding" else "final"])
    case.late = 3 * case.step if timing == "late" else 0
    options += {"late": [f'correct_for = "{2 * case.late}ms"'], "update": ['emit = "update"']}.get(timing, [])
    if timing != "update" and kind != "by key" and r.random() < 0.4:
        options.append(f'fill = {r.choice(["0", json.dumps("previous")])}, fill_for = "{2 * case.step}ms"')
    call = f'sliding("{3 * case.step}ms", ' if kind == "sliding" else "tumbling("
    case.window = f'{call}"{size}", {{ {", ".join(options)} }})'
    return case


def make_events(r: random.Random, case: Case) -> list[dict[str, Any]]:
    """The keys all_a and all_b have a result in each window, so they tell which windows there are."""
    reach = max(ms_of(case.ago) if case.ago else 0, DAY) + DAY + 4 * case.step
    pace = min(case.step // 2, 10 * MINUTE) if case.step < 6 * HOUR else case.step // 4
    events = []
    for t in range(case.middle - reach, case.middle + reach, pace):
        keys = ["all_a", "all_b"] + [k for k in ("1a", "2a", "1b") if r.random() < pace / case.step]
        events += [{"k": k, "t": t, "x": r.randrange(100)} for k in keys]
    return [{"id": i, **e} for i, e in enumerate(events)]


def slot_of(case: Case, zone: str, start: int) -> int:
    """The number of a part of a day, by the clocks."""
    shown = datetime.datetime.fromtimestamp(start / 1000, zoneinfo.ZoneInfo(zone))
    return (int(shown.replace(tzinfo=datetime.timezone.utc).timestamp()) * 1000 - case.starts_at) // case.step


def earlier_starts(case: Case, letter: str, starts: list[int]) -> dict[int, int | None]:
    count = ms_of(case.ago) // case.step if case.ago else 1
    if not case.zones:
        return {s: s - count * case.step for s in starts}
    if case.step >= DAY or count * case.step < DAY:
        return dict(zip(starts[count:], starts))
    first = {slot_of(case, case.zones[letter], s): s for s in reversed(starts)}
    return {s: first.get(slot_of(case, case.zones[letter], s) - count) for s in starts}


def check_rows(folder: pathlib.Path, case: Case) -> None:
    base = sqlite3.connect(folder / "out.db")
    base.execute("CREATE TEMP TABLE links (letter, s, earlier, PRIMARY KEY (letter, s))")
    for letter in "ab":
        starts = [s for s, in base.execute("SELECT s FROM plain WHERE k = ? ORDER BY s", ["all_" + letter])]
        base.executemany("INSERT INTO links VALUES (?, ?, ?)",
                         [(letter, *link) for link in earlier_starts(case, letter, starts).items()])
    wanted = base.execute("""SELECT a.k, a.s, a.e, a.x, coalesce(b.x, -1) FROM plain a
        LEFT JOIN links l ON l.letter = substr(a.k, -1) AND l.s = a.s
        LEFT JOIN plain b ON b.k = a.k AND b.s = l.earlier""").fetchall()
    if not any(row[4] >= 0 for row in wanted):
        raise running.Wrong("no row has an earlier result")
    running.check_rows(map(list, base.execute("SELECT k, s, e, x, p FROM beside")), map(list, wanted))


def write_input(folder: pathlib.Path, name: str, events: list[dict[str, Any]]) -> None:
    (folder / "in").mkdir(exist_ok=True)
    (folder / "in" / name).write_text("".join(json.dumps(e) + "\n" for e in events))


def check_state_goes(folder: pathlib.Path, case: Case, options: list[str]) -> None:
    """The rows stay."""
    count = "SELECT count(*) FROM beside WHERE k != 'last_a'"
    before = sqlite3.connect(folder / "out.db").execute(count).fetchone()
    far = case.middle + 50 * max(case.step, DAY)
    write_input(folder, "3.json", [{"k": "last_a", "t": far, "x": 1}])
    running.run_once(folder, options)
    shown = subprocess.run([running.RELEASE, "state", "model", "back"], cwd=folder, text=True,
                           capture_output=True, timeout=running.TIMEOUT_S, check=False)
    running.check_exit(shown.returncode, shown.stderr)
    if "last_a" not in shown.stdout or any(k in shown.stdout for k in ("all_", '"1a"', '"2a"', '"1b"')):
        raise running.Wrong(f"the state is {shown.stdout[:500]}")
    if sqlite3.connect(folder / "out.db").execute(count).fetchone() < before:
        raise running.Wrong("expiry has deleted rows")


def one(seed: int) -> str | None:
    r = random.Random(seed)
    case = make_case(r)
    disorder = r.choice([0, case.step // 2, 2 * case.step])
    events = running.in_disorder(make_events(r, case), disorder + case.late, seed)
    script = SCRIPT % (", ".join(f'{k} = "{z}"' for k, z in case.zones.items()), disorder, case.window,
                       json.dumps(case.ago) if case.ago else "")
    options = ["--set", f"n={len(events) // r.choice([2, 12, 40]) + 1}", "--jit", r.choice(["on", "off"]),
               "--option", f"workers={r.randint(1, 3)}"]
    cut = r.randrange(len(events) // 2, len(events))
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "job.lua").write_text(script)
        try:
            write_input(folder, "1.json", events[:cut])
            running.run_with_kill(folder, [*options, "--keep-open"], r.choice(running.FAILPOINTS[:2]), 2)
            write_input(folder, "2.json", events[cut:])
            running.run_once(folder, options)
            check_rows(folder, case)
            running.check_letters(folder, dead=0, late=0)
            check_state_goes(folder, case, options)
        except running.Wrong as wrong:
            return f"{wrong}\n{script}"
    return None


@pytest.mark.seeds(gate=4, full=60, slow=500)
def test_earlier_results_equal_a_join_in_sql(seed):
    if failure := one(seed):
        pytest.fail(failure, pytrace=False)
