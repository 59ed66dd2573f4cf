"""Sessions with parts, and sets whose values are entries of their own."""
from events import window_rows
from released import Job, tests_of


def values_of(ids):
    return [n * 97 % 4000 + 2 * i for n in ids for i in range(1, (400 if n < 30 else 2) + 1)]


class Growing(Job):
    name = "growing"

    def wanted(self):
        portions = [[{**e, "v": e["id"]} for e in events] for events in self.portions()]
        rows = window_rows("session list", portions, lambda ids: sum(values_of(ids)))
        for kind in ("session", "running"):
            for name in ("distinct", "summarize"):
                rows += window_rows(f"{kind} {name}", portions,
                                    lambda ids: len(set(values_of(ids))))
        return rows


test_a_released_data_directory_goes_on = tests_of(Growing)
