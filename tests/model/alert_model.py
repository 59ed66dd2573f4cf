"""What `alert` must give in event time, by docs/reference/operators/alerts.md. Each key lives through every
millisecond from its first record to the end, so nothing here computes when something is due."""
import law_model
from model import Dead, Row, text

GIVEN = ("firing", "silent")  # what has had a row, and is ended by one


class Key:
    def __init__(self, key, alert):
        self.key, self.alert, self.rows = key, alert, []
        self.status = "unknown"
        self.value = self.since = self.last = self.result = None

    def give(self, time, status, **fields):
        self.rows.append(Row(time=time, value={"key": self.key, "status": status, "time": time,
                                               "since": self.since, "value": self.value, **fields}))

    def resolve(self, time, reason):
        if self.status in GIVEN:
            self.give(time, "resolved", was=self.status, reason=reason)
        self.status = "well"

    def fire(self, time):
        self.status = "firing"
        self.give(time, "firing")

    def record(self, row, is_bad, is_clear):
        alert = self.alert
        self.value, self.last, self.result = row.value, row.time, row
        if self.status in ("unknown", "silent"):
            self.resolve(row.time, "back")
        if self.status == "well" and is_bad:
            self.status, self.since = "pending", row.time
            if not alert.hold:
                self.fire(row.time)
        elif self.status == "pending" and not is_bad or self.status == "firing" and is_clear:
            self.resolve(row.time, "cleared")

    def tick(self, time):
        """After the records of this time."""
        alert = self.alert
        if self.status == "unknown":
            return
        if self.result and time - self.last == alert.slide and self.status in ("pending", "firing"):
            window = {name: ms + alert.slide for name, ms in self.result.window.items()}
            for its in alert.judged([Row(self.key, 0, window, time)]):
                self.record(*its[0])
            self.result = None
        if time - self.last == alert.forget_after:
            self.resolve(time, "forgotten")
            self.status = "unknown"
        if time - self.last == alert.silent_after and self.status in ("well", "pending", "firing"):
            self.since = self.last
            self.give(time, "silent", was="firing" if self.status == "firing" else None)
            self.status = "silent"
        if self.status == "pending" and time - self.since == alert.hold:
            self.fire(time)
        if self.status in GIVEN and time - self.rows[-1].time == alert.repeat_every:
            self.give(time, self.status, repeated=True)


class Alert(law_model.Operator):
    """`when` and `clear` are functions of a row. Durations are in ms. What is not given is None."""
    slide = None  # of the windows before it, if an empty one counts as 0

    def judged(self, rows):
        """@return for each key, (row, whether it is bad, whether it is clear) of those that do not fail"""
        found = {}
        for row in rows:
            try:
                is_bad = self.when and self.when(row)
                is_clear = not is_bad and (not self.clear or self.clear(row))
                found.setdefault(text(row.key), []).append((row, is_bad, is_clear))
            except Dead:
                self.dead += 1
        return found.values()

    def step(self, _, rows):
        out, seen = [], law_model.latest_seen(self)
        for its in self.judged(rows):
            key, now = Key(its[0][0].key, self), its[0][0].time
            for row, is_bad, is_clear in its:
                for time in range(now, row.time):
                    key.tick(time)
                key.record(row, is_bad, is_clear)
                now = row.time
            for time in range(now, seen):
                key.tick(time)
            out += key.rows
        return out
