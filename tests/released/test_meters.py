"""The readings of counters and gauges that a release left."""
import collections

import events
from messy_meters_oracle import counter_shares, state_shares, totals
from meters_oracle import Meter, aligned, rounded
from released import Job, tests_of

METERS = [Meter("increase", 150, rolls_over_at=16), Meter("rate", 150),
          Meter("time_avg", 150, is_line=True), Meter("integral", 150, unit=1),
          Meter("time_in", 150, unit=1)]
WINDOWS = {"tumbling": aligned(200, 200), "sliding": aligned(300, 100)}


class Meters(Job):
    name = "meters"

    def wanted(self) -> list:
        rows, all_events = [], sum(self.portions(), [])
        for k in events.keys_of(all_events):
            readings = [(e["t"], e["v"]) for e in events.of_key(all_events, k)]
            results = {f"{kind} {meter.kind}": meter.results(
                [(t, v > 8 if meter.kind == "time_in" else v) for t, v in readings], windows)
                for kind, windows in WINDOWS.items() for meter in METERS}
            mixed = results["mixed"] = collections.defaultdict(int, results["tumbling increase"])
            for t, _ in readings:
                mixed[WINDOWS["tumbling"](t, t + 1)[0]] += 1000
            rows += [[name, events.KEYS[k], rounded(value), *window]
                     for name, values in results.items() for window, value in values.items()]
        return rows


class MessyMeters(Job):
    name = "messy_meters"

    def wanted(self) -> list:
        rows, all_events = [], sorted(sum(self.portions(), []), key=lambda e: e["t"])
        for k in events.keys_of(all_events):
            readings = [(e["t"], e["v"]) for e in events.of_key(all_events, k)]
            states = state_shares([(t, v > 8) for t, v in readings], 10 ** 6, all_events[-1]["t"])
            rows += [[name, events.KEYS[k], rounded(amount), *window]
                     for name, shares in (("increase", counter_shares(readings, 50)), ("time_in", states))
                     for window, (amount, _) in totals(shares, WINDOWS["tumbling"]).items()]
        return rows


test_a_released_data_directory_goes_on = tests_of(Meters, MessyMeters)
