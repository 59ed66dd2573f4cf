"""What a job must give, computed in the plainest way from the pages on operators in
docs/reference: all rows in lists, one batch after the other, nothing kept but what is said there.

An operator is an object. `step` gets the batch and the rows of each stream that it reads, and returns
the rows that it gives, or None when it gives nothing to run on (windows over batches, in between).
User functions get a Row. They return a value, NOTHING for nothing at all, or raise Dead."""
import collections
import json
import math

Row = collections.namedtuple("Row", "key value window time source", defaults=[None] * 5)
Batch = collections.namedtuple("Batch", "number time ends_input")
NOTHING = object()
NEVER = -math.inf


class Dead(Exception):
    """The record is a dead letter."""


class Unordered(ValueError):
    """The result depends on an order of rows that the documentation does not promise."""


def text(value):
    """The same for equal values only: 1 and 1.0 are equal, 1 and true are not. A field that is null is
    no field, but a side of a join is there then."""
    if isinstance(value, (int, float)) and not isinstance(value, bool):
        return repr(value + 0.0)
    if value is None:
        return "null"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(text, value)) + "]"
    if isinstance(value, dict):
        fields = sorted((name, text(v)) for name, v in value.items()
                        if v is not None or name in ("left", "right"))
        return "{" + ",".join(f"{json.dumps(name)}:{v}" for name, v in fields) + "}"
    return json.dumps(value)


def order(key):
    """For sorting keys of one type."""
    return tuple(map(order, key)) if isinstance(key, list) else key


def check_key(key):
    if isinstance(key, list):
        for part in key:
            check_key(part)
    elif key is NOTHING or key is None or isinstance(key, dict) or key != key:
        raise Dead
    return key


def check_value(value):
    if value is NOTHING:
        raise Dead
    return value


def groups(rows):
    """@return [(key, window, its rows in order)]"""
    found = {}
    for row in rows:
        found.setdefault(text([row.key, row.window]), []).append(row)
    return [(its[0].key, its[0].window, its) for its in found.values()]


class Operator:
    """Its options are fields. It has the watermark of what it reads: `before` is in force during
    the batch, `after` at its end. Windows close by `closing`: the end of the input closes all.
    It is the smallest of its event times, less the longest delay on a way from them: what an operator
    `waits` delays itself and those after it, what it `holds` only those."""
    before = after = NEVER
    waits = holds = behind = 0

    def __init__(self, *inputs, **options):
        self.inputs = inputs
        self.rows = None
        self.dead = self.late = 0
        self.__dict__.update(options)

    def run(self, batch):
        if self.inputs:
            self.behind = max(i.behind + i.holds for i in self.inputs) + self.waits
            self.before = min(i.before + i.behind for i in self.inputs) - self.behind
            self.after = min(i.after + i.behind for i in self.inputs) - self.behind
            self.closing = math.inf if batch.ends_input else self.after
        given = [i.rows for i in self.inputs]
        self.rows = None if None in given else self.step(batch, *given)

    def sources(self):
        return {source for i in self.inputs for source in i.sources()}


class Source(Operator):
    """Each list is a batch."""

    def step(self, batch):
        if batch.number > len(self.batches):
            return []
        return [Row(value=value, source=self.number) for value in self.batches[batch.number - 1]]

    def sources(self):
        return {self}


# --- one by one ------------------------------------------------------------------------------------

class Each(Operator):
    def step(self, batch, rows):
        out = []
        for row in rows:
            try:
                out += self.give(row)
            except Dead:
                self.dead += 1
        return out


class Map(Each):
    def give(self, row):
        return [row._replace(key=None, value=check_value(self.f(row)), window=None)]


class Filter(Each):
    def give(self, row):
        return [row] if self.f(row) else []


class FlatMap(Each):
    def give(self, row):
        return [row._replace(key=None, value=value, window=None) for value in self.f(row)]


class MapToPair(Each):
    def give(self, row):
        key, value = self.f(row)
        return [row._replace(key=check_key(key), value=check_value(value), window=None)]


class FlatMapToPair(Each):
    def give(self, row):
        return [row._replace(key=check_key(key), value=check_value(value), window=None)
                for key, value in self.f(row)]


class KeyBy(Each):
    def give(self, row):
        value = row.value if row.key is None else [row.key, row.value]
        return [row._replace(key=check_key(self.f(row)), value=value, window=None)]


class MapValues(Each):
    def give(self, row):
        return [row._replace(value=check_value(self.f(row)))]


class FlatMapValues(Each):
    def give(self, row):
        return [row._replace(value=value) for value in self.f(row)]


class Keys(Each):
    def give(self, row):
        return [row._replace(key=None, value=row.key, window=None)]


class Values(Each):
    def give(self, row):
        return [row._replace(key=None, window=None)]


class Union(Operator):
    """In order of the sources."""

    def step(self, batch, *streams):
        return sorted((row for rows in streams for row in rows), key=lambda row: row.source or 0)


# --- per batch -------------------------------------------------------------------------------------

class Count(Operator):
    def step(self, batch, rows):
        return [Row(value=len(rows))]


class Reduce(Operator):
    def step(self, batch, rows):
        return [Row(value=self.fold([row.value for row in rows]))] if rows else []


class CountByValue(Operator):
    def step(self, batch, rows):
        valid = []
        for row in rows:
            try:
                valid.append(Row(key=check_key(row.value)))
            except Dead:
                self.dead += 1
        return [Row(key=key, value=len(its)) for key, _, its in groups(valid)]


class ByKey(Operator):
    """reduce_by_key, group_by_key, count_by_key, combine_by_key: `fold` makes one value of a list."""

    def step(self, batch, rows):
        return [Row(key=key, value=self.fold([row.value for row in its]))
                for key, _, its in groups(row._replace(window=None) for row in rows)]


class Top(Operator):
    """The largest first; of equal ones the smaller key, or the earlier record."""

    def step(self, batch, rows):
        best = sorted(rows, key=lambda row: (-self.f(row), order(row.key) if row.key is not None else 0))
        return [Row(key=row.key, value=row.value) for row in best[:self.n]]


class Transform(Operator):
    """`f` makes a list of rows of a list of rows."""

    def step(self, batch, rows):
        return [Row(key=row.key, value=row.value, time=row.time) for row in self.f(rows, batch)]


class Join(Operator):
    """Of the same batch; of results of windows also of the same window."""

    def step(self, batch, left, right):
        out = []
        for key, window, rows in groups([row._replace(source="left") for row in left]
                                        + [row._replace(source="right") for row in right]):
            sides = [[row.value for row in rows if row.source == side] for side in ("left", "right")]
            time = rows[0].time if window else None
            out += [Row(key, value, window, time) for value in self.combine(*sides)]
        return out

    def combine(self, left, right):
        if self.how == "cogroup":
            return [{"left": left, "right": right}]
        if not left and self.how in ("right", "full"):
            return [{"right": b} for b in right]
        if not right and self.how in ("left", "full"):
            return [{"left": a} for a in left]
        return [{"left": a, "right": b} for a in left for b in right]


# --- windows over batches --------------------------------------------------------------------------

class BatchWindow(Operator):
    """All that came in the batches of a window; `then` is the operator that sees it as one batch.
    The end of the input also gives the window that is not complete."""
    then = None

    def step(self, batch, rows):
        self.past = [*getattr(self, "past", []), (batch.time, rows)]
        end = math.ceil(batch.time / self.slide) * self.slide
        if end != batch.time and not batch.ends_input:
            return None
        return self.close(batch, end)

    def covered(self, end):
        return [row for time, rows in self.past if end - self.size < time <= end for row in rows]

    def close(self, batch, end):
        rows = [row._replace(time=None, source=None) for row in self.covered(end)]
        return self.then.step(batch, rows) if self.then else rows


class MovingSums(BatchWindow):
    """A sum by key with an inverse function: a key stays when its values have left, until the filter
    drops it. Then it begins again, without the values that were in the window."""

    def close(self, batch, end):
        begin = getattr(self, "begin", {})
        self.begin = begin
        rows = []
        for key, _, _ in groups([*getattr(self, "kept", []), *self.covered(end)]):
            after = max(end - self.size, begin.get(text(key), 0))
            values = [row.value for time, its in self.past if after < time <= end for row in its
                      if text(row.key) == text(key)]
            if not values and text(key) not in {text(row.key) for row in getattr(self, "kept", [])}:
                continue
            row = Row(key=key, value=sum(values))
            if self.filter(row):
                rows.append(row)
            else:
                begin[text(key)] = end
        self.kept = rows
        return rows


# --- state -----------------------------------------------------------------------------------------

class UpdateState(Operator):
    """f(values, state) for each key that has a state or a value."""

    def step(self, batch, rows):
        states = self.__dict__.setdefault("states", {})
        given = {text(key): (key, [row.value for row in its])
                 for key, _, its in groups(row._replace(window=None) for row in rows)}
        out = []
        for name in [*states, *(name for name in given if name not in states)]:
            old = states.get(name)
            key, values = given.get(name, (old and old.key, []))
            state = self.f(values, old and old.value)
            if state is None:
                states.pop(name, None)
                continue
            states[name] = Row(key=key, value=state)
            if self.emit == "all" or not old or text(old.value) != text(state):
                out.append(states[name])
        return out


class MapWithState(Operator):
    """f(row, state) -> (what it gives or NOTHING, the new state or None). A key whose last record is
    longer ago than the timeout gets one more call, without a value. `wake` gives the time of the key's
    timer for each record that leaves a state; it fires when event time is there, or the clock."""

    def step(self, batch, rows):
        states = self.__dict__.setdefault("states", {})
        out = []
        touched = set()
        for row in rows:
            name = text(row.key)
            touched.add(name)
            old = states.pop(name, None)
            given, state = self.f(row, old and old.value)
            if state is not None:
                states[name] = Row(key=row.key, value=state, time=batch.time)
                if self.wake:
                    states[name] = states[name]._replace(source=self.wake(row, batch))
            if given is not NOTHING:
                out.append(row._replace(key=None, value=given, window=None))
        now = self.after if self.timed else batch.time
        for name, old in list(states.items()):
            if self.wake and old.source <= now:
                del states[name]
                out.append(Row(value=self.at_wake(old.key, old.value, old.source), time=old.source))
        for name, old in list(states.items()):
            if self.timeout and name not in touched and batch.time - old.time > self.timeout:
                del states[name]
                out.append(Row(value=self.at_timeout(old.key, old.value)))
        return out


class Silences(Operator):
    """A map_with_state that gives the time of each record, and a row when the watermark is `wait` after
    the largest time of a key."""

    def step(self, batch, rows):
        timers = self.__dict__.setdefault("timers", {})
        for row in rows:
            timer = Row(row.key, "silent", time=row.time + self.wait)
            timers[text(row.key)] = max(timers.get(text(row.key), timer), timer, key=lambda t: t.time)
        due = [timers.pop(name) for name, timer in list(timers.items()) if timer.time <= self.after]
        return [Row(row.key, row.time, time=row.time) for row in rows] + due


class Running(Operator):
    """An aggregate over all that ever came, for the keys of the batch. `ttl` is in event time."""
    ttl = math.inf

    def step(self, batch, rows):
        past = self.__dict__.setdefault("past", {})
        for name, its in list(past.items()):
            if self.before > max(row.time or 0 for row in its) + self.ttl:
                del past[name]
        out = []
        for key, _, its in groups(row._replace(window=None) for row in rows):
            past.setdefault(text(key), []).extend(its)
            out.append(Row(key=key, value=self.aggregate(in_time(past[text(key)]))))
        return [row for row in out if row.value is not NOTHING]


# --- event time ------------------------------------------------------------------------------------

def in_time(rows):
    """In order of time, then as they came."""
    return sorted(rows, key=lambda row: row.time or 0)


class EventTime(Each):
    """Gives rows a time, and makes the watermark: the smallest of what the partitions have reached,
    over those that are not read to their end; of all the largest when none is left."""

    mark = NEVER

    def run(self, batch):
        super().run(batch)
        seen = self.__dict__.setdefault("seen", {})
        for row in self.rows:
            seen[row.source] = max(seen.get(row.source, NEVER), row.time)
        reading = [seen.get(source.number, NEVER) for source in self.sources()
                   if batch.number < len(source.batches)]
        reached = min(reading) if reading else max(seen.values(), default=NEVER)
        self.before, self.mark = self.mark, max(self.mark, reached - self.max_delay)
        self.after = self.mark

    def give(self, row):
        time = self.f(row)
        if time is None or time is NOTHING or time < 0:
            raise Dead
        return [row._replace(time=math.floor(time))]


class TimeWindow(Operator):
    """tumbling and sliding: each record is in all windows that include its time."""

    def step(self, batch, rows):
        is_open = self.__dict__.setdefault("open", {})
        changed = set()
        for row in rows:
            last = row.time // self.slide * self.slide
            ends = [start + self.size for start in range(last, row.time - self.size, -self.slide)]
            if max(ends) <= self.before:
                self.late += 1
            for end in ends:
                if end > self.before:
                    name = text([row.key, end])
                    is_open.setdefault(name, (row.key, end, []))[2].append(row)
                    changed.add(name)
        out = []
        for name, (key, end, its) in list(is_open.items()):
            if name in changed if self.emit == "update" else end <= self.closing:
                out.append(self.result(key, end - self.size, end, its))
            if end <= self.closing:
                del is_open[name]
        return [row for row in out if row.value is not NOTHING]

    def result(self, key, start, end, rows):
        return Row(key, self.aggregate(in_time(rows)), {"start_ms": start, "end_ms": end}, end - 1)


class Session(TimeWindow):
    """From a record to the last one before a pause longer than the gap, plus the gap. A record at its end
    still belongs to it, so the watermark is 1 ms lower here and behind."""
    waits = 1

    def step(self, batch, rows):
        self.open = getattr(self, "open", [])
        for row in rows:
            if row.time + self.gap <= self.before:
                self.late += 1
            else:
                self.open.append(row)
        out, left = [], []
        for key, _, its in groups(row._replace(window=None) for row in self.open):
            for session in self.cut(in_time(its)):
                end = session[-1].time + self.gap
                if end <= self.closing:
                    out.append(self.result(key, session[0].time, end, session))
                else:
                    left += session
        self.open = left
        return [row for row in out if row.value is not NOTHING]

    def cut(self, rows):
        sessions = []
        for row in rows:
            if sessions and row.time - sessions[-1][-1].time <= self.gap:
                sessions[-1].append(row)
            else:
                sessions.append([row])
        return sessions


class InTimeOrder(Operator):
    """Records wait until the watermark has passed them. `f` makes what is given for one."""
    takes_late = 0

    def step(self, batch, rows):
        return [Row(row.key, self.f(row), time=row.time) for row in self.release(rows)]

    def on_time(self, rows):
        taken = [row for row in rows if row.time + self.takes_late >= self.before]
        self.late += len(rows) - len(taken)
        return taken

    def release(self, rows):
        held = in_time([*getattr(self, "held", []), *self.on_time(rows)])
        self.held = [row for row in held if row.time >= self.closing]
        return [row for row in held if row.time < self.closing]


class DropDuplicates(InTimeOrder):
    """The first record of each key, and one that comes more than `within` later; `by_time`, or as they
    arrive. `is_ordered` says whether the order in which they arrive is known."""

    def step(self, batch, rows):
        given = self.__dict__.setdefault("given", {})
        out = []
        rows = list(self.keyed(rows))
        if self.by_time:
            rows = self.release(rows)
        elif self.within:
            rows = self.on_time(rows)
        for key, _, its in groups(rows):
            name = text(key)
            while its := [row for row in its if name not in given
                          or self.within and row.time > given[name] + self.within]:
                first = its.pop(0)
                rivals = [row for row in its if not self.by_time or row.time == first.time]
                if not self.is_ordered and any(text(row[1:4]) != text(first[1:4]) for row in rivals):
                    raise Unordered
                given[name] = first.time
                out.append(first._replace(key=None))
        return out

    def keyed(self, rows):
        for row in rows:
            try:
                yield row._replace(key=check_key(self.f(row)))
            except Dead:
                self.dead += 1


class TimeJoin(Operator):
    """Pairs of different batches. Records behind the watermark are late."""

    def step(self, batch, *sides):
        past = self.__dict__.setdefault("past", ([], []))
        new = ([], [])
        for rows, kept in zip(sides, new):
            on_time = [row for row in rows if row.time >= self.before]
            self.late += len(rows) - len(on_time)
            kept += [[row, False] for row in on_time]
        out = self.join(past, new)
        past[0].extend(new[0])
        past[1].extend(new[1])
        return out + self.wait(past)


class JoinWithin(TimeJoin):
    """Those that are at most `within` apart, with the later time. In outer joins also the values that
    met none, when none can come any more; so the watermark behind these is lower."""

    @property
    def holds(self):
        return 0 if self.how == "inner" else self.within

    def join(self, past, new):
        out = []
        for lefts, rights in ((new[0], past[1]), (past[0], new[1]), (new[0], new[1])):
            of_key = collections.defaultdict(list)
            for right in rights if lefts else ():
                of_key[text(right[0].key)].append(right)
            for left in lefts if rights else ():
                for right in of_key[text(left[0].key)]:
                    a, b = left[0], right[0]
                    if abs(a.time - b.time) <= self.within:
                        left[1] = right[1] = True
                        out.append(Row(a.key, {"left": a.value, "right": b.value},
                                       time=max(a.time, b.time)))
        return out

    def wait(self, past):
        out = []
        for side, name in enumerate(("left", "right")):
            for entry in past[side]:
                row, has_met = entry
                if self.how in (name, "full") and not has_met and row.time + self.within < self.closing:
                    entry[1] = True
                    out.append(Row(row.key, {name: row.value}, time=row.time))
        return out


class JoinLatest(TimeJoin):
    """Each left value with the newest right one at its time, when the watermark has passed that."""

    def step(self, batch, lefts, rights):
        """A late right value counts as late, and still serves."""
        past = self.__dict__.setdefault("past", ([], []))
        past[1].extend([row, False] for row in rights if row.time < self.before)
        return super().step(batch, lefts, rights)

    def join(self, past, new):
        return []

    def wait(self, past):
        out = []
        for entry in past[0]:
            row, is_done = entry
            if not is_done and row.time < self.closing:
                entry[1] = True
                rights = in_time(right for right, _ in past[1]
                                 if text(right.key) == text(row.key) and right.time <= row.time)
                met = {"right": rights[-1].value} if rights else {}
                out.append(Row(row.key, {"left": row.value, **met}, time=row.time))
        return out


def longest_delay(operator):
    if isinstance(operator, EventTime):
        return operator.max_delay
    return max(map(longest_delay, operator.inputs), default=0)


def open_way(window, operator):
    """drop_duplicates takes the records that a window after it takes."""
    if isinstance(operator, DropDuplicates):
        if isinstance(window, Running):
            ms = operator.within
        else:
            ms = window.gap if isinstance(window, Session) else window.size
            ms += max(0, longest_delay(window) - longest_delay(operator))
        operator.takes_late = max(operator.takes_late, ms)
    elif not isinstance(operator, (Each, Union, Transform, MapWithState, Silences)) \
            or isinstance(operator, EventTime) or getattr(operator, "by_time", False):
        return
    for before in operator.inputs:
        open_way(window, before)


def run(operators, interval, keep_open, rows_max=math.inf):
    """@param operators in an order in which each follows what it reads
    @param rows_max no further batch runs when the last operator has given more
    @return for each operator, its rows of each batch"""
    count = max(len(o.batches) for o in operators if isinstance(o, Source))
    for window in operators:
        if isinstance(window, (TimeWindow, Running)):
            open_way(window, window.inputs[0])
    results = [[] for _ in operators]
    for number in range(1, count + 1):
        batch = Batch(number, number * interval, number == count and not keep_open)
        for operator, result in zip(operators, results):
            operator.run(batch)
            result.append(operator.rows or [])
        if sum(map(len, results[-1])) > rows_max:
            break
    return results
