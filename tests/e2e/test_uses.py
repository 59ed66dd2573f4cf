"""The scripts for alerts, recommendation, learning, trades and sensors, on their own data. The data
are made up, so we know what is to be found in them."""
import collections
import csv
import datetime
import itertools
import json
import math

import pytest

import oracle
from harness import REPOSITORY, check, check_equal
from web_server import serve

SCRIPTS = REPOSITORY / "scripts"


def run(place, name, *arguments, **options):
    (place / "scripts").symlink_to(SCRIPTS)
    end = place.run("run", "--once", "--set", "output=out", *arguments, f"scripts/{name}.lua",
                    **options)
    check_equal(end.exits(0).err, "", "what it says")


def rows(place, folder="out"):
    return [json.loads(line) for line in oracle.part_bytes(place / folder).splitlines()]


def data(name):
    return list(csv.DictReader((SCRIPTS / f"data/{name}/{name}.csv").read_text().splitlines()))


def test_no_example_has_more_than_80_lines():
    check_equal([path.name for path in SCRIPTS.glob("*.lua") if path.read_text().count("\n") > 80],
                [], "longer scripts")


@pytest.mark.gate
def test_the_example_posts_both_outages_to_a_webhook(place):
    with serve() as server:
        run(place, "webhook_alerts", "--set", "webhook=HOOK", env={"HOOK": server.url})
    check_equal([json.loads(request.body)["text"].split(":")[0] for request in server.requests],
                ["payment is failing", "payment has recovered"] * 2, "alerts")


@pytest.mark.gate
def test_the_example_recommends_what_was_seen_together(place):
    run(place, "recommend")
    seen, together = collections.defaultdict(set), collections.defaultdict(collections.Counter)
    for view in data("views"):
        seen[view["user"]].add(view["item"])
    for items in seen.values():
        for a, b in itertools.permutations(items, 2):
            together[a][b] += 1
    came = dict(rows(place))
    for item, counts in together.items():
        check_equal([(other["times"], counts[other["item"]]) for other in came[item]],
                    [(n, n) for _, n in counts.most_common(3)], item)


@pytest.mark.gate
def test_the_example_learns_the_weights_that_made_the_labels(place):
    run(place, "logistic_regression")
    first, *_, last = rows(place)
    check(last["log_loss"] < 0.7 * first["log_loss"] and last["error"] < 0.1, "at last {}", last)
    made, learned = (2, 6, -4, 0), last["weights"]
    cosine = sum(a * b for a, b in zip(made, learned)) / math.hypot(*made) / math.hypot(*learned)
    check(cosine > 0.98, "it learned {}", learned)


@pytest.mark.gate
def test_the_example_finds_the_centers_that_made_the_points(place):
    run(place, "kmeans")
    _, jump, *_, last = rows(place)
    check(1.5 < last["error"] < 2.5 < jump["error"], "the variance is 2, but: {}", rows(place))
    for made in (0, 0), (8, 1), (3, 13):
        check(any(math.dist(made, (c["x"], c["y"])) < 0.6 for c in last["centers"]), "{}", last)


@pytest.mark.gate
def test_the_example_averages_trades_and_finds_the_two_wild_ones(place):
    run(place, "trades")
    windows = collections.defaultdict(list)
    for trade, back in itertools.product(data("trades"), range(5)):
        minute = datetime.datetime.fromisoformat(trade["time"]).timestamp() // 60 - back
        windows[trade["symbol"], minute * 60000] += [float(trade["price"])] * int(trade["volume"])
    for symbol, average, window in rows(place, "out/averages"):
        prices = windows.pop((symbol, window["start_ms"]))
        check(abs(average - sum(prices) / len(prices)) < 1e-4, "{} in {}", symbol, window)
    check_equal(list(windows), [], "missing windows")
    check_equal(sorted(row["price"] for row in rows(place, "out/outliers")), [4.2, 109], "outliers")


@pytest.mark.gate
def test_the_example_reports_the_sick_patient_but_not_the_slipped_sensor(place):
    run(place, "patients")
    check_equal(sorted((row["patient"], row["sign"], row["status"]) for row in rows(place)),
                [("bed-2", "oxygen", "low"), ("bed-2", "oxygen", "normal"),
                 ("bed-2", "pulse", "high"), ("bed-2", "pulse", "normal")], "changes")


@pytest.mark.gate
def test_the_example_predicts_when_the_worn_pump_must_stop(place):
    run(place, "machines")
    check_equal({row[0] for row in rows(place)}, {"pump"}, "machines")
    # It ends at 4.5 mm/s, and rises by 0.25 an hour.
    check(9 <= rows(place)[-1][1]["hours_left"] <= 12, "at last {}", rows(place)[-1])
