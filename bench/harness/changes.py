"""A join by a foreign key and a sum, over Debezium's change events: see changes.lua.

Every engine writes each version of a country's totals. The last ones are compared with Python's.
"""
import json
import subprocess
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

from . import engines, machine
from .growth import RATIO_MAX, RSS_MAX_MIB
from .peer_rows import published_lines
from .places import BATCH_BYTES, BENCH, DATA
from .programs import Build, run, say, scratch
from .report import Measure, ratio_notes
from .warm_flink import COMPILERS, WarmFlink
from .words import replace_whole
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, add_rates

SCRIPT = BENCH / "changes.lua"
EVENTS_AN_ORDER = 10  # of --events

Totals = dict[str, list[int]]  # country -> [orders, cents]


def totals_of(path: Path) -> tuple[Totals, int]:
    """@return the query's answer over the tables that a file leaves, and the number of its events"""
    tables: dict[str, dict[int, dict[str, int]]] = {"orders": {}, "customers": {}}
    count = 0
    with open(path, encoding="ascii") as file:
        for count, event in enumerate(map(json.loads, file), 1):
            table = tables[event["source"]["table"]]
            if event["after"]:
                table[event["after"]["id"]] = event["after"]
            else:
                del table[event["before"]["id"]]
    totals: Totals = {}
    for order in tables["orders"].values():
        total = totals.setdefault(str(tables["customers"][order["customer"]]["country"]), [0, 0])
        total[0] += 1
        total[1] += order["cents"]
    return totals, count


class Input:
    """The file of events, and its answer; made when they are not there."""

    def __init__(self, build: Build, orders: int, shape: str) -> None:
        self.command = [str(build.compiled("generate_changes")), str(orders), shape]
        top = DATA / f"changes-{shape}-{orders}"
        replace_whole(top, self._make)
        self.file = top / "input" / "events.json"
        self.totals, self.count = json.loads((top / "answer.json").read_text(encoding="ascii"))

    def _make(self, top: Path) -> None:
        say(f"making the changes of {self.command[1]} orders, and what must come of them")
        path = top / "input" / "events.json"
        path.parent.mkdir(parents=True)
        with open(path, "wb") as file:
            subprocess.run(self.command, stdout=file, check=True)
        (top / "answer.json").write_text(json.dumps(totals_of(path)), encoding="ascii")

    def judged(self, result: Result, totals: Totals) -> Result:
        """@return the result of a run with its rates, and with a note if its totals are wrong"""
        add_rates(result, self.count)
        wrong = sorted(name for name in {*totals, *self.totals}
                       if totals.get(name) != self.totals.get(name))
        if "note" in result or not wrong:
            return result
        return {**result, "note": f"{len(wrong)} countries are wrong: {wrong[0]} has "
                                  f"{totals.get(wrong[0])}, not {self.totals.get(wrong[0])}"}


def last_versions(lines: Iterable[str]) -> Totals:
    """@param lines: of tidemill; a null withdraws a row"""
    last = dict(map(json.loads, lines))
    return {name: [value["orders"], value["cents"]] for name, value in last.items() if value}


def weighted_versions(lines: Iterable[str]) -> Totals:
    """@param lines: "weight,country,orders,cents". A country with two versions gets both."""
    weights: Counter[tuple[str, ...]] = Counter()
    for line in lines:
        weight, *row = line.rstrip().split(",")
        weights[tuple(row)] += int(weight)
    totals: Totals = {}
    for (name, *numbers), times in weights.items():
        for _ in range(abs(times)):
            totals.setdefault(name, []).extend(times * int(number) for number in numbers)
    return totals


def run_job(build: Build, data: Input) -> Result:
    folder = scratch("changes")
    machine.warm([data.file])
    result = run(build.measure(), folder, [
        build.tidemill, "run", "--once", "--quiet", "--data", folder / "data",
        "--set", f"input={data.file.parent}/", "--set", f"output={folder / 'out'}",
        "--option", BATCH_BYTES, "--option", f"workers={engines.THREADS}", SCRIPT])
    return data.judged(result, last_versions(published_lines(folder / "out")))


class Changes(Workload):
    name = "changes"
    title = "a join by a foreign key and a sum of changing rows; 2 workers, batches of 8 MiB"
    variants = ["spread", "hot"]
    own_variants = variants
    measures = [CPU, Measure("growth", "CPU of 10x", digits=1), MEMORY]

    def prepare(self) -> None:
        orders = self.sizes.events // EVENTS_AN_ORDER
        self.inputs = {shape: [Input(self.build, count, shape) for count in (orders // 10, orders)]
                       for shape in self.variants}

    def run_in_full(self, variant: str) -> Result:
        return run_job(self.build, self.inputs[variant][1])

    def run(self, variant: str) -> Result:
        small = run_job(self.build, self.inputs[variant][0])
        if "note" in small:
            return small
        result = self.run_in_full(variant)
        return {**result, "growth": round(result.get("cpu_s", 0) / small["cpu_s"], 2)}

    def notes(self, records: list[Result]) -> list[str]:
        return [f"ten times the input should take at most {RATIO_MAX} times the CPU, and "
                f"{RSS_MAX_MIB} MiB"]


class ChangesPeers(Workload):
    name = "changes_peers"
    title = "changes.lua; 2 workers or threads, batches of about 50,000 events; Flink SQL in a warm JVM"
    variants = ["tidemill", "flink_sql", "pathway", "dbsp"]
    base = {name: "tidemill" for name in variants[1:]}
    measures = [CPU, COMPILERS, MEMORY]
    needs_java = True

    def prepare(self) -> None:
        self.data = Input(self.build, self.sizes.events // EVENTS_AN_ORDER, "spread")
        folder, source = scratch(self.name), self.data.file
        self.flink: WarmFlink | None = None
        self.flink_folder = scratch("flink-changes")
        makers = {
            "flink_sql": lambda: engines.flink_sql("changes", self.flink_folder,
                                                   [source, self.flink_folder / "data"]),
            "pathway": lambda: engines.pathway([source, folder / "out"]),
            "dbsp": lambda: engines.dbsp([source, folder / "out", folder / "data"]),
        }
        self.commands = {name: make() for name, make in makers.items() if name in self.variants}

    def groups(self) -> Iterator[list[str]]:
        try:
            yield self.variants
        finally:
            if self.flink:
                self.flink.close()

    def _run_flink(self) -> tuple[Result, Path]:
        if not self.flink:
            say("starting Flink")
            self.flink = WarmFlink(self.flink_folder, self.commands["flink_sql"])
            for _ in range(self.sizes.warming_jobs):
                self.flink.run()
        return self.flink.run(), self.flink.output

    def run(self, variant: str) -> Result:
        if variant == "tidemill":
            return run_job(self.build, self.data)
        machine.warm([self.data.file])
        if variant == "flink_sql":
            result, out = self._run_flink()
        else:
            folder = scratch(self.name)
            result, out = run(self.build.measure(), folder, self.commands[variant]), folder / "out"
        return self.data.judged(result, weighted_versions(published_lines(out)))

    def notes(self, records: list[Result]) -> list[str]:
        return ratio_notes(records, self.base.items())
