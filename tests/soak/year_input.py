"""Input for examples of scripts/, a batch at a time, with keys that come and go.

Each function takes a Batch, and returns {a file's name below the input: its lines}. The file names
have the day, so that the files come and go too.
"""
import datetime
import json
import random

DAY_MS = 24 * 3600 * 1000
RECORDS = 100  # in a batch; the test adds one that is bad


class Batch:
    def __init__(self, number, begin_ms, length_ms):
        self.number, self.random = number, random.Random(number)
        self.day = f"{begin_ms // DAY_MS:06}"
        self.begin_ms, self.length_ms = begin_ms, length_ms

    def times(self, count=RECORDS, burst=10):
        """In bursts, a few seconds apart, so that patterns and sessions have several records."""
        gap_ms = self.length_ms // (count // burst)
        return [self.begin_ms + i // burst * gap_ms + i % burst * 3000 for i in range(count)]

    def key(self, prefix, alive=300, new=5):
        """One of `alive` keys. In each batch, `new` of them come, and as many go for ever."""
        return f"{prefix}{self.number * new + self.random.randrange(alive):07}"

    def visits(self, prefix, **pool):
        """(time, key, place in its burst): a burst has one key."""
        keys = [self.key(prefix, **pool) for _ in range(RECORDS // 10)]
        return [(at, keys[i // 10], i % 10) for i, at in enumerate(self.times())]


def fraud(b):
    return {f"tx/{b.day}": [
        json.dumps({"id": b.number * RECORDS + i, "card": card, "ts": at, "lat": 55.68, "lon": 12.57,
                    "amount": b.random.randrange(100, 450)})
        for i, (at, card, _) in enumerate(b.visits("c"))]}


def slo(b):
    def line(at, user):
        time = datetime.datetime.fromtimestamp(at / 1000, datetime.timezone.utc)
        route, number = b.random.choice(["orders", "search", "cart"]), int(user)
        return (f"10.{number >> 16}.{number >> 8 & 255}.{number & 255} - - "
                f'[{time:%d/%b/%Y:%H:%M:%S} +0000] "GET /{route}/{b.key("")} HTTP/1.1" '
                f'{b.random.choice([200] * 30 + [500])} 512 "-" "-" {b.random.random():.3f}')
    return {f"access.log.{b.day}": [line(at, user) for at, user, _ in b.visits("")]}


def funnel(b):
    """Users come and go. The shop has a fixed range of products, whose prices change."""
    kinds = ["view", "view", "cart", "purchase", "view", "cart", "view", "view", "cart", "view"]
    clicks = [json.dumps({"user": user, "product": f"p{(at // 60000 + place // 4) % 50}",
                          "kind": kinds[place], "ts": at}) for at, user, place in b.visits("u")]
    prices = [json.dumps({"product": f"p{b.random.randrange(50)}", "price": b.random.randrange(10, 99),
                          "ts": at}) for at in (b.begin_ms, b.begin_ms + b.length_ms - 1)]
    return {f"clicks/{b.day}": clicks[2:], f"products/{b.day}": prices}


def logins(b):
    return {b.day: [f"{at},{user},192.0.2.1,{b.random.choice(['failed', 'failed', 'accepted'])}"
                    for at, user, _ in b.visits("u")]}


def stock(b):
    """An order is opened, paid in the next batch, and deleted with its line 24 batches later."""
    def order(number, status):
        return {"id": number, "customer": f"c{number // 3:07}", "status": status}

    def line(number):
        return {"id": number, "order_id": number, "product_id": number % 50, "quantity": 1 + number % 3,
                "price_cents": 100 + number % 7}

    changes = []
    for number in range((b.number + 1000) * 19, (b.number + 1001) * 19):
        changes += [("orders", "c", order(number, "open")), ("order_lines", "c", line(number))]
        if b.number >= 1:
            changes += [("orders", "u", order(number - 19, "paid"))]
        if b.number >= 24:
            old = number - 24 * 19
            changes += [("order_lines", "d", line(old)), ("orders", "d", order(old, "paid"))]
    for number in range(b.number * 5, b.number * 5 + 5):
        changes += [("products", "u", {"id": number % 50, "category": f"k{number % 50 % 7}",
                                       "stock": b.random.randrange(10, 30), "threshold": 11})]
    return {b.day: [json.dumps({"op": op, "before" if op == "d" else "after": row,
                                "source": {"table": table, "ts_ms": at}})
                    for (table, op, row), at in zip(changes, b.times())]}


def trades(b):
    """The script keeps the last prices of each symbol for ever."""
    return {b.day: [f"{at},{symbol},{100 + b.random.random():.2f},5"
                    for at, symbol, _ in b.visits("S", alive=30)]}
