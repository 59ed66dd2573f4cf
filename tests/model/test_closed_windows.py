"""A running aggregate of windows that change equals Python's, and its state does not grow with the closed
windows, whatever the batches, the workers or a kill.
"""
import collections
import json
import random

import pytest

import running
import store_keys

WINDOWS = 150
PRELUDE = """local mill = require "tidemill.v2"
local job = mill.job("model")
local sums = job:file_stream("in", { format = "json", max_records_per_batch = SIZE })
   :event_time("t", { unit = "ms", max_delay = "30ms" }):key_by("k"):tumbling("10ms", OPTIONS):sum("n")
"""


def with_ties(sums):
    best = sorted(sums, key=lambda n: -(n // 20))
    return [n for n in best if n // 20 >= best[1] // 20]


# Each gets the sums of a key's windows, in the order of time.
AGGREGATES = {
    "min()": min,
    "max()": max,
    "summarize { a = mill.first(), b = mill.last(), c = mill.percentile(nil, 100), d = mill.count() }":
        lambda sums: {"a": sums[0], "b": sums[-1], "c": max(sums), "d": len(sums)},
    "top(5)": lambda sums: sorted(sums, reverse=True)[:5],
    "top(2, n -> math.floor(n / 20), { ties = true })": with_ties,
    "distinct(n -> n % 7)": lambda sums: len({n % 7 for n in sums}),
    "reduce(|a, b| -> a + b)": sum,
    "aggregate { init = || -> { 0 }, add = |a, n| -> { a[1] + n * n }, merge = |a, b| -> { a[1] + b[1] } }":
        lambda sums: [sum(n * n for n in sums)],
}


@pytest.mark.seeds(gate=2, full=20, slow=200)
def test_closed_windows_leave_the_state(seed, tmp_path):
    r = random.Random(seed)
    records = [{"id": n, "k": r.choice("ab"), "t": 1000 + n * 2, "n": r.randint(-50, 50)}
               for n in range(WINDOWS * 5)]
    options = ['{ emit = "update" }', '{ correct_for = "50ms" }'][seed % 2]
    lines = [f'sums:running():{call}:to_files("out{n}")' for n, call in enumerate(AGGREGATES)]
    # Here a value may settle in one shard, and be added in another.
    lines.append('sums:map_keys(|| -> "all"):running():summarize { a = mill.distinct(), b = mill.max() }'
                 ':to_files("outall")')
    script = PRELUDE.replace("SIZE", str(r.choice([7, 25]))).replace("OPTIONS", options)
    (tmp_path / "job.lua").write_text(script + "\n".join(lines) + "\nreturn job")
    (tmp_path / "in").mkdir()
    (tmp_path / "in/1.json").write_text(
        "".join(json.dumps(e) + "\n" for e in running.in_disorder(records, 30, seed)))
    running.run_with_kill(tmp_path, ["--data", "data", "--option", f"workers={1 + seed % 3}"],
                          "commit_after_write", r.randint(2, 25))
    windows = collections.defaultdict(collections.Counter)
    for e in records:
        windows[e["k"]][e["t"] // 10] += e["n"]
    for number, result_of in enumerate(AGGREGATES.values()):
        came = dict(row for part in running.published(tmp_path, number) for row in part)
        assert came == {k: result_of(list(sums.values())) for k, sums in windows.items()}, lines[number]
    every = {n for sums in windows.values() for n in sums.values()}
    assert running.published(tmp_path, "all")[-1] == [["all", {"a": len(every), "b": max(every)}]]
    # The ledgers and the sets have the last windows. With all, there are more than 2,000 rows in sets.
    entries = [key for key in store_keys.of_state(tmp_path / "data/store") if len(key) > 16]
    assert len(entries) < 700
