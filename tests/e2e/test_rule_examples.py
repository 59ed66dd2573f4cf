"""The example scripts with rules, on their own data, against plain Python."""
import collections
import contextlib
import csv
import datetime
import decimal
import ipaddress
import json
import math
import re
import sqlite3
import zoneinfo

import pytest

import oracle
from harness import REPOSITORY, check, check_equal

SCRIPTS = REPOSITORY / "scripts"
NAMES = ["fraud", "slo", "devices", "funnel", "ssh_logins", "billing"]
MINUTE = 60000


def run(place, name):
    """Run the job that `tidemill new` makes of an example."""
    place.run("new", "mine", "--from", name).exits(0)
    place.run("test", "mine/job.lua").exits(0)
    end = place.run("run", "--once", "mine/job.lua").exits(0)
    check_equal([line for line in end.err.splitlines() if not re.search("--http|CREATE", line)],
                [], "what it says")


def rows(place, folder):
    return [json.loads(line) for line in oracle.part_bytes(place / "out" / folder).splitlines()]


def records(path, time="ts"):
    lines = (SCRIPTS / "data" / path).read_text().splitlines()
    return sorted(map(json.loads, lines), key=lambda e: e[time])


def grouped(values, key):
    groups = collections.defaultdict(list)
    for value in values:
        groups[key(value)].append(value)
    return groups


def check_rows(place, folder, fields, wanted):
    got = [tuple(row[name] for name in fields.split()) for row in rows(place, folder)]
    check_equal(sorted(got), sorted(wanted), folder)


def test_the_examples_of_rules_have_at_most_20_lines_of_code():
    for name in NAMES:
        text = (SCRIPTS / f"{name}.lua").read_text()
        text = re.sub(r"(?ms)^(job:test.*?^end\)|--- Give.*?^end)$", "", text)
        lines = [line for line in text.splitlines() if line and not line.startswith("--")]
        check(len(lines) <= 20, "{} has {} lines", name, len(lines))


def km(a, b):
    def point(e):
        lat, lon = math.radians(e["lat"]), math.radians(e["lon"])
        return math.cos(lat) * math.cos(lon), math.cos(lat) * math.sin(lon), math.sin(lat)
    return 2 * 6371 * math.asin(math.dist(point(a), point(b)) / 2)


@pytest.mark.gate
def test_the_example_fraud_reports_each_rule_once_in_ten_minutes(place):
    run(place, "fraud")
    with open(SCRIPTS / "data/fraud/rules.csv", encoding="utf-8") as file:
        limits = {row["rule"]: float(row["limit"]) for row in csv.DictReader(file)}
    risks = dict(sqlite3.connect(place / "mine/input/cards.db").execute("SELECT * FROM cards"))
    wanted, told = [], collections.defaultdict(lambda: -math.inf)
    for card, paid in grouped(records("fraud/tx/tx.json"), lambda e: e["card"]).items():
        for last, e in zip(paid[:1] + paid, paid):
            hits = {"velocity": sum(0 <= e["ts"] - x["ts"] < MINUTE for x in paid)
                    >= limits["velocity"],
                    "travel": km(last, e) > limits["travel"] * (e["ts"] - last["ts"]) / 3.6e6,
                    "amount": e["amount"] > limits["amount_" + risks.get(card, "high")]}
            for rule, is_hit in hits.items():
                if is_hit and e["ts"] - told[card, rule] > 10 * MINUTE:
                    told[card, rule] = e["ts"]
                    wanted.append((card, rule, e["id"]))
    check_equal({rule for _, rule, _ in wanted}, set(hits), "rules that the data break")
    check_rows(place, "alerts", "card rule tx", wanted)


Request = collections.namedtuple("Request", "minute ip path failed took")


def request(line):
    words = line.split()
    time = datetime.datetime.strptime(words[3] + words[4], "[%d/%b/%Y:%H:%M:%S%z]").timestamp()
    return Request(int(time) // 60 * MINUTE, words[0], words[6], int(words[8]) >= 500,
                   float(words[-1]))


@pytest.mark.gate
def test_the_example_slo_gives_percentiles_users_urls_and_the_burn(place):
    run(place, "slo")
    requests = list(map(request, (SCRIPTS / "data/slo/access.log").read_text().splitlines()))
    routes = grouped(requests, lambda r: (re.sub(r"\d+", ":id", r.path.split("?")[0]), r.minute))
    latency = {(route, w["start_ms"]): row for route, row, w in rows(place, "latency")}
    check_equal(sorted(latency), sorted(routes), "routes and minutes")
    for key, group in routes.items():
        for p in 50, 95, 99:
            exact = sorted(r.took for r in group)[math.ceil(len(group) * p / 100) - 1]
            check(abs(latency[key][f"p{p}"] / exact - 1) <= 0.01, "{}: {}", key, latency[key])
    check_equal(rows(place, "users")[-1][1], len({r.ip for r in requests}), "users")
    check_equal([[url["n"] for url in top] for _, top, _ in rows(place, "top")],
                [[n for _, n in collections.Counter(r.path for r in requests).most_common(10)]],
                "URLs")
    burns = rows(place, "burn")
    for row in burns:
        for name, size in ("short", 5), ("long", 60):
            failed = [r.failed for r in requests if 0 < row["at"] - r.minute <= size * MINUTE]
            check(math.isclose(row[name], 1000 * sum(failed) / len(failed)), "the burn: {}", row)
    check_equal({row["page"] for row in burns}, {False, True}, "pages")


@pytest.mark.gate
def test_the_example_devices_finds_silence_and_fills_gaps(place):
    run(place, "devices")
    readings = records("devices/readings.json", "rx")
    alerts, minutes = [], []
    for dev, own in grouped(readings, lambda e: e["dev"]).items():
        for before, after in zip(own, own[1:] + [None]):
            if (after or readings[-1])["rx"] > before["rx"] + MINUTE:
                alerts.append((dev, "silent", before["rx"] + MINUTE))
                alerts += [(dev, "back", after["rx"])] if after else []
        by_minute = grouped(own, lambda e: (e["ts"] + e["rx"] - e["sent"]) // MINUTE)
        for minute in range(min(by_minute), max(by_minute) + 1):
            values = [e["v"] for e in by_minute[minute]]
            avg = sum(values) / len(values) if values else minutes[-1][2]
            minutes.append((dev, minute * MINUTE, avg, len(values)))
    check_equal([len(alerts), sum(row[3] == 0 for row in minutes)], [3, 2], "alerts and gaps")
    check_rows(place, "alerts", "dev what at", alerts)
    table = sqlite3.connect(place / "out/minutes.db").execute(
        "SELECT dev, minute, avg, n FROM minutes")
    check_equal(sorted(table), sorted(minutes), "minutes")


def outcomes(clicks):
    """Of one user and product: each view that begins a funnel, its last step, and how it ended."""
    while clicks:
        view = last = clicks.pop(0)
        while view["kind"] == "view" and last["kind"] != "purchase" and clicks \
                and clicks[0]["ts"] < view["ts"] + 30 * MINUTE:
            e = clicks.pop(0)
            if e["kind"] == "cart" or e["kind"] == "purchase" and last["kind"] == "cart":
                last = e
        if view["kind"] == "view":
            yield view, last, {"view": "viewed", "cart": "abandoned"}.get(last["kind"], "bought")


@pytest.mark.gate
def test_the_example_funnel_tells_what_became_of_each_view(place):
    run(place, "funnel")
    clicks, prices = records("funnel/clicks/clicks.json"), records("funnel/products/prices.json")
    wanted = []
    for (user, product), own in grouped(clicks, lambda e: (e["user"], e["product"])).items():
        for view, last, outcome in outcomes(own):
            known = [p["price"] for p in prices if p["product"] == product and p["ts"] <= last["ts"]]
            wanted.append((user, product, view["ts"], known[-1], outcome))
    check_equal({row[4] for row in wanted}, {"viewed", "abandoned", "bought"}, "outcomes")
    check_rows(place, "funnel", "user product start price outcome", wanted)
    check_equal(sum(n for _, n, _ in rows(place, "sessions")), len(clicks), "clicks in sessions")


def ssh_attempts() -> list[tuple[int, bool, str, str]]:
    """Of the addresses that are not allowed, by time: (time, whether it worked, user, address)."""
    with open(SCRIPTS / "data/ssh/allow.csv", encoding="utf-8") as file:
        allowed = [ipaddress.ip_network(row["network"]) for row in csv.DictReader(file)]
    found = []
    for words in map(str.split, (SCRIPTS / "data/ssh/auth/auth.log").read_text().splitlines()):
        if "from" not in words:
            continue
        user, _, ip = words[words.index("from") - 1:][:3]
        if not any(ipaddress.ip_address(ip) in network for network in allowed):
            ms = int(datetime.datetime.fromisoformat(words[0]).timestamp()) * 1000
            found += [(ms, "Accepted" in words, user, ip)] * int(words[5] if "repeated" in words
                                                                 else 1)
    return sorted(found)


@pytest.mark.gate
def test_the_example_ssh_logins_finds_guesses_sprays_and_new_networks(place):
    run(place, "ssh_logins")
    attempts, guessed, sprayed, new = ssh_attempts(), [], [], {}
    for ip, own in grouped(attempts, lambda a: a[3]).items():
        guessed += [(ip, at) for at, ok, _, _ in own
                    if ok and sum(at - 10 * MINUTE < a[0] < at and not a[1] for a in own) >= 5]
        ends = range(own[0][0] // MINUTE * MINUTE, own[-1][0] + 2 * MINUTE, MINUTE)
        sprayed += [(ip, end) for end in ends
                    if len({a[2] for a in own if end - 60 * MINUTE <= a[0] < end}) > 20][:1]
    for at, ok, user, ip in attempts:
        network = ipaddress.ip_network(ip + ("/64" if ":" in ip else "/24"), strict=False)
        if ok:
            new.setdefault((user, network), (user, at))
    check_equal([len(guessed), len(sprayed), len(new)], [1, 1, 6], "rows")
    check_rows(place, "guessed", "ip time", guessed)
    check_rows(place, "sprayed", "ip time", sprayed)
    check_rows(place, "new", "user time", new.values())


def read_csv(path):
    with open(SCRIPTS / "data" / path, encoding="utf-8") as file:
        return list(csv.DictReader(file))


@pytest.mark.gate
def test_the_example_billing_is_exact_to_the_cent(place):
    run(place, "billing")
    zones = {c["customer"]: zoneinfo.ZoneInfo(c["zone"]) for c in read_csv("billing/customers.csv")}
    tiers = grouped(read_csv("billing/prices.csv"), lambda tier: tier["meter"])
    used, totals, lines = collections.Counter(), collections.Counter(), []
    for e in {e["id"]: e for e in records("billing/usage/usage.json")}.values():
        local = datetime.datetime.fromisoformat(e["ts"]).astimezone(zones[e["customer"]])
        used[e["customer"], e["meter"], f"{local:%Y-%m}"] += decimal.Decimal(str(e["quantity"]))
    for (customer, meter, month), quantity in used.items():
        ends = [min(quantity, decimal.Decimal(tier["up_to"] or "inf")) for tier in tiers[meter]]
        amount = sum((end - start) * decimal.Decimal(tier["price"])
                     for start, end, tier in zip([0, *ends], ends, tiers[meter]))
        cents = int((100 * amount).quantize(1, decimal.ROUND_HALF_UP))
        lines.append((customer, meter, month, float(quantity), cents))
        totals[customer, month] += cents
    with contextlib.closing(sqlite3.connect(place / "out/billing.db")) as db:
        check_equal(sorted(db.execute("SELECT customer, meter, month, quantity, cents FROM lines")),
                    sorted(lines), "the lines")
        check_equal({(c, m): n for c, m, n in db.execute("SELECT customer, month, cents FROM totals")},
                    totals, "the totals")
