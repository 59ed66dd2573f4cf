"""Counts and sums of so many keys that C adds their numbers later, beside numbers that the loop adds."""
import json
import random
from collections import defaultdict
from fractions import Fraction

import pytest

import jobs
import oracle
from harness import check_equal

JOB = """
local function read(key)
   return job:file_stream("in", { format = "json", max_records_per_batch = 17000 })
      :event_time("t", { max_delay = "1h" }):key_by(key)
end
read("k"):tumbling("1d"):sum("w"):to_files("out/sum")
read { "k", "n" }:tumbling("1d"):avg("v"):to_files("out/avg")
read("k"):session("1h"):count():to_files("out/session")
"""


@pytest.mark.parametrize("memory", ["64MiB", "3MiB"])
def test_sums_of_many_keys(place, memory):
    r = random.Random(memory)
    records = [{"k": f"k{r.randrange(12000)}", "n": 1, "t": 10**12 + r.randrange(10**6),
                "v": r.choice([3, -7, 0, 0.25, 2**40]), "w": r.choice([1, -2**52, 2**52, 2**58 + 1])}
               for _ in range(40000)]
    place.write("in/1.json", "".join(json.dumps(e) + "\n" for e in records))
    jobs.script(place, JOB, f'workers = 2, shuffle_memory = "{memory}"')
    jobs.run_once(place).exits(0)
    wholes, sums, times = defaultdict(int), defaultdict(Fraction), defaultdict(list)
    for e in records:
        wholes[e["k"]] += e["w"]
        sums[e["k"]] += Fraction(e["v"])
        times[e["k"]].append(e["t"])

    def rows(name):
        return map(json.loads, oracle.part_bytes(place / "out" / name).splitlines())
    check_equal(sorted((k, v) for k, v, _ in rows("sum")), sorted(wholes.items()), "the sums")
    check_equal(sorted((k, v) for k, v, _ in rows("avg")),
                sorted(([k, 1], float(sums[k] / len(times[k]))) for k in sums), "the means")
    check_equal(sorted((k, v, w["start_ms"], w["end_ms"]) for k, v, w in rows("session")),
                sorted((k, len(t), min(t), max(t) + 3600000) for k, t in times.items()), "the sessions")
