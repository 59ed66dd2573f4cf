"""The input of the jobs of rules.py: seeded, so the same on every machine.

Each function writes the files of a job into a folder, with `count` records in its main input."""
import bisect
import contextlib
import functools
import json
import random
import re
import sqlite3
import subprocess
import time
from pathlib import Path

from .places import EVENT_FILES
from .programs import Build

SEED = 7
FIRST_MS = 1_750_000_000_000
DISORDER_MS = 20_000  # of payments and clicks; their jobs allow 30 s
CARDS, PRODUCTS, USERS = 50_000, 5_000, 60_000
CITIES = [(55.68, 12.57), (52.52, 13.40), (40.71, -74.0), (1.35, 103.8)]
LIMITS = {"velocity": 8, "travel": 900, "amount_low": 900, "amount_high": 400}
ROUTES = ["/api/users/%d", "/api/orders/%d", "/search?q=%d", "/static/%d.js", "/checkout/%d"]
TIME = re.compile(rb'"ts": ?(\d+)')
KINDS = ["view"] * 6 + ["cart"] * 3 + ["purchase"]


def _new_file(path: Path) -> Path:
    path.parent.mkdir(parents=True)
    return path


def divide(source: Path, folder: Path) -> None:
    """Copy each stream of an input as files for consecutive spans of time; a log is cut by lines.

    Records with equal times share a file. Their order decides some rows, and two readers would race.
    """
    for path in source.glob("*/*"):
        with open(path, "rb") as lines, contextlib.ExitStack() as stack:
            times = [int(found[1]) if found else n for n, found in enumerate(map(TIME.search, lines))]
            starts = sorted(set(sorted(times)[::len(times) // EVENT_FILES + 1]))
            name = _new_file(folder / path.parent.name / "part")
            files = [stack.enter_context(open(f"{name}-{n:02}", "wb")) for n in range(len(starts))]
            lines.seek(0)
            for at, line in zip(times, lines):
                files[bisect.bisect(starts, at) - 1].write(line)


def generated(streams: tuple[str, ...], build: Build, folder: Path, count: int) -> None:
    """Streams of generate_shapes.c."""
    for stream in streams:
        with open(_new_file(folder / stream / "1.json"), "wb") as file:
            subprocess.run([build.compiled("generate_shapes"), stream, str(count)], stdout=file,
                           check=True)


def fraud(_build: Build, folder: Path, count: int) -> None:
    """1,000 payments a second. One in 500 is not in the city of its card."""
    chance = random.Random(SEED)
    with open(_new_file(folder / "tx" / "1.json"), "w", encoding="ascii") as file:
        for i in range(count):
            card = chance.randrange(CARDS)
            lat, lon = CITIES[chance.randrange(4) if chance.random() < 0.002 else card % 4]
            ts, amount = FIRST_MS + i - chance.randrange(DISORDER_MS), chance.expovariate(1 / 100)
            file.write(f'{{"id":{i},"card":"c{card}","ts":{ts},"amount":{amount:.2f},'
                       f'"lat":{lat},"lon":{lon}}}\n')
    (folder / "rules.csv").write_text(
        "rule,limit\n" + "".join(f"{rule},{limit}\n" for rule, limit in LIMITS.items()))
    with contextlib.closing(sqlite3.connect(folder / "cards.db")) as database, database:
        database.execute("CREATE TABLE cards(card TEXT PRIMARY KEY, risk TEXT)")
        database.executemany("INSERT INTO cards VALUES (?, ?)",
                             [(f"c{n}", "low" if n % 7 else "high") for n in range(CARDS)])


def funnel(_build: Build, folder: Path, count: int) -> None:
    """200 clicks a second. A user has about 20, on four products. A price changes each second."""
    chance = random.Random(SEED)
    with open(_new_file(folder / "clicks" / "1.json"), "w", encoding="ascii") as file:
        for i in range(count):
            user, kind = i // 20 + chance.randrange(5_000), chance.choice(KINDS)
            product = (user * 7 + chance.randrange(4)) % PRODUCTS
            ts = FIRST_MS + i * 5 - chance.randrange(DISORDER_MS)
            file.write(f'{{"user":"u{user}","kind":"{kind}","product":"p{product}","ts":{ts}}}\n')
    with open(_new_file(folder / "products" / "1.json"), "w", encoding="ascii") as file:
        for i in range(-PRODUCTS, count // 200):
            ts = FIRST_MS + (i if i >= 0 else -30) * 1000
            price = {"product": f"p{i % PRODUCTS}", "ts": ts, "price": chance.randint(5, 99)}
            file.write(json.dumps(price) + "\n")


@functools.cache
def _log_time(second: int) -> str:
    return time.strftime("%d/%b/%Y:%H:%M:%S +0000", time.gmtime(second))


def slo(_build: Build, folder: Path, count: int) -> None:
    """1,000 requests a second in nginx's log, with their duration. One in 1,000 fails."""
    chance = random.Random(SEED)
    with open(_new_file(folder / "logs" / "access.log"), "w", encoding="ascii") as file:
        for i in range(count):
            user = chance.randrange(USERS)
            at = _log_time(FIRST_MS // 1000 + i // 1000 - chance.randrange(4))
            url = chance.choice(ROUTES) % int(chance.paretovariate(0.5) % 1e6)
            status, took = 502 if chance.random() < 0.001 else 200, chance.lognormvariate(-3, 0.7)
            file.write(f'10.0.{user // 250}.{user % 250} - - [{at}] "GET {url} HTTP/1.1" {status} '
                       f'512 "-" "Mozilla/5.0 (X11)" {took:.3f}\n')
