"""scripts/reconcile.lua on its own data, against plain Python over the rows that are left."""
import csv
import json
import sqlite3
from collections import defaultdict
from decimal import ROUND_HALF_UP, Decimal

import jobs
from harness import REPOSITORY, check_equal

DATA = REPOSITORY / "scripts/data/reconcile"


def wanted_orders(changes, files):
    """@return for each id: status, euros, day"""
    tables, settled = defaultdict(dict), defaultdict(Decimal)
    for event in map(json.loads, changes):
        row = event["after"] or event["before"]
        tables[event["source"]["table"]][row.get("id") or (row["currency"], row["day"])] = event["after"]
    for row in {r["sid"]: r for f in files for r in csv.DictReader(f.read_text().splitlines())}.values():
        settled[int(row["order_id"])] += Decimal(row["amount"])
    rows = dict.fromkeys(settled, ("orphan", None, None))
    for key, o in tables["orders"].items():
        if o and o["status"] == "paid":
            amount, day = Decimal(o["amount"]), o["paid_at"][:10]
            rate = tables["rates"].get((o["currency"], day))
            eur = rate and (amount * Decimal(rate["rate"])).quantize(Decimal("0.01"), ROUND_HALF_UP)
            status = "open" if key not in settled else "matched" if settled[key] == amount else "mismatch"
            rows[key] = status, eur, day
    return rows


def check_tables(place, rows):
    days = defaultdict(list)
    for status, eur, day in rows.values():
        days[day, status].append(eur or 0)
    db = sqlite3.connect(place / "out/reconcile.db")
    check_equal(sorted(db.execute("SELECT id, status, round(eur, 2) FROM orders")),
                [(key, status, eur and float(eur)) for key, (status, eur, _) in sorted(rows.items())],
                "orders")
    check_equal(sorted(db.execute("SELECT day, status, n, round(ifnull(eur, 0), 2) FROM days")),
                sorted((*key, len(its), float(sum(its))) for key, its in days.items() if key[0]), "days")
    db.close()


def test_the_example_reconcile_follows_orders_rates_and_settlements(place):
    place.run("new", "mine", "--from", "reconcile").exits(0)
    changes = (DATA / "db/changes.json").read_text().splitlines(keepends=True)
    files = sorted((DATA / "settlements").iterdir())
    for step, file in enumerate(files):
        place.write(f"in/db/{step}.json", "".join(changes[step * 10:step * 10 + 10]))
        place.write(f"in/settlements/{file.name}", file.read_text())
        jobs.run_once(place, "mine/job.lua", "--set", "input=in/").exits(0).says_not("warning")
        rows = wanted_orders(changes[:step * 10 + 10], files[:step + 1])
        check_tables(place, rows)
        last = {a["id"]: a["status"] for a in map(json.loads, jobs.lines_out(place, "out/alerts"))}
        check_equal(sorted(key for key in last if last[key] == "firing"),
                    sorted(key for key in rows if rows[key][0] == "open"), "overdue orders")
    check_equal(rows, wanted_orders(changes, files), "the rows of the whole sample")
    check_equal({row[0] for row in rows.values()}, {"matched", "mismatch", "open", "orphan"}, "statuses")
    check_equal(set(last.values()), {"firing", "resolved"}, "the statuses of the alerts")
