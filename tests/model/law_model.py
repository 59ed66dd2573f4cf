"""What a job in event time must give by the law of docs/reference/event-time.md. Each operator is a
function of all its records, sorted by time. There are no batches and no watermarks here, and no record
is late. The operators that take records one by one are those of model.py."""
import math

import model
from model import NOTHING, Dead, Operator, Row, groups, in_time, text


def by_key(rows):
    return [(key, its) for key, _, its in groups(row._replace(window=None) for row in rows)]


class Source(Operator):
    def step(self, _):
        return [Row(value=event) for event in self.events]


class EventTime(Operator):
    def step(self, _, rows):
        return [row._replace(time=row.value["t"]) for row in rows]


def latest_seen(operator):
    """@return the time of the latest record of any event_time before it"""
    if isinstance(operator, EventTime):
        return max((row.time for row in operator.rows), default=0)
    return max(map(latest_seen, operator.inputs))


class Windows(Operator):
    def step(self, _, rows):
        out = [Row(key, self.aggregate(inside), {"start_ms": start, "end_ms": end}, end - 1)
               for key, its in by_key(rows) for start, end, inside in self.cut(its)]
        return [row for row in out if row.value is not NOTHING]


class Sliding(Windows):
    """Also tumbling windows, whose slide is their size."""

    def cut(self, rows):
        starts = {start for row in rows
                  for start in range(row.time // self.slide * self.slide, row.time - self.size, -self.slide)}
        return [(start, start + self.size, [row for row in rows if start <= row.time < start + self.size])
                for start in starts]


class Sessions(Windows):
    def cut(self, rows):
        sessions = []
        for row in rows:
            if not sessions or row.time - sessions[-1][-1].time > self.gap:
                sessions.append([])
            sessions[-1].append(row)
        return [(its[0].time, its[-1].time + self.gap, its) for its in sessions]


def with_equal_keys(left, right):
    """@return [(a left row, all right rows of its key)]"""
    rights = {text(key): its for key, its in by_key(right)}
    return [(row, rights.get(text(row.key), [])) for row in left]


class Join(Operator):
    """`meet` says whether a left and a right row are a pair. `keeps` are the sides of an outer join."""

    def step(self, _, left, right):
        out = []
        for a, rights in with_equal_keys(left, right):
            met = [Row(a.key, {"left": a.value, "right": b.value}, time=max(a.time, b.time))
                   for b in rights if self.meet(a, b)]
            out += met or [Row(a.key, {"left": a.value}, time=a.time)] * ("left" in self.keeps)
        if "right" in self.keeps:
            out += [Row(b.key, {"right": b.value}, time=b.time) for b, lefts in with_equal_keys(right, left)
                    if not any(self.meet(a, b) for a in lefts)]
        return out


class JoinLatest(Operator):
    def step(self, _, left, right):
        out = []
        for a, rights in with_equal_keys(left, right):
            newest = [{"right": b.value} for b in rights if b.time <= a.time][-1:]
            out.append(Row(a.key, dict(*newest, left=a.value), time=a.time))
        return out


class JoinTable(Operator):
    """`key_of` gives the key of a right row in the join, or None if it is deleted or filtered out."""

    def step(self, _, left, right):
        out = []
        for a in left:
            current = {b.key: b for b in right if b.time <= a.time}.values()
            met = [b for b in current if self.key_of(b) == a.key and a.time - b.time <= self.ttl]
            newest = [{"right": b.value} for b in sorted(met, key=lambda b: (b.time, b.key))][-1:]
            out.append(Row(a.key, dict(*newest, left=a.value), time=a.time))
        return out


class InTimeOrder(Operator):
    def step(self, _, rows):
        return [row._replace(window=None) for row in rows]


class DropDuplicates(Operator):
    def step(self, _, rows):
        given, out = {}, []
        for row in rows:
            try:
                name = text(model.check_key(self.f(row)))
            except Dead:
                self.dead += 1
                continue
            if name not in given or row.time > given[name] + self.within:
                given[name] = row.time
                out.append(row)
        return out


class State:
    """A key of map_with_state, and what its function gets as `state`."""

    def __init__(self, key):
        self.key, self.value, self.time = key, None, -math.inf
        self.timers = {}  # name or None: time
        self.timeout_at = None

    def remove(self):
        self.value, self.timers, self.timeout_at = None, {}, None

    def wake_at(self, time, name=None):
        self.timers = {other: at for other, at in self.timers.items() if other != name}
        if time is not None:
            self.timers[name] = time

    def due(self):
        """@return [(time, 0 for the timer without a name, 1 for others, 2 for the timeout, name)]"""
        timers = [(at, int(name is not None), name) for name, at in self.timers.items()]
        return sorted(timers + [(self.timeout_at, 2, None)] * (self.timeout_at is not None))


class MapWithState(Operator):
    """f(value, state) returns the values that it gives. It must not change a state in place."""

    def step(self, _, rows):
        self.out = []
        seen = latest_seen(self)
        states = []
        for key, its in by_key(rows):
            state = State(key)
            states.append(state)
            for row in its:
                self.fire(state, before=row.time)
                self.record(state, row)
            self.fire(state, before=max(seen, its[-1].time))
        # The end of the input.
        latest = max((time for state in states for time, _, _ in state.due()), default=0)
        for state in states:
            self.fire(state, before=latest + 1)
        return self.out

    def record(self, state, row):
        self.call(state, row.time, row.value)
        if self.timeout and state.value is not None:
            state.timeout_at = row.time + self.timeout

    def fire(self, state, before):
        while state.due() and state.due()[0][0] < before:
            time, kind, name = state.due()[0]
            if kind == 2:
                state.timeout_at = None
                if self.call(state, time, timing_out=True):
                    state.remove()
            else:
                state.wake_at(None, name)
                self.call(state, time, woke_at=time, woke_for=name)

    def call(self, state, time, value=None, woke_at=None, woke_for=None, timing_out=False):
        """@return whether it succeeded"""
        state.time = max(state.time, time)
        state.woke_at, state.woke_for, state.timing_out = woke_at, woke_for, timing_out
        before = dict(vars(state))
        try:
            given = self.f(value, state)
        except Dead:
            vars(state).update(before)
            self.dead += 1
            return False
        self.out += [Row(state.key if self.gives_pairs else None, v, time=state.time) for v in given]
        return True


def compute(operator):
    """Sets its `rows`, from those of what it reads."""
    operator.rows = in_time(operator.step(None, *(i.rows for i in operator.inputs)))
    return operator
