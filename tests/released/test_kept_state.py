"""Operators that keep state."""
import collections
import itertools

import events
import oracle
from events import KEYS, keys_of, of_key, window_rows
from harness import check_equal
from released import LAST, Job, tests_of

KINDS = ("tumbling", "sliding", "session", "update")
FIRST = ("count", "sum", "min", "max", "avg", "distinct", "list", "reduce", "aggregate")
SECOND = ("first", "last", "summarize", "count_distinct", "ties")


def rows_of(kinds, aggregates, portions):
    return [row for name in itertools.product(kinds, aggregates)
            for row in window_rows(" ".join(name), portions)]


class Windows(Job):
    name, has_late = "windows", True

    def wanted(self):
        return rows_of(KINDS, FIRST, self.portions())

    def check(self):
        super().check()
        late = oracle.part_rows(self.place / ".tidemill/job/late")
        check_equal(len(late), 2 * len(KINDS) * len(FIRST), "late records of all operators")


def rank(v):
    return 4 if v is None else v % 10


SHAPES = {  # as in scripts/common.lua: the values of an event, and the rank of a value
    "text": (lambda e: ["x" * e["v"] + str(e["id"])], len),
    "table": (lambda e: [{"id": e["id"], "v": e["v"]}], lambda v: v["v"]),
    "record": (lambda e: [e], lambda v: v["v"]),
    "null": (lambda e: [e["v"] if e["v"] % 2 else None], rank),
    "flag": (lambda e: [e["v"] % 2 == 0], int),
    "large": (lambda e: [2**60 + e["id"]], lambda v: 4),
    "twice": (lambda e: [e["v"] + 10, e["v"]], rank),
}


class Lists(Job):
    name, has_late = "lists", True

    @staticmethod
    def aggregate(values, _):
        return values

    def wanted(self):
        rows = []
        for (shape, (values_of, by)), kind in itertools.product(SHAPES.items(), KINDS):
            portions = [[{**e, "v": v} for e in portion for v in values_of(e)]
                        for portion in self.portions()]
            rows += window_rows(f"{kind} {shape}", portions,
                                lambda values, by=by: self.aggregate(values, by))
        return rows


class Tops(Lists):
    name = "tops"
    fails_in = ("0.1.0+0.2.0",)  # 0.2.0 takes the entries of 0.1.0 for damaged
    aggregate = staticmethod(events.top)


class Summaries(Job):
    name = "summaries"

    def wanted(self):
        portions = self.portions()
        return (rows_of(KINDS, SECOND, portions) + window_rows("day sum", portions)
                + window_rows("tumbling many", portions))


class DayParts(Job):
    name = "day_parts"

    def wanted(self):
        return window_rows("tumbling sum", self.portions())


class Running(Job):
    name = "running"

    def wanted(self):
        rows, sums = rows_of(["running"], (*FIRST, "top", *SECOND), self.portions()), {}
        for portion in self.portions():  # a key that misses a batch is forgotten
            sums = {k: sums.get(k, 0) + sum(e["v"] for e in of_key(portion, k))
                    for k in keys_of(portion)}
            rows += [["forgetful sum", KEYS[k], total] for k, total in sums.items()]
        return rows


class States(Job):
    name = "states"

    def wanted(self):
        rows, seen = [["timeouts", e["id"], e["v"]] for e in self.portions()[0]], []
        for portion in self.portions():
            for e in portion:
                before = of_key(seen, e["k"])
                rows.append(["previous", KEYS[e["k"]], before[-1]["id"] if before else -1])
                seen.append(e)
            for k in keys_of(seen):
                values = [e["v"] for e in of_key(seen, k)]
                rows.append(["totals", KEYS[k], {"n": len(values), "values": values}])
        return rows


def running_sums(name, portions, key_of):
    sums = collections.Counter()
    for e in sum(portions, []):
        sums[repr(key_of(e))] += e["v"]
        yield [name, key_of(e), sums[repr(key_of(e))]]


class Redo(Job):
    name = "redo"
    failpoint, limit = "redo_before_apply:kill@1", "TIDEMILL_TEST_DELTA_BYTES"

    def step(self, number):
        if number == LAST:
            return super().step(number)
        if number > 0:
            self.once()  # a start applies what was left, and would reach the failpoint
        self.feed(number)
        return self.kill_at(self.failpoint, **{self.limit: "1024"})

    def wanted(self):
        return list(running_sums("sums", self.portions(), lambda e: e["id"] % 30))


class Bulk(Redo):
    name = "bulk"
    failpoint, limit = "bulk_before_ingest:kill@1", "TIDEMILL_TEST_BULK_BYTES"


class Changes(Redo):
    name = "changes"
    failpoint, limit = "commit_after_write:kill@1", "TIDEMILL_TEST_CHANGES_FILE_BYTES"


class Forms(Job):
    """The second step changes the form of the states, but not of all of them."""
    name = "forms"

    def step(self, number):
        self.feed(number)
        self.once("--set", f"form={min(number + 1, 2)}", *(["--keep-open"] * (number < LAST)),
                  env={"TIDEMILL_TEST_SWEEP": "1"})

    def wanted(self):
        names = ("running sum", "sliding sum", "session sum", "tumbling list", "session list",
                 "tumbling top")
        return [*running_sums("each", self.portions(), lambda e: KEYS[e["k"]]),
                *(row for name in names for row in window_rows(name, self.portions()))]


class BatchWindows(Job):
    name = "batch_windows"

    def wanted(self):
        rows = []
        for n in range(events.PORTIONS):
            window = sum(self.portions()[max(n - 1, 0):n + 1], [])
            values = [e["v"] for e in window]
            rows += [["window", KEYS[e["k"]], e["v"]] for e in window]
            rows += [["count", "all", len(values)], ["reduce", "all", sum(values)],
                     ["inverse", "all", sum(values)]]
            rows += [["by_value", *pair] for pair in collections.Counter(values).items()]
            for k in keys_of(window):
                own = [e["v"] for e in of_key(window, k)]
                rows += [["reduce_by_key", KEYS[k], sum(own)], ["group", KEYS[k], own],
                         ["inverse_by_key", KEYS[k], sum(own)]]
        return rows


class Joins(Job):
    name = "joins"

    def wanted(self):
        every = sum(self.portions(), [])
        return [[name, KEYS[k], ids] for k in keys_of(every)
                for name, ids in self.pairs(of_key(every, k))]

    @staticmethod
    def pairs(own):
        lefts, rights = ([(e["t"], e["id"]) for e in own if e["id"] % 2 == n] for n in (0, 1))
        near = [[a, b] for at, a in lefts for bt, b in rights if abs(at - bt) <= 100]
        met = set(sum(near, []))
        only_left = [[a, -1] for _, a in lefts if a not in met]
        only_right = [[-1, b] for _, b in rights if b not in met]
        joins = {
            "inner": near, "left": near + only_left, "right": near + only_right,
            "full": near + only_left + only_right,
            "till": [[a, b] for at, a in lefts for bt, b in rights if at <= bt <= at + 300],
            "latest": [[a, max((r for r in rights if r[0] <= at), default=(0, -1))[1]]
                       for at, a in lefts]}
        return [(name, ids) for name, found in joins.items() for ids in found]


class Timers(Job):
    name = "timers"

    def wanted(self):
        rows, seen = [], []
        for portion in self.portions():
            seen += portion
            rows += [["snapshots", KEYS[k], sum(e["v"] for e in of_key(seen, k))]
                     for k in keys_of(seen)]
        watermark = max(e["t"] for e in seen) - events.MAX_DELAY
        rows += [["timers", e["id"], e["t"] + 100] for e in seen if e["t"] + 100 <= watermark]
        firsts = {e["v"]: e for e in reversed(seen)}.values()
        return rows + [[name, e["id"], e["t"]] for name in ("once", "hourly") for e in firsts]


class Ordered(Job):
    name = "ordered"

    def wanted(self):
        seen, rows = sum(self.portions(), []), []
        for k in keys_of(seen):
            own = of_key(seen, k)
            rows += [["sorted", KEYS[k], e["id"]] for e in own]
            rows += [["arrived", e["id"], n] for n, e in enumerate(own, 1)]
            for n, e in enumerate(sorted(own, key=lambda e: e["t"]), 1):
                woke = e["t"] + 900
                rows += [["counted", KEYS[k], [e["id"], e["t"], n]],
                         ["counted", KEYS[k], [e["id"], woke, sum(o["t"] <= woke for o in own)]]]
            rows.append(["counted", KEYS[k], ["out", max(e["t"] for e in own) + 10000, len(own)]])
        return rows


class Jumps(Job):
    name = "jumps"

    def wanted(self):
        return window_rows("tumbling count", [
            [{**e, "t": e["t"] + 100000} if e["id"] % 10 == 9 else e for e in portion]
            for portion in self.portions()])


test_a_released_data_directory_goes_on = tests_of(
    Windows, Lists, Tops, Summaries, Running, States, Redo, Bulk, Changes, Forms, BatchWindows,
    Joins, Timers, DayParts, Jumps, Ordered)
