"""Windows with correct_for, from what the documentation says. A batch is a list of records
(key, time, value); a result is (key, start, end, [(time, value)] or None for a null, is_again)."""
import collections

import windows_oracle
from windows_oracle import NONE


def table_of(rows):
    """What a table with the key and the window's start in its key has after these rows."""
    table = {}
    for key, value, window in rows:
        if value is None:
            table.pop((key, window[b"start_ms"]), None)
        else:
            table[key, window[b"start_ms"]] = (window[b"end_ms"], value)
    return table


def table_of_all(windows, records, aggregate):
    """The same if all records had come on time. @param windows: of windows_oracle"""
    for key, time, value in records:
        windows.add(key, time, value, NONE)
    return {(key, start): (end, aggregate(items))
            for key, start, end, items in windows.close(float("inf"))}


class Times:
    def __init__(self, max_delay):
        self.max_delay = max_delay
        self.earned = self.closed = self.gone = NONE

    def batch(self, records, correct_for, ends):
        """@param correct_for: None for none. @return results, late records"""
        before = self.closed
        if correct_for is None:
            self.gone = before
        expired = max(self.gone, self.earned - (correct_for or 0))
        late = [r for r in records if not self.takes(r[1], expired)]
        taken = [r for r in records if self.takes(r[1], expired)]
        self.earned = max([self.earned] + [time - self.max_delay for _, time, _ in records])
        now = float("inf") if ends else max(before, self.earned)
        results, last_end = self.run(taken, expired, before, now, correct_for is not None)
        self.closed = max(before, self.earned, last_end)
        self.gone = self.closed if correct_for is None else max(expired, self.earned - correct_for)
        return results, late


class Aligned(Times):
    def __init__(self, max_delay, size, slide, updates=False):
        super().__init__(max_delay)
        self.plain = lambda: windows_oracle.Aligned(size, slide)
        self.size, self.starts, self.updates = size, self.plain().starts, updates
        self.windows = collections.defaultdict(list)

    def takes(self, time, expired):
        return self.starts(time)[-1] + self.size > expired

    def run(self, records, expired, before, now, _):
        known, touched = set(self.windows), set()
        for key, time, value in records:
            for start in self.starts(time):
                if start + self.size > expired:
                    self.windows[key, start].append((time, value))
                    touched.add((key, start))
        closing = {w for w in self.windows if before < w[1] + self.size <= now}
        given = touched if self.updates else \
            closing | {w for w in touched if w[1] + self.size <= before}
        return ([(key, start, start + self.size, list(self.windows[key, start]),
                  (key, start) in known and (self.updates or start + self.size <= before))
                 for key, start in given],
                max((start + self.size for _, start in closing), default=NONE))


class Sessions(Times):
    """Their watermark is 1 ms lower: a record at the end of a session touches it."""

    def __init__(self, max_delay, gap):
        super().__init__(max_delay + 1)
        self.plain = lambda: windows_oracle.Sessions(gap)
        self.gap = gap
        self.records = []  # of the sessions that are open, or may be corrected
        self.given = {}  # (key, start, end) -> how many records it had

    def takes(self, time, expired):
        return time + self.gap > expired

    def sessions(self):
        plain = self.plain()
        for record in self.records:
            plain.add(*record, NONE)
        spans = [session[:3] for session in plain.close(float("inf"))]
        return {(key, start, end): [(t, v) for k, t, v in self.records
                                    if k == key and start <= t < end] for key, start, end in spans}

    def forget_given(self):
        self.records = [(k, t, v) for k, t, v in self.records
                        if not any(k == key and a <= t < b for key, a, b in self.given)]
        self.given = {}

    def run(self, records, _expired, _before, now, corrects):
        if not corrects:
            self.forget_given()
        self.records += records
        sessions = self.sessions()
        results = [(*span, None, True) for span in self.given if span not in sessions]
        closed = {span: items for span, items in sessions.items() if span[2] <= now}
        results += [(*span, items, span in self.given) for span, items in closed.items()
                    if self.given.get(span) != len(items)]
        self.given = {span: len(items) for span, items in closed.items()}
        if not corrects:
            self.forget_given()
        return results, max((end for _, _, end in closed), default=NONE)
