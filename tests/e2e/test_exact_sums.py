"""Sums against Python's fractions, for any batches and workers; whole numbers beyond 64 bits."""
import collections
import json
import random
from fractions import Fraction

import pytest

import oracle
import stepping
from harness import check, check_equal

SHAPES = {
    "prices": lambda r: r.randrange(100000) / 100,
    "halves": lambda r: r.randrange(-8, 8) / 2,
    "far apart": lambda r: r.choice((-1, 1)) * 10 ** r.uniform(-320, 300),
    "cancelling": lambda r: r.choice((1e100, -1e100, 1e-100, 0.1)),
    "counts": lambda r: r.randrange(2 ** 52),
    "ids": lambda r: r.choice((r.randrange(-2 ** 63, 2 ** 64), 1)),
}


def script(place, body):
    place.write("job.lua", 'local mill = require "tidemill"\nlocal job = mill.job("job")\n'
                           f"{body}\nreturn job\n")


def rows(place, folder="out"):
    return [json.loads(line) for line in oracle.part_bytes(place / folder).splitlines()]


def total(values):
    exact = sum(map(Fraction, values))
    return int(exact) if all(isinstance(v, int) for v in values) else float(exact)


WINDOWS = ["keyed:tumbling('1m')", "keyed:sliding('1m', '20s')", "keyed:session('1h')",
           "keyed:running()", "timed:key_by('t'):latest():values():key_by('k'):tumbling('1m')"]


@pytest.mark.parametrize("window", WINDOWS)
def test_a_sum_is_the_exact_sum_rounded_once(place, window):
    r = random.Random(window)
    events = [{"k": k, "t": 1_700_000_000_000 + 200 * n, "x": SHAPES[k](r)}
              for n, k in enumerate(r.choices(list(SHAPES), k=1500))]
    script(place, 'local timed = job:file_stream("in", { format = "json",\n'
                  '   max_records_per_batch = tonumber(mill.arg("n")) })\n'
                  '   :event_time("t", { max_delay = "1h" })\nlocal keyed = timed:key_by("k")\n'
                  f'{window}:sum("x"):to_files("sum")\n{window}:avg("x"):to_files("avg")\n'
                  f'{window}:summarize {{ sum = mill.sum("x"), avg = mill.avg("x") }}'
                  ':to_files("both")')
    r.shuffle(events)
    for step, (size, workers) in enumerate([(37, 1), (400, 3), (1000, 2)]):
        place.write(f"in/{step}", "".join(json.dumps(e) + "\n" for e in events[step::3]))
        place.run("run", "--once", *["--keep-open"] * (step < 2), "--set", f"n={size}",
                  "--option", f"workers={workers}", "job.lua").exits(0)
    for name in ("sum", "avg", "both"):
        came = {(row[0], json.dumps(row[2:])): row for row in rows(place, name)}
        check_equal({key for key, _ in came}, set(SHAPES), "the keys")
        for key, value, *at in came.values():
            values = [e["x"] for e in events if e["k"] == key
                      and (not at or at[0]["start_ms"] <= e["t"] < at[0]["end_ms"])]
            wanted = {"sum": total(values), "avg": float(total(values)) / len(values)}
            check_equal(value, wanted.get(name, wanted), f"{name} of {key} in {at}")


@pytest.mark.gate
def test_the_sums_of_a_batch_are_exact(place):
    r = random.Random(1)
    values = [SHAPES["prices"](r) for _ in range(5000)]
    place.write("in/a", "".join(f"{v}\n" for v in values))
    script(place, 'local all = job:text_file_stream("in"):map(mill.number)\n'
                  'all:reduce(mill.sum):to_files("a")\n'
                  'all:transform(function(rows) return { rows:reduce(mill.sum) } end):to_files("b")'
                  '\nall:reduce_by_window(mill.sum, function(a, b) return a - b end, "10s", "1s")'
                  ':to_files("c")')
    place.run("run", "--once", "job.lua").exits(0)
    check(sum(values) != total(values), "the plain sum is exact, too")
    check_equal([rows(place, name)[:1] for name in "abc"], [[total(values)]] * 3, "the sums")


LONG = [89490200001234567891, 89490200001234567892, 2 ** 64, 10 ** 20, 10 ** 30, 2 ** 256 - 1,
        -2 ** 63 - 1, -10 ** 25 - 1]
KEYS = {
    "a field": 'all:key_by("id")',
    "a list": 'all:key_by { "id", "id" }:map_keys(function(k) return k[2] end)',
    "a text": 'all:key_by(function(e) return mill.number("" .. e.id) end)',
    "a copy": 'all:map(mill.copy):repartition(2):key_by("id")',
    "a shuffled record": 'all:repartition(2):key_by("id")',
    "a new table": 'all:map(function(e) return { id = e.id } end):repartition(2):key_by("id")',
}


@pytest.mark.parametrize("how", [f"{form} {key}" for form in ("json", "csv") for key in KEYS])
def test_whole_numbers_beyond_64_bits_are_different_keys(place, how):
    form, key = how.split(" ", 1)
    types = ', types = { id = "number" }' * (form == "csv")
    script(place, f'local all = job:file_stream("in", {{ format = "{form}"{types} }})\n'
                  f'{KEYS[key]}:running():count():to_files("out")')
    for step in "12":
        place.write(f"in/{step}", "id,n\n" * (form == "csv") + "".join(
            f"{v},1\n" if form == "csv" else f'{{"id":{v}}}\n' for v in LONG))
        place.run("run", "--once", "--keep-open", "job.lua").exits(0)
    check_equal(sorted(json.dumps(row) for row in rows(place)),
                sorted(json.dumps([v, n]) for n in (1, 2) for v in LONG), "the counts")


@pytest.mark.gate
def test_they_are_different_keys_of_a_table_in_a_state(place):
    script(place, 'job:file_stream("in", { format = "json" }):key_by(function() return 1 end)\n'
                  "   :map_with_state(function(_, e, state)\n"
                  "      local seen = state:get() or {}\n"
                  "      seen[e.id] = (seen[e.id] or 0) + 1\n"
                  "      state:update(seen)\n      collectgarbage()\n      return seen\n"
                  '   end):to_files("out")')
    counts = collections.Counter()
    for step in "12":
        place.write(f"in/{step}", "".join(f'{{"id":{v}}}\n' for v in LONG * 2))
        counts.update(LONG * 2)
        place.run("run", "--once", "--keep-open", "job.lua").exits(0)
        check_equal(list(rows(place)[-1].items()),
                    [(str(v), n) for v, n in sorted(counts.items())], "the table")


@pytest.mark.gate
def test_a_division_that_drops_a_fraction_is_said_once(place):
    place.write("in/a", "".join(f'{{"ns":{2 ** 60 + n}}}\n' for n in range(2000)))
    body = 'job:file_stream("in", { format = "json" }):map(function(e)\nreturn %s\nend):to_files("o")'
    script(place, body % "e.ns / 1000")
    end = place.run("run", "--once", "job.lua").exits(0).says("job.lua:4: .* drops the fraction")
    check_equal(end.err.count("drops the fraction"), 1, "the warnings")
    for advice in ("tonumber(e.ns) / 1000", "(e.ns - e.ns % 1000) / 1000"):
        script(place, body % advice)
        end = place.run("run", "--once", "--fresh", "job.lua").exits(0)
        check("fraction" not in end.err, "{}", end.describe())


@pytest.mark.gate("all")
@pytest.mark.parametrize("stream", ["all", "all:latest()"])
def test_a_text_that_a_sum_cannot_read_is_counted_and_said(place, stream):
    place.write("in/a", "".join(json.dumps({"id": i, "amount": amount}) + "\n"
                                for i, amount in enumerate(["10.5", "1,250", None, "x", "20"])))
    script(place, 'local all = job:file_stream("in", { format = "json" }):key_by("id")\n'
                  f"{stream}:map_keys(function() return 1 end):running():summarize {{\n"
                  "   total = mill.sum(function(e) return e.amount and mill.number(e.amount) end),"
                  '\n}:to_files("out")')
    job = stepping.start(place, "job.lua")
    job.drain()
    job.wait_for_text("total leaves out a record, because")
    stats = place.run("stats", "job").exits(0).out.decode()
    check("2 records lacked" in stats, "{}", stats)
    job.stop()
    check_equal(rows(place), [[1, {"total": 30.5}]], "the total")
