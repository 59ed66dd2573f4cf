"""The same records in Protobuf and in JSON: what reading them costs."""
import shutil
import struct
from pathlib import Path
from typing import Any

from .decimals import SHOPS, START_MS, cents_of
from .one_worker import OneWorker
from .places import BENCH, DATA
from .programs import Unavailable, call, say
from .report import quantile, ratios
from .words import parts, replace_whole
from .workloads import Result

RECORDS_MAX = 2_000_000
ITEMS, WAYS = ["tea", "green coffee", "sugar", "a cup with a lid"], ["CARD", "CASH", "INVOICE"]
SHAPES = ["", "_nested", "_whole"]


def varint(n: int) -> bytes:
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def message(*values: int | float | bytes) -> bytes:
    """Its fields have the numbers 1, 2 and so on."""
    return b"".join(
        bytes([n * 8]) + varint(v) if isinstance(v, int) else
        struct.pack("<Bd", n * 8 + 1, v) if isinstance(v, float) else bytes([n * 8 + 2, len(v)]) + v
        for n, v in enumerate(values, 1) if v)


def sale(i: int) -> tuple[str, bytes]:
    cents, ms = cents_of(i), START_MS + i
    shop, item, name = f"shop-{i * 31 % SHOPS}", ITEMS[cents % 4], f"buyer-{cents * 7 % 50000}"
    return (f'{{"id":{i},"shop":"{shop}","item":"{item}","price":{cents / 100:g},"count":{cents % 12 + 1},'
            f'"way":"{WAYS[cents % 3]}","at":{ms},"buyer":{{"name":"{name}","visits":{cents % 200}}}}}\n',
            message(i, shop.encode(), item.encode(), cents / 100, cents % 12 + 1, cents % 3,
                    message(ms // 1000, ms % 1000 * 10**6), message(name.encode(), cents % 200)))


class Protobuf(OneWorker):
    name = "protobuf"
    title = "sales of 9 fields, read from JSON and from Protobuf, with one worker"
    variants = [form + shape for shape in SHAPES for form in ("json", "protobuf")]
    base = {"protobuf" + shape: "json" + shape for shape in SHAPES}

    def make_input(self, into: Path) -> None:
        say(f"making {self.input.name}")
        into.mkdir()
        call(["protoc", "--include_imports", "-I", BENCH, "-o", into / "sale.desc", "protobuf.proto"])
        with open(into / "a.json", "w", encoding="ascii") as text, open(into / "a.protobuf", "wb") as binary:
            for line, payload in map(sale, range(self.records)):
                text.write(line)
                binary.write(varint(len(payload)) + payload)

    def prepare(self) -> None:
        if not shutil.which("protoc"):
            raise Unavailable("protoc is missing: install protobuf-compiler and libprotobuf-dev")
        self.measure = self.build.measure()
        self.records = min(self.sizes.events, RECORDS_MAX)
        self.input = DATA / f"{self.name}-{self.records}"
        replace_whole(self.input, self.make_input)
        self.prices = sum(map(cents_of, range(self.records))) / 100
        self.visits = sum(cents_of(i) % 200 for i in range(self.records))

    def check(self, variant: str, out: Path) -> Result:
        if variant.endswith("whole"):
            with open(self.input / "a.json", "rb") as sent:
                is_right = all(path.read_bytes() == sent.read(path.stat().st_size) for path in parts(out))
                return {} if is_right and not sent.read(1) else {"note": "the rows are not the records"}
        wanted = self.visits if variant.endswith("nested") else self.prices
        total = sum(float(row) for path in parts(out) for row in path.read_text().split())
        return {} if abs(total - wanted) < 0.005 else {"note": f"the rows add up to {total}, not {wanted}"}

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        return [f"{ours} takes {quantile(found, 0.5):.2f} times the CPU of {theirs}"
                for ours, theirs in self.base.items() if (found := ratios(records, ours, theirs, "cpu_s"))]
