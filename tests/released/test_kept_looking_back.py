"""with_previous, and trailing windows of rows."""
import collections
import statistics
from typing import Any

from events import KEYS, keys_of, of_key
from released import Job, tests_of


class LookingBack(Job):
    name = "looking_back"

    def wanted(self) -> list[Any]:
        seen = sorted(sum(self.portions(), []), key=lambda e: e["t"])
        rows: list[Any] = []
        for k in keys_of(seen):
            sums: collections.Counter[int] = collections.Counter()
            vs = []
            for e in of_key(seen, k):
                sums[e["t"] // 200 * 200] += e["v"]
                vs.append(e["v"])
                for name, window in ("rows", vs[-4:]), ("all", vs):
                    deviation = statistics.stdev(window) if vs[1:] else 0
                    rows.append([name, KEYS[k], [sum(window), vs[-2] if vs[1:] else 0, f"{deviation:.6f}"]])
            for start, total in sums.items():
                earlier = {"previous": sums[start - 600]} if start - 600 in sums else {}
                rows.append(["previous", KEYS[k], {"value": total, **earlier}, start, start + 200])
        return rows


test_a_released_data_directory_goes_on = tests_of(LookingBack)
