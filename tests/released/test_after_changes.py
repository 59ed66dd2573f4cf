"""Operators after results that change: after `running` and emit = "update".

0.3.0 takes each version of such a result for one more record, so its sums are too large, and a
table keeps a row that no longer passes a filter. The archives hold those states too, but the tests
demand only what is right whether a version is added to the one before it or replaces it.
After correct_for, 0.3.0 accepts no operator with a state.
"""
import collections
import contextlib
import json
import sqlite3
import statistics

import events
import test_kept_sketches
import windows_oracle
from events import KEYS, keys_of, of_key
from harness import check, check_equal
from released import Job, check_same_rows, tests_of

AGGREGATES = {
    **{name: events.AGGREGATES[name] for name in (
        "aggregate", "avg", "count", "distinct", "first", "last", "list", "max", "min", "reduce",
        "sum", "top")},
    **{name: test_kept_sketches.AGGREGATES[name]
       for name in ("approx_distinct", "histogram", "percentile")},
    "stddev": lambda values: statistics.stdev(values) if len(values) > 1 else 0,
    "summarize": lambda values: {
        name: value for name, value in events.AGGREGATES["summarize"](values).items()
        if name not in ("first", "last")},
}
RARE = 18  # as in scripts/after_changes.lua


def place_of(*parts):
    return json.dumps(parts)


def rounded(value):
    return json.loads(json.dumps(value), parse_float=lambda text: round(float(text), 6))


def newest(rows):
    """@return {(name, key, window): the value of its last row}"""
    return {place_of(name, key, *window): value for name, key, value, *window in rows}


def check_result(what, which, came, versions):
    """@param versions: [(id of a row, value)]. The values of a row only grow."""
    aggregate, current = AGGREGATES[which], dict(versions)
    right = aggregate(list(current.values()))
    if len(current) == len(versions) or which in ("max", "last"):
        check_equal(rounded(came), rounded(right), what)
    elif which in ("count", "sum", "reduce"):
        most = aggregate([value for _, value in versions])
        check(right <= came <= most, "{}: {} is not from {} to {}", what, came, right, most)


def window_sums(portions):
    """@return [(k, the end of a window, its sum so far)], in order of time"""
    return sorted((k, end, sum(values))
                  for k, (_, end), values in events.updates("update", portions))


class AfterUpdates(Job):
    """The first key has windows whose rows never change. They are right with each aggregate."""
    name = "after_updates"

    def groups(self, kind):
        """@return [(k, [start, end] or [], versions)]"""
        sums = window_sums(self.portions())
        if kind == "running":
            return [(k, [], [row[1:] for row in sums if row[0] == k]) for k in (1, 2, 3)]
        made = (windows_oracle.Sessions(250) if kind == "session"
                else events.WINDOWS["day"]() if kind == "day"
                else windows_oracle.Aligned(1000, 500 if kind == "sliding" else 1000))
        for k, end, total in sums:
            made.add(k, end - 1, (end, total), 0)
        return [(k, [start, end], sorted(version for _, version in items))
                for k, start, end, items in made.close(float("inf"))]

    def check(self):
        came = newest(self.rows() + [["corrected sum", key, value, at["start_ms"], at["end_ms"]]
                                     for key, value, at in self.rows("corrected")])
        names = [f"{kind} {which}" for which in AGGREGATES
                 for kind in ("tumbling", "update", "sliding", "session", "running")]
        for name in (*names, "day sum", "filled sum", "ranked max", "corrected sum"):
            kind, which = name.split()
            for k, window, versions in self.groups(kind):
                place = place_of(name, KEYS[k], *window)
                check(place in came, "{} has no row", place)
                check_result(place, which, came.pop(place), versions)
        check_equal(came, {}, "further rows")
        self.check_no_dead_letters()


class AfterRunning(Job):
    """Only rows of the second key change. The other keys are right with each aggregate."""
    name = "after_running"

    def versions(self, k):
        sums, versions = collections.Counter(), []
        for portion in self.portions():
            added = collections.Counter()
            for e in of_key(portion, k):
                added[e["id"] % 5 if k == 2 else e["id"]] += e["v"]
            sums += added
            versions += [(row, sums[row]) for row in added]
        return versions

    def check(self):
        came = newest(self.rows())
        for name in (*(f"running {which}" for which in AGGREGATES), "forgetful sum", "twice max"):
            for k in (1, 2, 3):
                place, which = place_of(name, KEYS[k]), name.split()[1]
                check(place in came, "{} has no row", place)
                value, versions = came.pop(place), sorted(self.versions(k), key=lambda v: v[1])
                if which in ("first", "last"):  # the rows of a batch have no order
                    check(value in [v for _, v in versions], "{} is {}", place, value)
                else:
                    check_result(place, which, sorted(value) if which == "list" else value,
                                 versions)
        check_equal(came, {}, "further rows")
        self.check_no_dead_letters()


class AfterChanges(Job):
    name = "after_changes"

    def install(self):
        super().install()
        self.place.write("names.db", "")

    def check(self):
        rows, seen = self.rows(), sum(self.portions(), [])
        for k in keys_of(seen):
            came = collections.defaultdict(list)
            for name, key, value, *_ in rows:
                if key == KEYS[k]:
                    came[name].append(value)
            self.check_key(came, k, of_key(seen, k))
        self.check_tables(seen)
        self.check_no_dead_letters()

    def check_key(self, came, k, own):
        sums = {end: total for key, end, total in window_sums(self.portions()) if key == k}
        for kind, largest in ("running", sum(sums.values())), ("update", max(sums.values())):
            for which in ("with_state", "by_key", "batches", "window"):
                check_equal(came[f"{kind} {which}"][-1:], [largest], f"{kind} {which} of {k}")
            check_equal(came[f"{kind} once"], [True], f"{kind} once of {k}")
            check_equal(came[f"{kind} alert"], ["firing"], f"{kind} alert of {k}")
        check_equal(came["running lookup"][-1:], [[len(own), 10 * k]], f"lookup of {k}")
        check_equal(came["update by_time"][-1:], [max(sums.values())], f"by_time of {k}")
        check_equal(list(dict.fromkeys(came["update sorted"])), list(sums), f"sorted of {k}")
        check(len(came["update match"]) >= len(sums) // 2, "{} lacks matches", k)
        check_same_rows(set(map(tuple, came["update join"])),
                        [(e["id"], end) for e in own for end in sums
                         if abs(end - 1 - e["t"]) <= 100], f"join of {k}")
        check_same_rows(came["update latest"],
                        [(e["id"], max((end for end in sums if end - 1 <= e["t"]), default=0))
                         for e in own], f"latest of {k}")

    def check_tables(self, seen):
        by_key = collections.Counter((e["k"],) for e in seen)
        by_window = collections.Counter((e["k"], e["t"] // 1000 * 1000) for e in seen)
        with contextlib.closing(sqlite3.connect(self.place / "out.db")) as database:
            for table, counts in ("running", by_key), ("updated", by_window), \
                    ("corrected", by_window):
                columns = "k" if table == "running" else "k, window_start"
                came = {tuple(key): n
                        for n, *key in database.execute(f"SELECT n, {columns} FROM {table}")}
                if table != "corrected":  # 0.3.0 leaves the last version that has passed
                    came = {key: n for key, n in came.items() if counts[key] < RARE}
                check_equal(came, {key: n for key, n in counts.items() if n < RARE}, table)


test_a_released_data_directory_goes_on = tests_of(AfterUpdates, AfterRunning, AfterChanges)
