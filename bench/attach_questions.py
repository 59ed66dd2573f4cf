"""The input of attach.lua, and five questions about its state, for attach.py and the tests."""
import collections
from collections.abc import Iterator
from pathlib import Path


def sales(keys: int) -> Iterator[tuple[str, int]]:
    """Each tenth customer buys twice. No two totals are equal."""
    for i in range(keys):
        yield f"c{i}", i * 48271 % 2147483647 - 7 * (i % 10 == 0)
    for i in range(0, keys, 10):
        yield f"c{i}", 7


def write_sales(folder: Path, keys: int) -> None:
    (folder / "sales").mkdir()
    with open(folder / "sales/1.json", "w", encoding="utf-8") as file:
        file.writelines(f'{{"customer":"{c}","amount":{amount}}}\n' for c, amount in sales(keys))


def with_answers(keys: int) -> dict[str, list[object]]:
    totals: collections.Counter[str] = collections.Counter()
    for customer, amount in sales(keys):
        totals[customer] += amount
    bands = collections.Counter(total // 500_000_000 for total in totals.values())
    return {
        'state("sales"):sort_by("value", "desc"):take(10)':
            [list(pair) for pair in totals.most_common(10)],
        'state("sales"):filter(function(_, v) return v > 1e9 end):count()':
            [sum(total > 10**9 for total in totals.values())],
        'state("sales"):values():summarize { all = mill.sum(), n = mill.count() }':
            [{"all": sum(totals.values()), "n": keys}],
        'state("sales"):values():map(v -> math.floor(v / 5e8)):count_by_value()':
            [list(pair) for pair in sorted(bands.items())],
        'state("sales"):filter(k -> k:find("777$")):sort_by("key"):take(3)':
            [[c, totals[c]] for c in sorted(c for c in totals if c.endswith("777"))[:3]],
    }
