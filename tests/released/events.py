"""The input of the jobs, and what windows make of it, computed from the documentation.

It comes in three portions. Their times overlap, so each leaves windows open that the next one adds
to. The second has no event of the first key, whose state thus stays as the first release wrote it.
The archives were made of these events: they must never change.
"""
import hashlib

import windows_oracle

KEYS = {1: "a", 2: 7, 3: ["b", 1], 4: "late"}  # as in scripts/common.lua
PORTIONS, SIZE, MAX_DELAY = 3, 30, 700


def event(portion, number):
    chance = hashlib.sha256(b"%d %d" % (portion, number)).digest()
    keys = (2, 3) if portion == 1 else (1, 2, 3)
    return {"id": portion * SIZE + number, "k": keys[chance[0] % len(keys)],
            "t": 1000 + 500 * portion + int.from_bytes(chance[1:3], "big") % 1200,
            "v": 1 + chance[3] % 15}


def portion(number, with_late=False):
    """@param with_late: after the first, one event is behind the stored watermark"""
    events = [event(number, n) for n in range(SIZE)]
    if with_late and number > 0:
        events[-1].update(k=4, t=5)
    return events


def ids(portions=PORTIONS):
    return list(range(portions * SIZE))


def of_key(events, k):
    return [e for e in events if e["k"] == k]


def keys_of(events):
    return sorted({e["k"] for e in events})


WINDOWS = {
    "tumbling": lambda: windows_oracle.Aligned(200, 200),
    "sliding": lambda: windows_oracle.Aligned(300, 100),
    "session": lambda: windows_oracle.Sessions(100),
    "day": lambda: windows_oracle.Aligned(86400000, 86400000),
}


def windows(kind, portions):
    """@return [(k, [start, end] or [], values in order of time and position)] for each result"""
    if kind in ("update", "running"):
        return list(updates(kind, portions))
    made = WINDOWS[kind]()
    for position, e in enumerate(sum(portions, [])):
        made.add(e["k"], e["t"], (position, e["v"]), 0)
    return [(k, [start, end], [v for _, (_, v) in sorted(items)])
            for k, start, end, items in made.close(float("inf"))]


def updates(kind, portions):
    def window_of(e):
        start = e["t"] // 200 * 200
        return e["k"], (start, start + 200) if kind == "update" else ()
    seen = []
    for events in portions:
        seen = sorted(seen + events, key=lambda e: e["t"])
        for k, span in {window_of(e) for e in events}:
            yield k, list(span), [e["v"] for e in seen if window_of(e) == (k, span)]


def top(values, rank=lambda v: v):
    return sorted(values, key=lambda v: -rank(v))[:2]


AGGREGATES = {
    "count": len, "sum": sum, "min": min, "max": max, "reduce": sum, "list": list, "top": top,
    "avg": lambda values: sum(values) / len(values),
    "distinct": lambda values: len(set(values)),
    "count_distinct": lambda values: len(set(values)),
    "aggregate": lambda values: [len(values), sum(values)],
    "first": lambda values: values[0],
    "last": lambda values: values[-1],
    "ties": lambda values: [v for v in sorted(values, reverse=True) if v >= top(values)[-1]],
    "many": lambda values: {"distinct": len({v * 50 + i for v in values for i in range(100)})},
    "summarize": lambda values: {"n": len(values), **{
        name: AGGREGATES[name](values)
        for name in ("sum", "min", "max", "avg", "distinct", "first", "last")}},
}


def window_rows(name, portions, aggregate=None):
    """@param name: of a window and of an aggregate, such as "sliding sum\""""
    kind, which = name.split()
    return [[name, KEYS[k], (aggregate or AGGREGATES[which])(values), *span]
            for k, span, values in windows(kind, portions)]
