"""Percentiles and their kin against sorting, sets and Python's statistics; what is said when a
script changes an aggregate, or names a field that the records lack."""
import collections
import json
import random
import re
import sqlite3
import urllib.request

import pytest

import jobs
import oracle
import stepping
import windows_oracle
from harness import check, check_equal, wait_until
from sketch_oracle import ROW, check_row

HEAD = """local mill = require "tidemill"
local job = mill.job("job")
local keyed = job:file_stream("events", { format = "json" })
   :event_time("t", { max_delay = "1h", unit = "ms" }):key_by("k")
"""

SHAPES = {
    "latency": lambda r: round(r.lognormvariate(3, 1.5), 3),
    "signed": lambda r: r.choice((0, r.gauss(0, 50))),
    "close": lambda r: 1e9 + r.random(),
    "equal": lambda r: 0.123456789,
    "wide": lambda r: r.choice((-1, 1)) * 10 ** r.uniform(-300, 300),
}


def script(place, body):
    place.write("job.lua", f"{HEAD}{body}\nreturn job\n")


def write(place, events, name="a"):
    place.write(f"events/{name}.json", "".join(json.dumps(e) + "\n" for e in events))


def rows(place, folder="out"):
    return [json.loads(line) for line in oracle.part_bytes(place / folder).splitlines()]


def random_events(count):
    chance = random.Random(1)
    keys = chance.choices([*SHAPES, "rare"], (40, 20, 20, 5, 5, 0.1), k=count)
    return [{"k": k, "t": 5000 + chance.randrange(3) * 2000 + chance.randrange(1000),
             "x": SHAPES.get(k, SHAPES["latency"])(chance)} for k in keys]


WINDOWS = {
    "tumbling('4s')": lambda: windows_oracle.Aligned(4000, 4000),
    "sliding('4s', '2s')": lambda: windows_oracle.Aligned(4000, 2000),
    "session('500ms')": lambda: windows_oracle.Sessions(500),
}


@pytest.mark.parametrize("window", WINDOWS)
def test_sketches_are_near_the_truth_and_the_same_for_any_workers_and_batches(place, window):
    events = random_events(9000)
    write(place, events)
    script(place, f"""keyed:{window}:summarize {ROW.replace("F", '"x"')}
        :to_files(mill.arg("out"))""")
    found = []
    for out, *options in (("one", "--option", "workers=1"),
                          ("many", "--option", "workers=3", "--option", "batch_bytes=64KiB",
                           "--jit", "off")):
        jobs.run_once(place, "job.lua", "--data", f"data-{out}", "--set", f"out={out}",
                      *options).exits(0).says_not(jobs.WARNING)
        found.append(sorted(oracle.part_bytes(place / out).splitlines()))
    check_equal(found[1], found[0], "rows with three workers and small batches")
    made = WINDOWS[window]()
    for e in events:
        made.add(e["k"], e["t"], e["x"], 0)
    wanted = {(k, start): [x for _, x in items] for k, start, _, items in made.close(float("inf"))}
    came = {(k, at["start_ms"]): row for k, row, at in rows(place, "one")}
    check_equal(sorted(came), sorted(wanted), "windows")
    for at, row in came.items():
        check_row(row, wanted[at], at)


@pytest.mark.parametrize("window", ["running()", "tumbling('1h', { emit = 'update' })",
                                    "tumbling('1h', { correct_for = '1d' })"])
def test_sketches_go_on_after_a_restart(place, window):
    events = random_events(3000)
    script(place, f"""keyed:{window}:summarize {ROW.replace("F", '"x"')}
        :to_files("out")""")
    keeps = ["--keep-open"] * ("update" in window)
    for end in 1500, 3000:
        write(place, events[end - 1500:end], end)
        jobs.run_once(place, "job.lua", *keeps).exits(0)
        values = collections.defaultdict(list)
        for e in events[:end]:
            values[e["k"]].append(e["x"])
        came = {row[0]: row[1] for row in rows(place)}
        for k, own in values.items():
            check_row(came[k], own, k)


def test_many_keys_with_few_values_are_small_and_compiled(place):
    keys = 10000
    write(place, [{"k": n % keys, "t": 5000, "x": n * 1.1} for n in range(3 * keys)])
    script(place, f"""keyed:running():summarize {ROW.replace("F", '"x"')}
        :to_files("out")""")
    running = place.start("run", "job.lua")
    wait_until(lambda: sum(row[1]["n"] == 3 for row in rows(place)) == keys, "all rows")
    found = {}

    def has_state():
        operators = json.loads(place.run("stats", "--json", "job").exits(0).out)["operators"]
        found.update(next(o for o in operators if "summarize" in o["operator"]))
        return found["state"]["bytes"] > 0
    wait_until(has_state, "the size of the state")
    running.signal(15).wait().exits(0)
    check(found["state"]["bytes"] < keys * 500, "the state has {} bytes", found["state"]["bytes"])
    check_equal(found["why_not_compiled"], "", "why the loop is not compiled")


def test_percentiles_and_histograms_are_columns(place):
    write(place, [{"k": "a", "t": 5000, "x": x} for x in (1, 2, 30)])
    database = sqlite3.connect(place / "db.sqlite")
    database.executescript("create table p (key text, p50 real, p99_9 real);"
                           "create table h (key text, le_2_5 integer, le_inf integer);")
    script(place, """
        keyed:running():percentiles("x", { 50, 99.9 })
           :to_sqlite { file = "db.sqlite", table = "p" }
        keyed:running():histogram("x", { 2.5 })
           :to_sqlite { file = "db.sqlite", table = "h" }""")
    jobs.run_once(place).exits(0)
    check_equal([database.execute(f"select * from {name}").fetchall()[-1] for name in "ph"],
                [("a", 2, 30), ("a", 2, 3)], "rows")


# --- a script changes an aggregate ----------------------------------------------------------------

CHANGES = {  # before, after, what is said, the result
    "percent": ("percentile('a', 100)", "percentiles('a', { 50 })", None, {"p50": 2}),
    "field": ("summarize { x = mill.max('b') }", "summarize { x = mill.max('a') }",
              '! tumbling_summarize .*"x" changed: .*b -> .*a. 1 key holds', {"x": 20}),
    "function": ("sum(function(e) return e.a end)", "sum(function(e) return e.b end)",
                 "! tumbling_sum .*its values changed: .*a -> .*b", 33),
    "moved": ("sum(function(e) return e.a end)", "sum(\n\nfunction(v)\nreturn v.a end)", None, 6),
    "new": ("summarize { n = mill.count() }", "summarize { n = mill.count(), s = mill.sum('a') }",
            '"s" is new: it lacks the earlier records', {"n": 3, "s": 3}),
    "kind": ("summarize { x = mill.stddev('a') }", "summarize { x = mill.percentile('a', 0) }",
             '"x" is percentile in place of stddev, and begins again', {"x": 3}),
    "bounds": ("histogram('a', { 1, 5 })", "histogram('a', { 2, 5 })",
               r"is histogram \{2, 5\} in place of histogram \{1, 5\}, and begins again",
               {"le_2": 0, "le_5": 1, "le_inf": 1}),
    "top": ("top(1, 'a'):map_values(function(l) return #l end)",
            "top(3, 'a'):map_values(function(l) return #l end)",
            "! tumbling_top .*it has kept only 1 of the 3 values", 2),
}


def write_script(place, aggregate):
    script(place, f'keyed:tumbling("1h"):{aggregate}:to_files("out")')


def write_numbers(place, *numbers):
    write(place, [{"k": "k", "t": 5000, "a": n, "b": 10 * n} for n in numbers], numbers[0])


@pytest.mark.parametrize("change", CHANGES)
def test_a_start_says_once_what_a_change_does_to_open_windows(place, change):
    before, after, said, result = CHANGES[change]
    write_numbers(place, 1, 2)
    write_script(place, before)
    jobs.run_once(place, "job.lua", "--keep-open").exits(0).says_not(jobs.WARNING)
    write_numbers(place, 3)
    write_script(place, after)
    end = jobs.run_once(place, "job.lua", "--keep-open").exits(0)
    check_equal(end.err.count("warning: !"), int(said is not None), f"warnings in {end.err}")
    end.says(said or "")
    jobs.run_once(place).exits(0).says_not(jobs.WARNING)
    check_equal([row[1] for row in rows(place)], [result], "the result")


def test_a_reload_says_it_too_and_also_beforehand(place):
    before, after, said, _ = CHANGES["field"]
    write_numbers(place, 1, 2)
    write_script(place, before)
    running = stepping.start(place, "job.lua")
    running.advance()
    write_script(place, after)
    for words in ["--check"], []:
        end = place.run("reload", *words, "job").exits(0)
        check(re.search(said, end.out.decode()), "it is not said: {}", end.describe())
    running.signal(15).wait().exits(0)


# --- a field that records lack --------------------------------------------------------------------

def test_a_misspelt_field_is_said_once_and_counted(place):
    write(place, [{"k": "k", "t": 5000, "price": 1}] * 3)
    script(place, """keyed:running():summarize {
        n = mill.count(), good = mill.sum("price"), bad = mill.sum("prise"),
        rare = mill.sum(function(e) return e.discount end),
    }:to_files("out")""")
    running = stepping.start(place, "--http", "0", "job.lua")
    running.advance()
    check(any(row[1]["n"] == 3 for row in rows(place)), "the first row is missing")
    write(place, [{"k": "k", "t": 5000, "price": 1}, {"k": "k", "t": 5000, "price": 1, "prise": 1}],
          "b")
    running.advance()
    check(any(row[1]["n"] == 5 for row in rows(place)), "the last row is missing")
    shown = place.run("stats", "job").exits(0).out
    check(b"4 records lacked a field that an aggregate names" in shown, "stats say {}", shown)
    address = re.search(r"http://127.0.0.1:\d+", running.err())[0]
    with urllib.request.build_opener(urllib.request.ProxyHandler({})) \
            .open(f"{address}/metrics") as answer:
        found = re.findall(rb"\ntidemill_operator_lacking_records_total\{.*\} (\d+)", answer.read())
    check_equal(found, [b"4"], "the metric")
    end = running.signal(15).wait().exits(0)
    check_equal(re.findall(r'the field "(\w+)" is missing or null', end.err), ["prise"], "warnings")
