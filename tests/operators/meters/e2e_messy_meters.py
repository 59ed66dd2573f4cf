"""Random counters with glitches, resets and gaps, and states that are sent only on change. In whatever
batches and runs, the rows are those of the oracle."""
import json
import random

import pytest

import jobs
import stepping
from harness import check, check_equal
from messy_meters_oracle import counter_shares, state_shares, totals, with_late_states
from meters_oracle import aligned

T0, DELAY, RANGE = 1700000040000, 30, 100000


def write_job(place, body: str, timing: str = "idle = 'forever'", source: str = "") -> None:
    place.write("job.lua", f"""local mill = require "tidemill.v2"
local job = mill.job("job")
local keyed = job:file_stream('in', {{format = 'json', {source}}}):event_time('t', {{{timing}}}):key_by('k')
{body}:to_files('out')
return job
""")


def add(place, records: list[dict]) -> None:
    (place / "in").mkdir(exist_ok=True)
    place.append("in/a.json", "".join(json.dumps(record) + "\n" for record in records))


def rows(place) -> list:
    return list(map(json.loads, jobs.lines_out(place))) if (place / "out").exists() else []


def messages(r: random.Random, key: str) -> list[dict]:
    found, time, total = [], T0 + r.randrange(200), r.choice([0, 5, 40000, 99000])
    for _ in range(r.randrange(2, 80)):
        time += r.choice([1, 3, 5, 10, 10, 20, 20, 21, 150])
        is_reset = r.random() < 0.07
        total = r.choice([0, 0, 3, total // 2]) if is_reset else (total + r.choice([0, 1, 7, 60])) % RANGE
        glitch = r.choice([0, 0, max(total - 1, 0), total // 2, 2, RANGE - 1])
        fields = {"state": r.choice(["run", "idle"])} if r.random() < 0.2 else {
            "v": total if r.random() < 0.8 else glitch}
        found += [{"k": key, "t": time, **fields}] * r.choice([1, 1, 1, 2])
    return found


def wanted_rows(records: list[dict], windows_in, gap: int, forget: int, names: list[str]) -> dict:
    wanted: dict = {}
    for key in {record["k"] for record in records}:
        counts = [(e["t"], e["v"]) for e in records if e["k"] == key and "v" in e]
        states = [(e["t"], e["state"] == "run") for e in records if e["k"] == key and "state" in e]
        columns = {
            "up": (counts and counter_shares(counts, gap), lambda amount, _: amount),
            "rate": (counts and counter_shares(counts, gap, RANGE), lambda amount, ms: amount / ms),
            "run": (state_shares(states, forget, max(e["t"] for e in records)), lambda amount, _: amount),
        }
        for name in names:
            shares, result = columns[name]
            for (start, _), total in totals(shares, windows_in).items():
                wanted.setdefault((key, start), {"up": 0} if "up" in names else {})[name] = result(*total)
    return wanted


@pytest.mark.parametrize("seed", [pytest.param(n, marks=[pytest.mark.gate] * (n < 3)) for n in range(40)])
def test_messy_readings_give_the_rows_of_the_oracle(place, seed: int) -> None:
    r = random.Random(seed)
    records = sorted((e for key in range(25) for e in messages(r, f"m{key}")), key=lambda e: e["t"])
    size, slide = r.choice([(10, 10), (50, 50), (7, 7), (30, 10)])
    gap, forget = r.choice([5, 20, 45]), r.choice([35, 100, 5000])
    names = r.choice([["up", "rate", "run"], ["up", "run"], ["run"], ["up", "rate"]])
    texts = {"up": f"mill.increase('v', {{max_gap = '{gap}ms'}})",
             "rate": f"mill.rate('v', {{max_gap = '{gap}ms', per = '1ms', rolls_over_at = {RANGE}}})",
             "run": f"mill.time_in(e -> e.state == 'run', {{unit = '1ms', forget_after = '{forget}ms'}})"}
    window = f"tumbling('{size}ms')" if size == slide else f"sliding('{size}ms', '{slide}ms')"
    write_job(place, f"keyed:{window}:summarize {{ {', '.join(f'{n} = {texts[n]}' for n in names)} }}",
              f"max_delay = '{DELAY}ms', idle = 'forever'", f"max_records_per_batch = {r.choice([37, 5000])}")
    arrived = sorted(records, key=lambda e: e["t"] + r.randrange(DELAY))
    cuts = [0, *sorted(r.sample(range(len(arrived)), r.choice([0, 3]))), len(arrived)]
    for first, end in zip(cuts, cuts[1:]):
        add(place, arrived[first:end])
        jobs.run_once(place, "job.lua", "--option", f"workers={r.choice([1, 3])}",
                      *["--keep-open"] * (end < len(arrived))).exits(0).says_not("too late")
    jobs.run_once(place, "job.lua").exits(0)  # without new input, no state holds any further
    wanted, came = wanted_rows(records, aligned(size, slide), gap, forget, names), rows(place)
    check_equal(sorted((k, w["start_ms"]) for k, _, w in came), sorted(wanted), "the windows")
    for key, row, w in came:
        right = wanted[key, w["start_ms"]]
        check(row.keys() == right.keys() and all(abs(row[n] - right[n]) < 1e-6 for n in row),
              "{} in {} is {}, not {}", key, w, row, right)


@pytest.mark.parametrize("seed", [pytest.param(n, marks=[pytest.mark.gate] * (n < 1)) for n in range(6)])
def test_late_states_hold_from_the_watermark_on(place, seed: int) -> None:
    r = random.Random(seed)
    write_job(place, "keyed:tumbling('50ms'):time_in('on', {unit = '1ms'})",
              "max_delay = '0s', idle = 'forever'")
    arrivals: dict = {f"m{key}": [] for key in range(20)}
    watermark = T0
    for run in range(5):
        records = [{"k": key, "t": watermark + r.randrange(-150 if run else 0, 100), "on": r.random() < 0.5}
                   for key in r.choices(list(arrivals), k=60)]
        for e in records:
            arrivals[e["k"]].append((watermark, e["t"], e["on"]))
        watermark += 100
        add(place, [*records, {"k": "clock", "t": watermark}])
        jobs.run_once(place, "job.lua", "--option", f"workers={r.choice([1, 3])}",
                      *["--keep-open"] * (run < 4)).exits(0)
    wanted = {(key, start): amount for key, some in arrivals.items() for (start, _), (amount, _)
              in totals(state_shares(with_late_states(some), 10 ** 6, watermark), aligned(50, 50)).items()}
    check_equal({(key, w["start_ms"]): ms for key, ms, w in rows(place)}, wanted, "the rows")


def test_stats_count_a_fall_to_0_only_if_it_was_a_reset(place) -> None:
    write_job(place, "keyed:tumbling('1m'):increase('v', {max_gap = '5s'})")
    add(place, [{"k": k, "t": T0 + s * 1000, "v": v} for k, values in (
        ("short", [100, 0, 0, 101]), ("long", [100, *[0] * 9, 101]), ("reset", [100, 0, 0, 5]),
        ("z", [0] * 70)) for s, v in enumerate(values)])
    job = stepping.start(place, "job.lua")
    job.advance()
    said = place.run("stats", "job").exits(0).out.decode()
    check("3 gaps longer than max_gap, 1 reset, 0 roll-overs, 2 glitches" in said, "{}", said)
    job.stop()


def test_in_silence_a_state_holds_until_its_limit(place) -> None:
    write_job(place, "keyed:tumbling('1m'):time_in('on', {forget_after = '150s'}):values()", "idle = '5s'")
    add(place, [{"k": "a", "t": T0 + 30000, "on": True}])
    job = stepping.start(place, "job.lua")
    job.advance(ms=40000)
    check_equal(rows(place), [30], "the rows after the first window")
    job.advance(ms=300000)
    job.stop().says_not("warning")
    check_equal(rows(place), [30, 60, 60], "the rows in the end")
    check(b'"key"' not in place.run("state", "job", "--export", "-").exits(0).out, "a key is left")


@pytest.mark.gate
def test_why_and_stats_explain_a_row_that_waits_for_a_reading(place) -> None:
    write_job(place, "keyed:tumbling('1m'):increase('v', {max_gap = '1d'}):named('used')")
    add(place, [{"k": k, "t": T0 + s * 1000, "v": v} for k, s, v in (
        ("waits", 0, 1), ("a", 0, 100), ("a", 10, 0), ("a", 60, 101), ("z", 86000, 0))])
    job = stepping.start(place, "job.lua")
    job.advance()
    check_equal([row[:2] for row in rows(place)], [["a", 1]], "the rows")
    for operator in [], ["used"]:
        said = place.run("why", "job", *operator).exits(0).out.decode()
        check("a row waits for its key's next reading for increase, at most max_gap (1d)" in said
              and "windows that end up to 2023-11-14 22:07:20 have all their rows" in said, "{}", said)
    check(b"0 roll-overs, 1 glitch\n" in place.run("stats", "job").exits(0).out, "stats has no glitch")
    job.stop()


def test_a_rebuild_finds_readings_of_any_age(place) -> None:
    row = "keyed:tumbling('1m'):summarize { on = mill.time_in('on'), up = mill.increase('v', %s) }"
    write_job(place, row % "{max_gap = '1m'}")
    for minute in range(0, 30, 5):
        add(place, [{"k": "a", "t": T0, "on": True, "v": 100}] * (minute == 0)
            + [{"k": "z", "t": T0 + minute * 60000}])
        jobs.run_once(place, "job.lua", "--keep-open").exits(0)
    write_job(place, row % "{max_gap = '2m'}")
    add(place, [{"k": "a", "t": T0 + 1830000, "v": 107}])
    jobs.run_once(place, "job.lua", "--rebuild").exits(0)
    check_equal([row for _, row, _ in sorted(rows(place), key=lambda row: row[2]["start_ms"])],
                [{"on": 60, "up": 0}] * 30 + [{"on": 30, "up": 7}], "the rows")
