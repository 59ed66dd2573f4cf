"""scripts/energy.lua on its own data, against the oracle."""
import collections
import csv
import datetime
import json
import sqlite3
import zoneinfo

import oracle
from harness import REPOSITORY, check, check_equal
from meters_oracle import Meter, aligned

DATA = REPOSITORY / "scripts/data/energy"
HOUR = 3600000
BERLIN = zoneinfo.ZoneInfo("Europe/Berlin")


def wanted_tables(lines: list[str]) -> dict[str, dict]:
    buildings = {row["meter"]: row["building"]
                 for row in csv.DictReader((DATA / "meters.csv").read_text().splitlines())}
    rows, hours = list(csv.DictReader(lines)), {}
    days: dict = collections.defaultdict(lambda: [0, 0])
    for meter in buildings:
        kwh, watts = (Meter(kind, 6 * HOUR).results(
            [(int(datetime.datetime.fromisoformat(row["ts"]).timestamp()) * 1000, row[field])
             for row in rows if row["meter"] == meter], aligned(HOUR, HOUR))
            for kind, field in (("increase", "kwh"), ("time_avg", "watts")))
        for window, used in kwh.items():
            local = datetime.datetime.fromtimestamp(window[0] / 1000, BERLIN)
            cost = used * (0.32 if 6 <= local.hour < 22 else 0.18)
            hours[meter, window[0]] = [used, watts[window], cost]
            days[meter, f"{local:%F}"][0] += used
            days[meter, f"{local:%F}"][1] += cost
    shares = {(meter, day): [used / sum(other[0] for (m, d), other in days.items()
                                        if (buildings[m], d) == (buildings[meter], day))]
              for (meter, day), (used, _) in days.items()}
    return {"hour, kwh, watts, cost FROM hours": hours, "day, kwh, cost FROM days": days,
            "day, share FROM shares": shares}


def test_the_example_energy_shares_its_readings_out_over_hours_and_days(place) -> None:
    place.run("new", "mine", "--from", "energy").exits(0)
    head, *lines = (DATA / "readings/1.csv").read_text().splitlines(keepends=True)
    for at in range(0, len(lines), 50):
        place.write(f"in/{at:03}.csv", head + "".join(lines[at:at + 50]))
        more = ["--keep-open"] if at + 50 < len(lines) else []
        place.run("run", "--once", *more, "--set", "input=in", "mine/job.lua").exits(0)
    tables = sqlite3.connect(place / "out/energy.db")
    for query, wanted in wanted_tables([head, *lines]).items():
        came = {row[:2]: row[2:] for row in tables.execute(f"SELECT meter, {query}")}
        check_equal(sorted(came), sorted(wanted), query)
        for key, values in wanted.items():
            check(all(abs(a - b) < 1e-6 for a, b in zip(came[key], values)), "{}: {} is {}, not {}",
                  query, key, came[key], values)
    alerts = map(json.loads, oracle.part_bytes(place / "out/alerts").splitlines())
    check_equal(sorted((a["key"], a["status"]) for a in alerts),
                [("m3", "resolved"), ("m3", "silent"), ("m4", "silent")], "the alerts")
