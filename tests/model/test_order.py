"""min, max and top of strings, lists and numbers equal Python's, wherever they run, and whatever the
batches, the workers or a kill (docs/reference/operators/aggregates.md#what-is-compared).
"""
import collections
import json
import random

import pytest

import running

PRELUDE = """local mill = require "tidemill.v2"
local job = mill.job("model")
local input = job:file_stream("in", { format = "json", max_records_per_batch = SIZE })
   :event_time("t", { unit = "ms" })
local events = input:key_by("k")
local rows = input:key_by("row"):latest():map_keys("k")
local function ids(list)
   for i, e in ipairs(list) do list[i] = e.id end
   return list
end
"""
TEXTS = ["", "a", "a\0", "a\0b", "a\1", "ab", "é", "2024-05-09T10:00:01", "2024-05-09T10:00:02"]


def a_value(r, depth=0):
    kind = r.random()
    if kind < (0.4 if depth else 0.03):
        return r.choice([-1.5, 0, 2, 10, 2 ** 53 + 1])
    if kind < 0.7 or depth == 2:
        return r.choice(TEXTS + [False, True, "10", "9"] * depth)
    return [a_value(r, depth + 1) for _ in range(r.randint(0, 3))]


def as_key(v):
    if isinstance(v, list):
        return 3, [as_key(x) for x in v]
    return (2, v.encode()) if isinstance(v, str) else (0 if isinstance(v, bool) else 1, v)


def score(e):
    return as_key(e["v"])[0] == 1, as_key(e["v"])


def top(group, has_ties=False):
    best = sorted(group, key=score, reverse=True)
    return [e["id"] for n, e in enumerate(best) if n < 3 or has_ties and score(e) == score(best[2])]


def low(group):
    return min((e["v"] for e in group), key=as_key)


def high(group):
    return max(group, key=score)["v"]


AGGREGATES = {
    'min("v")': low,
    'max("v")': high,
    'summarize { a = mill.min("v"), b = mill.max("v") }': lambda g: {"a": low(g), "b": high(g)},
    'top(3, "v"):map_values(ids)': top,
    'top(3, "v", { ties = true }):map_values(ids)': lambda g: top(g, True),
}
# The ends of a record's windows. Each run of 40 records is a session.
WINDOWS = {
    "running()": lambda t: [None],
    'tumbling("50ms")': lambda t: [t // 50 * 50 + 50],
    'sliding("40ms", "20ms")': lambda t: [t // 20 * 20 + 20, t // 20 * 20 + 40],
    'session("500ms")': lambda t: [t // 1000],
}


def current_rows(folder, number, window):
    rows = {}
    for row in (row for part in running.published(folder, number) for row in part):
        rows[row[0], json.dumps(row[2:])] = row
    return [[k, v, None if not w else w[0]["start_ms"] // 1000 if "session" in window else w[0]["end_ms"]]
            for k, v, *w in rows.values() if v is not None]


def wanted_rows(records, window, aggregate):
    groups = collections.defaultdict(list)
    for e in records:
        for end in WINDOWS[window](e["t"]):
            groups[e["k"], end].append(e)
    return [[k, AGGREGATES[aggregate](group), end] for (k, end), group in groups.items()]


@pytest.mark.seeds(gate=2, full=20, slow=200)
def test_strings_and_lists_are_ordered(seed, tmp_path):
    r = random.Random(seed)
    records = [{"id": n, "row": r.randrange(90), "k": r.choice("abc"), "v": a_value(r),
                "t": 1000 + n // 40 * 1000 + n % 40 * 3} for n in range(160)]
    current = sorted({e["row"]: e for e in records}.values(), key=lambda e: e["t"])
    chains = [(s, w, a) for s in ("events", "rows") for w in WINDOWS for a in AGGREGATES][seed % 2::2]
    lines = [f'{s}:{w}:{a}:to_files("out{n}")' for n, (s, w, a) in enumerate(chains)]
    lines.append('input:per_batch():top(3, "v"):map("id"):to_files("outtop")')
    size = r.choice([3, 17, 1000])
    (tmp_path / "in").mkdir()
    (tmp_path / "in/1.json").write_text("".join(json.dumps(e) + "\n" for e in records))
    (tmp_path / "job.lua").write_text(PRELUDE.replace("SIZE", str(size)) + "\n".join(lines) + "\nreturn job")
    running.run_with_kill(tmp_path, ["--option", f"workers={1 + seed % 3}"], "commit_after_write",
                          r.randint(2, 7))
    for number, (stream, window, aggregate) in enumerate(chains):
        came = current_rows(tmp_path, number, window)
        wanted = wanted_rows(records if stream == "events" else current, window, aggregate)
        assert sorted(came, key=repr) == sorted(wanted, key=repr), lines[number]
    assert running.published(tmp_path, "top") == [top(records[n:n + size]) for n in range(0, 160, size)]
