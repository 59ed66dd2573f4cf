"""Random input for clicks.lua, and what the job must make of it, however many instances it has."""
import bisect
import collections
import json
import random

from harness import check, check_equal

PARTITIONS = 6
BEGIN_MS = 1_700_000_000_000


class Events:
    """Their times are out of order, but none is late."""

    def __init__(self, seed):
        self.chance, self.all = random.Random(seed), []

    def now_ms(self):
        return BEGIN_MS + 20 * len(self.all)

    def next(self):
        pick = self.chance.randrange
        event = {"id": len(self.all) + 1, "time": self.now_ms() - pick(1900), "ad": pick(150),
                 "partition": pick(PARTITIONS), "kind": self.chance.choice(["view", "click"]),
                 "words": [f"w{pick(10 ** pick(1, 4))}" for _ in range(pick(1, 4))]}
        self.all.append(event)
        return {"partition": event["partition"], "value": json.dumps(event)}

    def ends(self):
        """Messages that close all windows."""
        value = json.dumps({"kind": "end", "time": self.now_ms() + 600_000})
        return [{"partition": number, "value": value} for number in range(PARTITIONS)]


# --- the oracle: each function gives rows of (key, start of the window, value) ---

def counts(events):
    found = collections.Counter((word, e["time"] // 5000 * 5000)
                                for e in events for word in e["words"])
    return [(*place, n) for place, n in found.items()]


def sums(events):
    found = collections.Counter((str(len(word)), (e["time"] // 10000 - back) * 10000)
                                for e in events for word in e["words"] for back in (0, 1))
    return [(*place, n) for place, n in found.items()]


def joined(events):
    clicks = sorted((e["ad"], e["time"], e["id"]) for e in events if e["kind"] == "click")
    for view in (e for e in events if e["kind"] == "view"):
        first, end = (bisect.bisect(clicks, (view["ad"], view["time"] + ms))
                      for ms in (-3000, 3001))
        for click in [one[2] for one in clicks[first:end]] or [0]:
            yield str(view["ad"]), None, (view["id"], click)


def chain(events):
    last = {}
    for e in events:
        yield str(e["partition"]), None, (last.get(e["partition"], 0), e["id"])
        last[e["partition"]] = e["id"]


def totals(events):
    found = collections.Counter(word for e in events for word in e["words"])
    return [(word, None, n) for word, n in found.items()]


def expect(events):
    return collections.Counter((rows.__name__, *row)
                               for rows in (counts, sums, joined, chain, totals)
                               for row in rows(events))


class Results:
    """What the job has written. A message that cannot be right fails at once."""

    def __init__(self):
        self.rows = collections.Counter()
        self.totals = collections.Counter()
        self.event_count = 0
        self.version = 1  # of the script that has written last

    def add(self, message):
        headers, key = dict(message.headers()), message.key().decode()
        kind, value = headers["of"].decode(), json.loads(message.value())
        if kind == "totals":
            self.totals[key] += value[0]
            check_equal(value[1], self.totals[key], f"the total of {key}")
            return
        if kind == "chain":
            self.add_event(*value[1:])
        start = headers.get("window_start_ms")
        row = (kind, key, start and int(start), value if start else tuple(value[:2]))
        check(row not in self.rows, "{} came twice", row)
        self.rows[row] = 1

    def add_event(self, number, sender, receiver):
        check_equal(receiver, sender, f"the script that got event {number} from the shuffle")
        check(receiver >= self.version, "version {} wrote after {}", receiver, self.version)
        self.version = receiver
        self.event_count += 1

    def all(self):
        return self.rows + collections.Counter(("totals", word, None, n)
                                               for word, n in self.totals.items())
