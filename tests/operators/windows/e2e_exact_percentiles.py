"""Exact percentiles against Python's statistics.quantiles, whose inclusive method is percentile_cont."""
from __future__ import annotations

import collections
import json
import math
import random
import statistics

import pytest

import jobs
from harness import Place, check, check_equal

PERCENTS = (1, 25, 50, 90, 99)
ASKED = f"mill.percentiles('x', {{{', '.join(map(str, PERCENTS))}}}, {{exact = true}})"


def check_row(row: dict[str, float], numbers: list[float], what: object) -> None:
    cuts = statistics.quantiles(numbers * (1 if numbers[1:] else 2), n=100, method="inclusive")
    for percent in PERCENTS:
        check(math.isclose(row[f"p{percent}"], cuts[percent - 1], rel_tol=1e-12, abs_tol=1e-9),
              "{}: p{} is {}, not {}", what, percent, row[f"p{percent}"], cuts[percent - 1])


def run_in_parts(place: Place, stream: str, name: str, workers: int, most: int) -> list[list]:
    """-> the rows of three runs over the same random events"""
    jobs.script(place, f"""job:file_stream('{name}', {{format = 'json', max_records_per_batch = {most}}})
        {stream}:summarize{{p = {ASKED}}}:to_files('out-{name}')""", name=name)
    for part in range(3):
        lines = [json.dumps(e) + "\n" for e in events()[1000 * part:][:1000]]
        place.write(f"{name}/{part}.json", "".join(lines))
        jobs.run_once(place, "job.lua", "--option", f"workers={workers}",
                      *["--keep-open"] * (part < 2)).exits(0)
    return [json.loads(line) for line in jobs.lines_out(place, f"out-{name}")]


def events() -> list[dict[str, float]]:
    chance = random.Random(1)
    return [{"id": chance.randrange(400), "k": int(chance.expovariate(0.3)),
             "t": 10000 + n + chance.randrange(500),
             "x": chance.choice((chance.randint(-3, 3), chance.gauss(0, 1000), 2.0 ** 60))}
            for n in range(3000)]


@pytest.mark.gate
def test_windows_have_the_same_exact_results_for_any_workers_and_batches(place: Place) -> None:
    stream = ":event_time('t', {max_delay = '500ms', unit = 'ms'}):key_by('k'):sliding('2s', '1s')"
    one, many = (sorted(run_in_parts(place, stream, *how), key=str)
                 for how in (("one", 1, 9000), ("many", 3, 170)))
    check_equal(many, one, "rows with three workers and small batches")
    wanted = collections.defaultdict(list)
    for e in events():
        for back in (0, 1000):
            wanted[e["k"], e["t"] // 1000 * 1000 - back].append(e["x"])
    check_equal(sorted((k, at["start_ms"]) for k, _, at in one), sorted(wanted), "windows")
    for k, row, at in one:
        check_row(row["p"], wanted[k, at["start_ms"]], (k, at))


def test_changing_rows_have_the_results_of_the_current_rows(place: Place) -> None:
    stream = ":key_by('id'):latest():map_keys('k'):running()"
    came = {k: row for k, row in run_in_parts(place, stream, "a", 2, 300)}
    wanted = collections.defaultdict(list)
    for e in {e["id"]: e for e in events()}.values():
        wanted[e["k"]].append(e["x"])
    for k, numbers in wanted.items():
        check_row(came[k]["p"], numbers, k)
