"""Rows that come, move to another city and go, for the tests of targets with a key.

The oracle is a dict of the current rows. Each step is one batch.
"""
import json

ROWS = """local rows = records:map_to_pair(function(r) return r.id, r.gone and mill.null or r end)
   :latest()
"""
STEPS = [
    [(1, "Rome", 5), (2, "Oslo", 7), (3, "Bern", 1)],
    [(1, "Kyiv", 5), (3, None, 0)],                       # one moves, one goes
    [(4, "Oslo", 9)],                                     # two claim one city
    [(4, None, 0), (3, "Rome", 2)],                       # the earlier one is back
    [(1, "Oslo", 6), (2, "Kyiv", 8)],                     # two change places
    [(5, "Lima", 3), (5, None, 0), (3, "Rome", 200)],     # one that nobody sees
    [(1, None, 0), (2, None, 0), (3, None, 0)],
]


def steps():
    """Yields each batch's records, and the rows that are current after it, the newest last."""
    current = {}
    for step in STEPS:
        records = [{"id": i, "city": city, "n": n} if city else {"id": i, "gone": True}
                   for i, city, n in step]
        for record in records:
            current.pop(record["id"], None)
            current.update({} if "gone" in record else {record["id"]: record})
        yield records, list(current.values())


def by_city(rows, field="n"):
    return {row["city"]: row[field] for row in rows}


def lines(records):
    return "".join(json.dumps(record) + "\n" for record in records)
