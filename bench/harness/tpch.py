"""The first load of five questions of TPC-H: see tpch.lua. Their rows are compared with SQLite's.

A job runs on until its store has settled. With --once, it would leave compactions undone and unpaid.
"""
import contextlib
import json
import math
import re
import sqlite3
import subprocess
import time
from collections import Counter
from pathlib import Path
from typing import Any

from nexmark_answers import read_queries

from . import engines, machine
from .places import BATCH_BYTES, BENCH, DATA
from .programs import TIMEOUT_S, Failure, call, say, scratch
from .report import Measure
from .tpch_input import COLUMNS, Tables
from .words import replace_whole
from .workloads import MEMORY, Result, Workload

SQL = read_queries(BENCH / "tpch.sql")
EVENTS_A_SCALE = 100_000_000  # of --events
IDLE_SHARE = 0.05  # of a core: a job that takes less has settled. Some idle ones take 0.02
DISK = Measure("disk_bytes", "MB on disk", scale=1e-6, digits=1, ratio=True)


def _make(top: Path, scale: float) -> None:
    say(f"making the tables of TPC-H at scale {scale:g}, and asking SQLite")
    counts: Counter[str] = Counter()
    with contextlib.ExitStack() as stack:
        database = stack.enter_context(contextlib.closing(sqlite3.connect(":memory:")))
        files = {}
        for table, columns in COLUMNS.items():
            (top / table).mkdir(parents=True)
            files[table] = stack.enter_context(open(top / table / "1.json", "w", encoding="ascii"))
            database.execute(f"CREATE TABLE {table} ({','.join(columns)})")
            database.execute(f"CREATE INDEX {table}_key ON {table} ({columns[0]})")
        for table, row in Tables(scale).rows():
            database.execute(f"INSERT INTO {table} VALUES ({','.join('?' * len(row))})", row)
            event = {"op": "r", "source": {"table": table}, "before": None,
                     "after": dict(zip(COLUMNS[table], row))}
            files[table].write(json.dumps(event, separators=(",", ":")) + "\n")
            counts[table] += 1
        database.executescript("CREATE INDEX buyer ON orders (o_custkey); ANALYZE")
        for query, sql in SQL.items():
            rows, tables = database.execute(sql), sorted(set(re.findall(r"(?:from|join) (\w+)", sql)))
            answer = {"columns": [column[0] for column in rows.description], "rows": list(rows),
                      "tables": tables, "events": sum(counts[table] for table in tables)}
            (top / f"{query}.json").write_text(json.dumps(answer), encoding="ascii")


def _is_same(got: Any, wanted: Any) -> bool:
    """SQLite's sums of floats are not exact."""
    return math.isclose(got, wanted, rel_tol=1e-10) if isinstance(wanted, float) else bool(got == wanted)


def check(output: Path, columns: list[str], wanted: list[list[Any]]) -> str | None:
    """The first columns must be the key. @return what is wrong with the job's table"""
    try:
        with contextlib.closing(sqlite3.connect(output)) as database:
            rows = sorted(database.execute(f"SELECT {','.join(columns)} FROM result"))
        if len(rows) != len(wanted):
            return f"{len(rows)} rows, not {len(wanted)}"
        return next((f"{list(row)}, not {right}" for row, right in zip(rows, sorted(wanted))
                     if not all(map(_is_same, row, right))), None)
    except (sqlite3.Error, TypeError) as e:
        return f"rows that cannot be read: {e}"


def _bytes_on_disk(folder: Path) -> int:
    """A file with several links counts once."""
    return 512 * sum({stat.st_ino: stat.st_blocks for stat in map(Path.lstat, folder.rglob("*"))}.values())


def _watch(job: subprocess.Popen[bytes], log: Path, events: int, settle_s: float) -> Result:
    """Wait until a job has committed all events, and then until it is idle. @return what it took"""
    proc = Path("/proc", str(job.pid))
    load, busy_s, begin = machine.load(), machine.busy_s(), time.monotonic()

    def wait(seconds: float) -> None:
        time.sleep(seconds)
        if job.poll() is not None:
            last = log.read_text(errors="replace").strip().rpartition("\n")[2]
            raise Failure(f"exit code {job.returncode}: {last}")
        if time.monotonic() - begin > TIMEOUT_S:
            raise Failure(f"did not load and settle within {TIMEOUT_S} s")

    while sum(map(int, re.findall(rb"records: (\d+)", log.read_bytes()))) < events:
        wait(0.05)
    wall_s, cpu_s = time.monotonic() - begin, machine.cpu_s(proc)
    others_s = max(0, machine.busy_s() - busy_s - cpu_s)
    while True:
        wait(settle_s)
        before_s, cpu_s = cpu_s, machine.cpu_s(proc)
        if cpu_s - before_s < IDLE_SHARE * settle_s:
            return {"load_before": load, "wall_s": round(wall_s, 2), "cpu_s": before_s,
                    "rss_mib": machine.peak_mib(proc), "others_cpu_s": round(others_s, 2)}


class Tpch(Workload):
    name = "tpch"
    title = "the load of changing tables, until the store has settled; 2 workers, batches of 8 MiB, no past"
    variants = list(SQL)
    own_variants = variants
    compared = [DISK]
    measures = [Measure("cpu_s", "CPU s", in_full=True), Measure("wall_s", "wall s"), MEMORY,
                Measure("input_bytes", "MB of input", scale=1e-6, digits=1),
                Measure(DISK.key, DISK.title, scale=1e-6, digits=1)]

    def prepare(self) -> None:
        scale = max(self.sizes.events / EVENTS_A_SCALE, 0.002)  # below it, some answers are empty
        self.input = DATA / f"tpch-{scale:g}"
        replace_whole(self.input, lambda top: _make(top, scale))

    def _load(self, query: str, folder: Path, events: int) -> Result:
        place = ["--data", folder / "data"]
        command = ["setpriv", "--pdeathsig", "KILL", self.build.tidemill, "run", *place,
                   "--set", f"query={query}", "--set", f"input={self.input}/",
                   "--set", f"output={folder / 'out.db'}", "--option", f"workers={engines.THREADS}",
                   "--option", BATCH_BYTES, "--option", "keep=false", BENCH / "tpch.lua"]
        with open(folder / "log", "wb") as log, subprocess.Popen(command, stdout=log, stderr=log) as job:
            try:
                result = _watch(job, folder / "log", events, self.sizes.settle_s)
                call([self.build.tidemill, "stop", "--quiet", *place])
                return {"note": f"exit code {job.returncode}"} if job.wait(TIMEOUT_S) else result
            except (Failure, subprocess.TimeoutExpired) as e:
                return {"note": str(e)}
            finally:
                job.kill()

    def run(self, variant: str) -> Result:
        answer = json.loads((self.input / f"{variant}.json").read_bytes())
        folder, files = scratch(self.name), [self.input / table / "1.json" for table in answer["tables"]]
        machine.warm(files)
        result = self._load(variant, folder, answer["events"])
        wrong = result.get("note") or check(folder / "out.db", answer["columns"], answer["rows"])
        if wrong:
            return {**result, "note": wrong}
        return {**result, "events": answer["events"], DISK.key: _bytes_on_disk(folder / "data"),
                "input_bytes": sum(path.stat().st_size for path in files)}
