"""Trailing windows."""
from typing import Any

from events import KEYS, of_key
from released import Job, tests_of


class Trailing(Job):
    name = "trailing"

    def wanted(self) -> list[Any]:
        seen, rows = sorted(sum(self.portions(), []), key=lambda e: e["t"]), []
        for e in seen:
            earlier = [o for o in of_key(seen, e["k"]) if o["t"] <= e["t"]]
            window = [o for o in earlier if o["t"] >= e["t"] - 600]
            vs = [o["v"] for o in window]
            rows.append(["all", KEYS[e["k"]], [e["id"], {
                "n": len(vs), "sum": sum(vs), "avg": sum(vs) / len(vs), "low": min(vs), "high": max(vs),
                "first": window[0]["id"], "last": window[-1]["id"], "few": len(set(vs)),
                "many": len({o["id"] % 40 for o in window})}]])
            weights = [0.5 ** ((e["t"] - o["t"]) / 100) for o in earlier]
            mean = sum(w * o["v"] for w, o in zip(weights, earlier)) / sum(weights)
            rows.append(["ewma", KEYS[e["k"]], [e["id"], f"{mean:.6f}"]])
        return rows


test_a_released_data_directory_goes_on = tests_of(Trailing)
