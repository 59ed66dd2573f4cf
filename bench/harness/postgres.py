"""Upserts into PostgreSQL, against psql with COPY and ON CONFLICT. Both read the same CSV files."""
import random

from . import databases
from .places import BENCH
from .programs import call, run, scratch
from .report import Measure
from .workloads import MEMORY, Workload

FILES = 10
RATE = Measure("rows_per_s", "k rows/s", scale=1e-3, digits=0, in_full=True, ratio=True)

# Half of the keys exist. No key comes twice, so tidemill cannot save any rows.
RESET = """DROP TABLE IF EXISTS accounts, tidemill_marks;
CREATE TABLE accounts (id bigint PRIMARY KEY, name text, amount bigint);
INSERT INTO accounts SELECT n, '', 0 FROM generate_series(0, {} - 1, 2) n; CHECKPOINT"""
STAGE = "CREATE TEMP TABLE stage (LIKE accounts) ON COMMIT DELETE ROWS;\n"
UPSERT = """BEGIN;
\\copy stage FROM '{}' CSV HEADER
INSERT INTO accounts TABLE stage
   ON CONFLICT (id) DO UPDATE SET name = excluded.name, amount = excluded.amount;
COMMIT;
"""
CHECK = """SELECT count(*), count(*) FILTER (WHERE name = 'user ' || id AND amount = id * 7)
FROM accounts"""


class PostgresUpsert(Workload):
    name = "postgres_upsert"
    title = "upserts from CSV files into PostgreSQL, in ten transactions"
    variants = ["by-hand", "tidemill"]
    base = {"tidemill": "by-hand"}
    measures = [RATE, MEMORY]

    def prepare(self):
        if not databases.has_postgres():
            return "PostgreSQL is not installed; tools/setup --for-all-tests does that"
        self.url, self.psql = databases.start_postgres()
        self.count = self.sizes.events // 10
        self.write_input()
        return None

    def write_input(self):
        ids = random.Random(1).sample(range(self.count), self.count)
        self.input = scratch(f"{self.name}-input")
        self.files = [self.input / f"{number}.csv" for number in range(FILES)]
        for number, path in enumerate(self.files):
            rows = "".join(f"{n},user {n},{n * 7}\n" for n in ids[number::FILES])
            path.write_text("id,name,amount\n" + rows)

    def command(self, variant, folder):
        if variant == "by-hand":
            (folder / "upsert.sql").write_text(STAGE + "".join(map(UPSERT.format, self.files)))
            return [*self.psql, "-f", folder / "upsert.sql"]
        batch_kib = max(1024, *(path.stat().st_size // 1024 + 1 for path in self.files))
        return [self.build.tidemill, "run", "--once", "--quiet", "--data", folder / "data",
                "--set", f"input={self.input}", "--set", f"url={self.url}",
                "--option", f"batch_bytes={batch_kib}KiB", BENCH / "postgres_upsert.lua"]

    def run(self, variant):
        folder = scratch(self.name)
        call([*self.psql, "-c", RESET.format(self.count)])
        result = run(self.build.measure(), folder, self.command(variant, folder))
        if result.get("wall_s"):
            result["rows_per_s"] = round(self.count / result["wall_s"])
        rows, right = map(int, call([*self.psql, "-c", CHECK]).split("|"))
        if not rows == right == self.count:
            result.setdefault("note", f"{right} of {rows} rows are right; wanted {self.count}")
        return result
