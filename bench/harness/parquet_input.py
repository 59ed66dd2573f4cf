"""Ordinary JSON records of several kinds, for the workload `parquet`."""
import json
import random
import time
import uuid
from pathlib import Path
from typing import Any

from .places import DATA
from .programs import say
from .words import replace_whole

Record = dict[str, Any]

START_S = 1_715_594_400
COUNTRIES = ["US", "DE", "CN", "IN", "BR", "FR", "JP", "GB", "DK", "ES", "IT", "CA"]
WORDS = ("request user cache miss timeout connection closed retry after failed to open read write "
         'the a of "quoted" größe 订单 payment session started finished with status queue').split()


def skewed(r: random.Random, count: int) -> int:
    """Small numbers are much more frequent than large ones."""
    return int((count + 1) ** r.random()) - 1


def iso(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(START_S + seconds))


def sensors(r: random.Random, n: int) -> Record:
    return {"device": f"sensor-{r.randrange(2000):04}", "time": START_S * 1000 + n * 10 + r.randrange(10),
            "temperature": round(r.gauss(21, 4), 2), "humidity": round(r.uniform(20, 80), 1),
            "battery": r.randrange(101) if r.random() < 0.9 else None, "ok": r.random() < 0.98}


def access(r: random.Random, n: int) -> Record:
    client = skewed(r, 50_000) * 2654435761 % 2**24
    return {"time": iso(n // 50), "ip": f"10.{client >> 16}.{client >> 8 & 255}.{client & 255}",
            "method": "GET" if r.random() < 0.9 else "POST", "path": f"/products/{skewed(r, 100_000)}",
            "status": r.choice([200] * 17 + [304, 404, 500]), "bytes": int(r.lognormvariate(8, 1.5)),
            "agent": f"Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/{90 + client % 40}.0",
            "country": COUNTRIES[client % 12]}


def logs(r: random.Random, n: int) -> Record:
    return {"time": f"{iso(n // 100)[:-1]}.{n % 100 * 10 + r.randrange(10):03}Z",
            "level": r.choice(["info"] * 8 + ["warn", "error"]), "service": f"api-{skewed(r, 30)}",
            "trace": str(uuid.UUID(int=r.getrandbits(128), version=4)),
            "message": " ".join(r.choices(WORDS, k=r.randint(3, 15))) + f" in {skewed(r, 5000)} ms"}


def orders(r: random.Random, n: int) -> Record:
    items = [{"sku": f"A{sku}", "count": 1 + skewed(r, 5), "price": sku * 37 % 9000 / 100}
             for sku in [skewed(r, 5000) for _ in range(r.randint(1, 4))]]
    return {"id": 2**60 + n, "time": START_S * 1000 + n * 100 + r.randrange(100), "items": items,
            "customer": {"id": r.randrange(200_000), "country": COUNTRIES[skewed(r, 12)]},
            "total": round(r.lognormvariate(4, 1), 2), "paid": r.random() < 0.9}


def metrics(r: random.Random, n: int) -> Record:
    return {"host": f"host-{n % 100}", "time": START_S + n // 100,
            **{f"load_{i}": r.random() * 100 for i in range(5)},
            **{f"count_{i}": skewed(r, 10 ** (1 + i % 5)) for i in range(15)}}


KINDS = {make.__name__: make for make in (sensors, access, logs, orders, metrics)}


def generated(kind: str, count: int) -> Path:
    """@return the file, which is alone in its folder"""
    def make(into: Path) -> None:
        say(f"making {count} records of {kind}")
        into.mkdir()
        r = random.Random(1)
        encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode
        with open(into / "records.json", "w", encoding="utf-8") as file:
            file.writelines(encode(KINDS[kind](r, n)) + "\n" for n in range(count))

    folder = DATA / f"parquet-{kind}-{count}"
    replace_whole(folder, make)
    return folder / "records.json"
