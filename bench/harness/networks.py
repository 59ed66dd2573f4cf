"""A lookup among 100,000 networks of a side table, compared with one among as many plain keys."""
import ipaddress
import random
from pathlib import Path
from typing import Any

from . import machine
from .places import BENCH, DATA
from .programs import run, say, scratch
from .report import ratio_notes
from .words import parts, replace_whole
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, add_rates

NETWORKS = 100_000
FILES = 10
LINES_PER_EVENT = 2

# By family: its bits, the prefixes' lengths, and the first 16 bits that networks may have. As in a
# routing table, most are /24 or /48, some lie within others, and those of IPv6 are crowded.
FAMILIES = {
    "v4": (32, [24] * 12 + [23, 22, 22, 21, 20, 19, 16, 28], range(0x0100, 0xe000)),
    "v6": (128, [48] * 12 + [44, 40, 36, 32, 32, 29, 56, 64],
           [0x2001, 0x2400, 0x2600, 0x2804, 0x2a00, 0x2a02]),
}


def entries(family: str, count: int) -> list[tuple[str, str, int]]:
    """(a network, an address in it, the number of the longest network that has this address)"""
    bits, lengths, beginnings = FAMILIES[family]
    kind = ipaddress.IPv4Address if family == "v4" else ipaddress.IPv6Address
    chance = random.Random(1)
    numbers: dict[tuple[int, int], int] = {}
    addresses = []
    while len(numbers) < count:
        address = chance.choice(beginnings) << bits - 16 | chance.getrandbits(bits - 16)
        length = chance.choice(lengths)
        if (address >> bits - length, length) not in numbers:
            numbers[address >> bits - length, length] = len(numbers)
            addresses.append(address)
    longest_first = sorted(set(lengths), reverse=True)
    return [(f"{kind(prefix << bits - length)}/{length}", str(kind(address)),
             next(numbers[key] for n in longest_first
                  if (key := (address >> bits - n, n)) in numbers))
            for (prefix, length), address in zip(numbers, addresses)]


def prepared(family: str, lines: int) -> Path:
    """Both tables give the same numbers for the input. The file `sum` has their sum."""
    folder = DATA / f"networks-{family}-{lines}"

    def make(into: Path) -> None:
        say(f"making {folder.name}")
        (into / "in").mkdir(parents=True)
        made, chance, total = entries(family, min(NETWORKS, lines)), random.Random(2), 0
        (into / "network.csv").write_text(
            "what,n\n" + "".join(f"{network},{n}\n" for n, (network, _, _) in enumerate(made)))
        (into / "key.csv").write_text(
            "what,n\n" + "".join(f"{address},{n}\n" for address, n in
                                 {address: n for _, address, n in made}.items()))
        for file in range(FILES):
            chosen = chance.choices(made, k=lines // FILES)
            (into / f"in/{file}.txt").write_text("".join(f"{entry[1]}\n" for entry in chosen))
            total += sum(entry[2] for entry in chosen)
        (into / "sum").write_text(str(total))

    replace_whole(folder, make)
    return folder


class Networks(Workload):
    name = "networks"
    title = "lookups among 100,000 networks, and among as many plain keys, with one worker"
    variants = ["key-v4", "network-v4", "key-v6", "network-v6"]
    base = {"network-v4": "key-v4", "network-v6": "key-v6"}
    measures = [CPU, MEMORY]

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.lines = max(self.sizes.events * LINES_PER_EVENT // FILES, 1) * FILES
        self.folders = {family: prepared(family, self.lines) for family in FAMILIES}

    def run(self, variant: str) -> Result:
        by, family = variant.split("-")
        given, folder = self.folders[family], scratch(self.name)
        machine.warm(sorted((given / "in").iterdir()))
        result: Result = run(self.measure, folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--cut", "time",
            "--data", folder / "data", "--set", f"input={given / 'in'}",
            "--set", f"output={folder / 'out'}", "--set", f"table={given / by}.csv",
            "--set", f"by={by}", "--option", "workers=1", BENCH / "networks.lua"])
        add_rates(result, self.lines)
        rows = b"".join(path.read_bytes() for path in parts(folder / "out")).split()
        wanted = (given / "sum").read_bytes()
        if "note" not in result and rows[-1:] != [wanted]:
            result["note"] = f"the last row is {rows[-1:]}, not {wanted.decode()}"
        return result

    def notes(self, records: list[dict[str, Any]]) -> list[str]:
        return ratio_notes(records, self.base.items(), digits=2)
