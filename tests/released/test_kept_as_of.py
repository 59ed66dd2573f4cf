"""join_latest of a table, and a range as within."""
from typing import Any

from events import KEYS, keys_of, of_key
from released import Job, tests_of


class AsOf(Job):
    name = "as_of"

    def wanted(self) -> list[Any]:
        seen = sorted(sum(self.portions(), []), key=lambda e: e["t"])
        rows: list[Any] = []
        for k in keys_of(seen):
            own = of_key(seen, k)
            for e in own:
                v = [b["v"] for b in own if b["t"] <= e["t"]][-1]
                rows.append(["same", KEYS[k], [-e["v"], v if v % 3 else -1]])
                rows.append(["moved", KEYS[k], [e["v"], v + 1 if v % 3 else -1]])
                later = [b["v"] for b in own if 1 <= b["t"] - e["t"] <= 200]
                rows += [["later", KEYS[k], [e["v"], right]] for right in later or [-1]]
        return rows


test_a_released_data_directory_goes_on = tests_of(AsOf)
