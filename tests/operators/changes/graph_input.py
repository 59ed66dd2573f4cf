"""Random input for the graphs of graphs.py, and SQLite's answers over what is current.

All input is one feed of JSON lines, whose field `s` names a table:

    a, b   pairs (k, x); a missing x deletes the key
    d      the same as change events of Debezium
    e      events that are never late
    l      events that may be up to LATE_MS behind the watermark

Times are multiples of 100 ms. Each batch ends with a tick, which puts the watermark between them.
"""
import collections
import json
import math
import random
import sqlite3
import statistics

DELAY_MS = 2000
LATE_MS = 3000
START_MS = 1767225600000  # stepping.START
DUE_STEPS, DUE_STEP_MS = 97, 500  # the times that rows wait for, after the start
LOOKED_UP = {0: 5, 1: 70, 3: 11, 4: 200}


class Collected:
    """An aggregate of SQL that gives all its values to a function of Python."""
    finish = staticmethod(math.fsum)

    def __init__(self):
        self.values = []

    def step(self, value):
        self.values.append(value)

    def finalize(self):
        return self.finish(self.values)


class Deviation(Collected):
    finish = staticmethod(lambda values: statistics.stdev(values) if values[1:] else 0)


class Input:
    """@param keys: how many the tables a and d have at most"""

    def __init__(self, seed, keys):
        self.random, self.keys = random.Random(f"input {seed}"), keys
        self.tick_ms, self.count = 100_050, 0
        self.clock_ms = START_MS
        self.db = sqlite3.connect(":memory:")
        self.db.create_aggregate("exact_sum", 1, Collected)
        self.db.create_aggregate("stddev", 1, Deviation)
        self.db.executescript("CREATE TABLE input (n INTEGER PRIMARY KEY, s, k, x, t);"
                              "CREATE INDEX tables ON input (s);"
                              "CREATE TABLE factors (id INTEGER PRIMARY KEY, y);"
                              "CREATE TABLE steps (i); INSERT INTO steps VALUES (0), (1), (2), (3)")
        write_looked_up(self.db)

    def answer(self, sql, has_ended=False):
        """@return how often each row is in the result"""
        reached = self.tick_ms - DELAY_MS  # the end of the input closes windows, but ends no ttl
        times = {"reached": reached, "watermark": math.inf if has_ended else reached,
                 "now": self.clock_ms - START_MS}
        return collections.Counter(self.db.execute(sql, times))

    def note(self, table, key, x, time_ms):
        self.db.execute("INSERT INTO input (s, k, x, t) VALUES (?, ?, ?, ?)",
                        (table, key, x, time_ms))

    def record(self, table, key, x, time_ms):
        self.note(table, key, x, time_ms)
        if table != "d":
            return {"s": table, "k": key, "t": time_ms} | ({} if x is None else {"x": x})
        before = {"id": key}
        if x is not None and self.random.random() < 0.1:  # the primary key changes
            before = {"id": (key + 1) % self.keys}
            self.note(table, before["id"], None, time_ms)
        event = {"op": "d", "before": before, "after": None} if x is None else \
            {"op": "u", "before": self.random.choice([before, None]) if before["id"] == key
             else before, "after": {"id": key, "x": x}}
        return {"s": table, "t": time_ms,
                "event": self.random.choice([event, {"schema": {}, "payload": event}])}

    def end_batch(self, records, step_ms):
        self.tick_ms += step_ms
        records.append({"s": "tick", "t": self.tick_ms})
        return "".join(json.dumps(record) + "\n" for record in records)

    def batch(self):
        """@return the lines of a batch: none, a few, or changes of most keys"""
        pick = self.random
        step_ms = pick.choice([0, 300, 1000, 2500, 6000])
        deletes = pick.choice([0.05, 0.2, 0.2, 0.8])
        records = []
        for _ in range(pick.choice([0, 1, 4, 15, 40, 3 * self.keys, 3 * self.keys])):
            table = pick.choice("aaabddel")
            key = pick.randrange(self.keys if table in "ad" else 14 if table == "b" else 6)
            behind_ms = DELAY_MS + (LATE_MS if table == "l" else 0)
            time_ms = pick.randrange(self.tick_ms + 50 - behind_ms, self.tick_ms + step_ms, 100)
            is_deleted = table in "abd" and pick.random() < deletes
            x = None if is_deleted else pick.randrange(pick.choice([4, 200]))
            records.append(self.record(table, key, x, time_ms))
        return self.end_batch(records, step_ms)

    def edit_factors(self):
        """@return the new text of the side table"""
        ids = self.random.sample(range(7), self.random.randint(1, 7))
        rows = [(number, self.random.randint(0, 4)) for number in ids]
        self.db.execute("DELETE FROM factors")
        self.db.executemany("INSERT INTO factors VALUES (?, ?)", rows)
        return "id,y\n" + "".join(f"{number},{y}\n" for number, y in rows)

    def withdraw_all(self):
        """@return the lines of a batch that deletes each key"""
        keys = self.db.execute("SELECT DISTINCT s, k FROM input WHERE s IN ('a', 'b', 'd')")
        return self.end_batch([self.record(table, key, None, self.tick_ms + 50)
                               for table, key in keys.fetchall()], 100)

    def pause(self):
        """@return a batch after which all windows have closed"""
        return self.end_batch([], 600_000)


def write_looked_up(db):
    """Make the table that lookups ask."""
    db.execute("CREATE TABLE looked_up (id INTEGER PRIMARY KEY, y)")
    db.executemany("INSERT INTO looked_up VALUES (?, ?)", LOOKED_UP.items())
    db.commit()
