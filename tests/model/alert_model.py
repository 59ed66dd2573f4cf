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
        self.began = self.hold = self.silent_after = None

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

    def bad_record(self, row, hold, since):
        if self.status == "well":
            self.status, self.began = "pending", row.time
        since = self.began if since is None else since
        if self.status == "firing" and since + hold > row.time:
            self.resolve(row.time, "changed")
            self.status = "pending"
        if self.status == "pending":
            self.since, self.hold = since, hold
            if since + hold < row.time or not hold and since == row.time:
                self.fire(row.time)

    def record(self, row, is_bad, is_clear, hold, since, silent_after):
        self.silent_after = silent_after
        self.value, self.last, self.result = row.value, row.time, row
        if self.status in ("unknown", "silent"):
            self.resolve(row.time, "back")
        if is_bad:
            self.bad_record(row, hold or 0, since)
        elif self.status == "pending" or self.status == "firing" and is_clear:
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
        if time - self.last == self.silent_after and self.status in ("well", "pending", "firing"):
            self.since = self.last
            self.give(time, "silent", was="firing" if self.status == "firing" else None)
            self.status = "silent"
        if self.status == "pending" and time - self.since == self.hold:
            self.fire(time)
        if self.status in GIVEN and time - self.rows[-1].time == alert.repeat_every:
            self.give(time, self.status, repeated=True)


class Alert(law_model.Operator):
    """`when` and `clear` are functions of a row. So is `since`, and so may be `hold` and `silent_after`.
    Durations are in ms. What is not given is None."""
    since = None
    slide = None  # of the windows before it, if an empty one counts as 0

    def judged(self, rows):
        """@return for each key, (row, whether it is bad, whether it is clear, hold, since, silent_after)
        of those that do not fail"""
        found = {}
        for row in rows:
            try:
                is_bad = self.when and self.when(row)
                is_clear = not is_bad and (not self.clear or self.clear(row))
                options = (is_bad and self.hold, self.since if is_bad else None, self.silent_after)
                answers = [option(row) if callable(option) else option for option in options]
                found.setdefault(text(row.key), []).append((row, is_bad, is_clear, *answers))
            except Dead:
                self.dead += 1
        return found.values()

    def step(self, _, rows):
        out, seen = [], law_model.latest_seen(self)
        for its in self.judged(rows):
            key, now = Key(its[0][0].key, self), its[0][0].time
            for row, *answers in its:
                for time in range(now, row.time):
                    key.tick(time)
                key.record(row, *answers)
                now = row.time
            for time in range(now, seen):
                key.tick(time)
            out += key.rows
        return out
