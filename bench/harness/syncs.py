"""`tidemill sync --check` of a table, beside the run that has written it."""
import contextlib
import json
import random
import sqlite3
from typing import Any

from . import databases
from .places import BENCH
from .programs import call, run, scratch
from .report import Measure
from .workloads import MEMORY, Result, Workload

KINDS = ["sqlite", "postgres", "redis"]
FILES = 10
WALL = Measure("wall_s", "wall s", digits=2, in_full=True, ratio=True)
SPOIL = "UPDATE accounts SET amount = -1 WHERE id = 1; DELETE FROM accounts WHERE id = 2"


class SyncCheck(Workload):
    name = "sync_check"
    title = "sync --check of a stopped job's table, beside writing it; two rows differ"
    variants = [f"{kind}-{what}" for kind in KINDS for what in ("write", "check")]
    base = {f"{kind}-check": f"{kind}-write" for kind in KINDS}
    measures = [WALL, MEMORY]
    is_only_named = True

    def prepare(self) -> str | None:
        if not (databases.has_postgres() and databases.has_redis()):
            return "PostgreSQL or Redis is not installed; tools/setup --for-all-tests does that"
        url, psql = databases.start_postgres()
        port, self.redis = databases.start_redis()
        self.psql = [*psql, "-c"]
        self.addresses = {"postgres": url, "redis": f"redis://127.0.0.1:{port}"}
        self.folders: dict[str, Any] = {}
        self.count = self.sizes.events // 10
        self.write_input()
        return None

    def write_input(self) -> None:
        ids = random.Random(1).sample(range(self.count), self.count)
        self.input = scratch(f"{self.name}-input")
        for number in range(FILES):
            (self.input / f"{number}.json").write_text("".join(
                f'{{"id":{n},"name":"user {n}","amount":{n * 7}}}\n' for n in ids[number::FILES]))

    def write(self, kind: str) -> Result:
        folder = self.folders[kind] = scratch(f"{self.name}-{kind}")
        call([*self.psql, "DROP TABLE IF EXISTS accounts, tidemill_marks; CHECKPOINT"]
             if kind == "postgres" else [*self.redis, "FLUSHALL"])
        result: Result = run(self.build.measure(), folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--data", folder / "data",
            "--set", f"input={self.input}", "--set", f"kind={kind}",
            "--set", f"address={self.addresses.get(kind, folder / 'out.db')}",
            BENCH / "sync_check.lua"])
        return result

    def spoil(self, kind: str) -> None:
        if kind == "postgres":
            call([*self.psql, SPOIL])
        elif kind == "redis":
            call([*self.redis, "HSET", "accounts", "1", "spoiled"])
            call([*self.redis, "HDEL", "accounts", "2"])
        else:
            with contextlib.closing(sqlite3.connect(self.folders[kind] / "out.db")) as db:
                db.executescript(SPOIL)

    def check(self, kind: str) -> Result:
        """It also checks the rows that were written. Its exit code 1 means that some differ."""
        folder = self.folders[kind]
        self.spoil(kind)
        result: Result = run(self.build.measure(), folder, [
            self.build.tidemill, "sync", "--check", "--json", "--data", folder / "data"])
        if result.get("exit") != 1:
            return {"note": "no difference was found", **result}
        del result["note"]
        report = json.loads((folder / "output").read_text())[0]
        found = [report[name] for name in ("same", "changed", "missing", "extra")]
        return result if found == [self.count - 2, 1, 1, 0] else {**result, "note": f"{report}"}

    def run(self, variant: str) -> Result:
        kind, what = variant.split("-")
        if what == "write":
            return self.write(kind)
        self.write(kind)  # the variants come in any order
        return self.check(kind)
