"""A field has the same value after a shuffle as before it, whether it travelled parsed or not."""
import json
import random

import pytest

import jobs
import oracle
from harness import check_equal

VALUES = ["0", "-0.0", "7", "-12.50", "1e3", "0.00001", "9007199254740993", "18446744073709551615",
          "123456789012345678901234567890", "true", "false", "null", '""', '"plain"', '"caf\u00e9"',
          r'"a\n\u00e9\""', '{"x":1.10,"y":[1,{"z":"w"}]}', "[1,2.50,[]]", "{}"]
JOB = """
local function read(folder)
   return job:file_stream(folder, { format = "json", max_records_per_batch = 9000 })
      :event_time("t", { max_delay = "1s", unit = "ms" })
end
local function row(e)
   local picked = mill.pick(e, "id", "a", "b", "c")
   picked.has = (e.a ~= nil and 1 or 0) + (e.b ~= nil and 1 or 0)
   return picked
end
local function call(_, e) return row(e) end
read("in"):union(read("other"))%s:to_files("out")
"""
ONCE = ':drop_duplicates("id", { within = "1h", order = "time" })'
CHAINS = {
    "by time": ':key_by("k"):map_with_state(call, { order = "time" })',
    "by arrival": ':key_by("k"):map_with_state(call, { order = "arrival" })',
    "passed on": ONCE + ":map(row)",
    "three shuffles": ONCE + ':key_by("k"):in_time_order():map_with_state(call, { order = "time" })',
}


def parse(line):
    return json.loads(line, parse_float=str, object_pairs_hook=lambda pairs: dict(reversed(pairs)))


def line_of(r, number):
    names = "abc" if number % 1000 < 700 else r.choices("abcd", k=r.randrange(5))
    members = "".join(f',"{name}":{r.choice(VALUES)}' for name in names)
    return f'{{"id":{number},"k":{number % 50},"t":{10**12 + number}{members}}}\n'


def row_of(line):
    row = {name: value for name, value in parse(line).items() if name in ("id", *"abc")}
    return {**row, "has": sum(row.get(name) is not None for name in "ab")}


@pytest.mark.parametrize("memory", ["64MiB", "1MiB"])
@pytest.mark.parametrize("chain", list(CHAINS))
def test_fields_keep_their_values(place, chain, memory):
    r = random.Random(chain)
    lines = [line_of(r, number) for number in range(24000)]
    place.write("in/1.json", "".join(lines[::2]))
    place.write("other/1.json", "".join(lines[1::2]))
    jobs.script(place, JOB % CHAINS[chain], f'workers = 2, nulls = "keep", shuffle_memory = "{memory}"')
    jobs.run_once(place).exits(0)
    rows = sorted(map(parse, oracle.part_bytes(place / "out").splitlines()), key=lambda row: row["id"])
    check_equal(rows, [row_of(line) for line in lines], "the rows")
