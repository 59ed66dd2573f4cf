"""scripts/oee.lua on its own data, against the oracle."""
import csv
import datetime
import json
import sqlite3

from harness import REPOSITORY, check, check_equal
from messy_meters_oracle import counter_shares, state_shares, totals

DATA = REPOSITORY / "scripts/data/oee"
HOUR = 3600000
SHIFT, FIRST = 8 * HOUR, 4 * HOUR  # 06:00 in Berlin's summer


def shifts(start: int, end: int) -> list[tuple[int, int]]:
    return [(at, at + SHIFT) for at in range(start - (start - FIRST) % SHIFT, end, SHIFT)]


def wanted_rows(lines: list[str]) -> dict[tuple, list]:
    events = [{**e, "t": int(datetime.datetime.fromisoformat(e["t"]).timestamp()) * 1000}
              for e in map(json.loads, lines)]
    wanted = {}
    for row in csv.DictReader((DATA / "machines.csv").read_text().splitlines()):
        its = [e for e in events if e["machine"] == row["machine"]]
        columns = [totals(state_shares([(e["t"], e["state"] == name) for e in its if "state" in e],
                                       1000 * HOUR, events[-1]["t"]), shifts) for name in ("run", "planned")]
        columns += [totals(counter_shares([(e["t"], e[name]) for e in its if name in e], HOUR), shifts)
                    for name in ("total", "good")]
        for shift in columns[0]:
            run, planned, total, good = (column.get(shift, [0])[0] for column in columns)
            oee = int(row["cycle"]) * good * 1000 / (SHIFT - planned) if run else 0
            wanted[row["machine"], shift[0]] = [run / 1000, planned / 1000, total, good, oee]
    return wanted


def test_the_example_oee_has_a_row_for_each_machine_and_shift(place) -> None:
    place.run("new", "mine", "--from", "oee").exits(0)
    lines = (DATA / "messages/1.json").read_text().splitlines(keepends=True)
    for at in range(0, len(lines), 40):
        place.write(f"in/{at:03}.json", "".join(lines[at:at + 40]))
        more = ["--keep-open"] if at + 40 < len(lines) else []
        place.run("run", "--once", *more, "--set", "input=in", "mine/job.lua").exits(0).says_not("warning")
    came = {row[:2]: row[2:] for row in sqlite3.connect(place / "out/oee.db").execute(
        "SELECT machine, window_start, run, planned, total, good, oee FROM shifts")}
    wanted = wanted_rows(lines)
    check_equal((len(came), sorted(came)), (9, sorted(wanted)), "the shifts")
    for key, values in wanted.items():
        check(all(abs(a - b) < 1e-6 for a, b in zip(came[key], values)), "{} is {}, not {}", key, came[key],
              values)
