"""Ties keep the order of their input (docs/reference/event-time.md): a chain of operators, each with a new
key, gives the rows of a plain loop, whatever the batches, the workers, a spill or a kill.

Most records share their time with others. With several partitions, the chains have no operator that goes
by arrival.
"""
import collections
import json
import random

import pytest

import running

CHAINS = 6  # of a job
WINDOW_MS = 4000
PRELUDE = """local mill = require "tidemill.v2"
local job = mill.job("model")
local function with(e, id, v)
   return { id = id, v = v, t = e.t, a = e.a, b = e.b, c = e.c, line = e.line, pad = e.pad }
end
local function follow(_, e, state)
   local before = state:get() or 0
   state:update(e.id)
   return with(e, e.id, before)
end
local function keep(_, e) return e end
local function shown(k, v) return { k, v } end
"""


def by_position(records):
    return sorted(records, key=lambda e: e["position"])


def by_time(records):
    return sorted(by_position(records), key=lambda e: e["t"])


def firsts(records, key):
    seen = {}
    for e in records:
        seen.setdefault((e[key], e["c"]), e)
    return list(seen.values())


def followed(records, key):
    before, rows = {}, []
    for e in records:
        rows.append({**e, "v": before.get(e[key], 0)})
        before[e[key]] = e["id"]
    return rows


def doubled(records, _):
    return [{**e, "id": 2 * e["id"] + n, "a": e["a"] + n, "position": (*e["position"], n)}
            for e in records for n in (0, 1)]


def with_latest(records, key):
    rows = by_time(records)
    return [{**e, "v": [r for r in rows if r[key] == e[key] and r["t"] <= e["t"]][-1]["id"]} for e in rows]


def unchanged(records, _):
    return records


def sorted_by_time(records, _):
    return by_time(records)


# The text of a step, in which `s` is the stream and KEY a field; its rows; and whether it goes by arrival.
STEPS = {
    "unique": ('s:drop_duplicates("id")', unchanged, False),
    "duplicates": ('s:drop_duplicates({ KEY, "c" })', firsts, True),
    "duplicates by time": ('s:drop_duplicates({ KEY, "c" }, { order = "time" })',
                           lambda records, key: firsts(by_time(records), key), False),
    "in_time_order": ("s:key_by(KEY):in_time_order():values()", sorted_by_time, False),
    "state": ('s:key_by(KEY):map_with_state(follow, { order = "arrival" })', followed, True),
    "state by time": ("s:key_by(KEY):map_with_state(follow)",
                      lambda records, key: followed(by_time(records), key), False),
    "over": ('s:key_by(KEY):over("2s"):count():map(|_, row| -> row.record)', sorted_by_time, False),
    "match": ('s:key_by(KEY):match({ { "one", || -> true } }, { within = "1s" }):map(|row| -> row.one)',
              sorted_by_time, False),
    "join_latest": ("s:key_by(KEY):join_latest(s:key_by(KEY))"
                    ":map(|_, pair| -> with(pair.left, pair.left.id, pair.right.id))", with_latest, False),
    "join": ('s:key_by("id"):join(s:key_by("id"), { within = "1s" }):map(|_, pair| -> pair.left)',
             lambda records, _: by_position(records), False),
    "table": ('s:key_by(KEY):left_outer_join(input:key_by(KEY):latest()):map(|_, pair| -> pair.left)',
              unchanged, False),
    "repartition": ("s:repartition(3)", unchanged, False),
    "transform": ("s:transform(|rows| -> rows)", unchanged, True),
    "flat_map": ("s:flat_map(function(e) local second = with(e, 2 * e.id + 1, e.v) second.a = e.a + 1 "
                 "return { with(e, 2 * e.id, e.v), second } end)", doubled, False),
    "union": ('s:filter(|e| -> e.line % 2 == 0):drop_duplicates("id")'
              ":union(s:filter(|e| -> e.line % 2 == 1))", unchanged, False),
}
HOLDING = {"duplicates by time", "in_time_order", "state by time", "over", "match", "join_latest"}


def windows(records, key, result):
    groups = collections.defaultdict(list)
    for e in by_time(records):
        groups[e[key], e["t"] // WINDOW_MS].append([e["id"], e["v"]])
    return [[k, result(values)] for (k, _), values in groups.items()]


def whole(records, key, result):
    return windows([{**e, "t": 0, "position": n} for n, e in enumerate(by_time(records))], key, result)


PAIRS = "s:map_to_pair(function(e) return e[KEY], { e.id, e.v } end)"
TUMBLING = f"{PAIRS}:tumbling({WINDOW_MS} .. 'ms')"
# Like STEPS. Of the two that emit after each batch, the last row of each key counts.
ENDS = {
    "list": (f"{TUMBLING}:list()", lambda r, k: windows(r, k, list), False),
    "first": (f"{TUMBLING}:first()", lambda r, k: windows(r, k, lambda v: v[0]), False),
    "last": (f"{TUMBLING}:last()", lambda r, k: windows(r, k, lambda v: v[-1]), False),
    "top": (f"{TUMBLING}:top(3, || -> 1)", lambda r, k: windows(r, k, lambda v: v[:3]), False),
    "session": (f'{PAIRS}:session("1h"):list()', lambda r, k: whole(r, k, list), False),
    "running": (f"{PAIRS}:running():last():updates()", lambda r, k: whole(r, k, lambda v: v[-1]), False),
    "latest": (f"{PAIRS}:latest():updates()", lambda r, k: whole(r, k, lambda v: v[-1]), True),
}


def a_chain(r, records, has_partitions):
    """@return its lines of Lua, the name of its end, and its rows"""
    lines, was_held = [], False
    for _ in range(r.randint(1, 3)):
        name, key = r.choice(list(STEPS)), r.choice("ab")
        text, rows_of, is_by_arrival = STEPS[name]
        if is_by_arrival and has_partitions or name == "join" and was_held:
            continue  # a join gives each pair when it is complete, so it would undo the order of time
        was_held = was_held or name in HOLDING
        lines.append("s = " + text.replace("KEY", f'"{key}"'))
        records = rows_of(records, key)
    name = r.choice([name for name, end in ENDS.items() if not (end[2] and has_partitions)])
    key = r.choice("ab")
    text, rows_of, _ = ENDS[name]
    return [*lines, "s = " + text.replace("KEY", f'"{key}"')], name, rows_of(records, key)


def write_input(r, folder, sources, files, pad):
    """@return the records, in the order of sources, files and lines"""
    records = []
    for source in range(sources):
        (folder / f"in{source}").mkdir()
        for file in range(files):
            events = [{"id": len(records) + n + 1, "v": 0, "t": (n // 8 + r.randint(1, 2)) * 1000, "line": n,
                       "a": r.randint(1, 5), "b": r.randint(1, 3), "c": r.randint(1, 9), "pad": pad}
                      for n in range(60 // sources // files)]
            (folder / f"in{source}/{file}.json").write_text("".join(json.dumps(e) + "\n" for e in events))
            records += [{**e, "position": (e["id"],)} for e in events]
    return records


def script_of(chains, sources, sizes):
    streams = [f'job:file_stream("in{n}", {{ format = "json", max_records_per_batch = {sizes[n]} }})'
               ':event_time("t", { max_delay = "2s", unit = "ms" })' for n in range(sources)]
    lines = [PRELUDE, "local input = " + streams[0] + "".join(f":union({text})" for text in streams[1:])]
    for number, (steps, _, _) in enumerate(chains):
        lines += ["do local s = input", *steps, f's:map(shown):to_files("out{number}") end']
    return "\n".join([*lines, "return job", ""])


@pytest.mark.seeds(quick=1, gate=6, full=60, slow=1000)
def test_ties_keep_the_order_of_their_input(seed, tmp_path):
    for way, sizes in enumerate([(1000, 1000), (1, 3), (7, 2)]):
        r = random.Random(seed)
        folder = tmp_path / str(way)
        folder.mkdir()
        sources, files = r.choice([(1, 1), (1, 1), (1, 2), (2, 1)])
        spills = way == 0 and seed % 3 == 0
        records = write_input(r, folder, sources, files, "x" * 50000 if spills else "")
        chains = [a_chain(r, records, sources > 1) for _ in range(CHAINS)]
        (folder / "job.lua").write_text(script_of(chains, sources, sizes))
        options = ["--option", f"workers={1 + (seed + way) % 3}", "--option", "shuffle_memory=1MiB"]
        if way == 2:
            assert running.run_with_kill(folder, options, r.choice(running.FAILPOINTS[:2]), r.randint(2, 7))
        else:
            running.run_once(folder, options)
        for number, (steps, end, wanted) in enumerate(chains):
            came = [row for part in running.published(folder, number) for row in part]
            if end in ("running", "latest"):
                came = [list(row) for row in dict(came).items()]
            assert sorted(came) == sorted(wanted), "\n".join([f"batches of {sizes}:", *steps])
