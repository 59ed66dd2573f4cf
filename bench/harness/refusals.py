"""What one bad row in each 1,000 costs, for each way in which a database can refuse it."""
import contextlib
import json
import pathlib
import random
import sqlite3
from typing import Any

from . import databases
from .places import BENCH
from .postgres import RATE
from .programs import call, run, scratch
from .workloads import Result, Workload

TABLE = "CREATE TABLE t (n bigint PRIMARY KEY, name text, v {});"
FUNCTION = """CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
IF new.v = 'bad' THEN RAISE 'not this one'; END IF; RETURN new; END $$;"""
TEXT, EACH_ROW = TABLE.format("text"), "FOR EACH ROW EXECUTE FUNCTION guard()"
POSTGRES = {
    "type": TABLE.format("int"),
    "check": TABLE.format("text CHECK (v != 'bad')"),
    "foreign": "CREATE TABLE o (v text PRIMARY KEY); INSERT INTO o VALUES ('1');"
               + TABLE.format("text REFERENCES o"),
    "trigger": f"{TEXT} {FUNCTION} CREATE TRIGGER g BEFORE INSERT ON t {EACH_ROW}",
    "deferred": f"{TEXT} {FUNCTION} CREATE CONSTRAINT TRIGGER g AFTER INSERT ON t "
                f"INITIALLY DEFERRED {EACH_ROW}",
    "view": f"{TEXT} ALTER TABLE t RENAME TO o; "
            "CREATE VIEW t AS SELECT * FROM o WHERE v != 'bad' WITH CHECK OPTION",
}
SQLITE = {
    "check": TABLE.format("text CHECK (v != 'bad')"),
    "function": f"{TEXT} CREATE TRIGGER g AFTER INSERT ON t BEGIN SELECT json(new.v); END",
    "rollback": f"{TEXT} CREATE TRIGGER g BEFORE INSERT ON t WHEN new.v = 'bad' "
                "BEGIN SELECT RAISE(ROLLBACK, 'not this one'); END",
}
CASES = [*(f"{way}_{name}" for way in ("append", "upsert") for name in POSTGRES),
         *(f"sqlite_{name}" for name in SQLITE), "redis_acl"]
COUNTS = "SELECT (SELECT count(*) FROM t), (SELECT count(*) FROM tidemill_refused)"


class Refusals(Workload):
    name = "refusals"
    title = "rows into databases, without bad rows and with one in each 1,000"
    variants = [f"{case}-{rows}" for case in CASES for rows in ("clean", "bad")]
    base = {f"{case}-bad": f"{case}-clean" for case in CASES}
    measures = [RATE]
    is_only_named = True

    def prepare(self) -> str | None:
        if not (databases.has_postgres() and databases.has_redis()):
            return "PostgreSQL or Redis is not installed; tools/setup --for-all-tests does that"
        self.url, psql = databases.start_postgres()
        self.psql = [*psql, "-c"]
        self.redis_port, self.redis = databases.start_redis()
        call([*self.redis, "ACL", "SETUSER", "job", "on", "nopass", "+@all", "~tidemill_*", "~r1:*"])
        self.thousands = max(1, self.sizes.events // 20000)
        self.inputs = {rows: self.write_input(rows) for rows in ("clean", "bad")}
        return None

    def write_input(self, rows: str) -> pathlib.Path:
        folder, chance = scratch(f"{self.name}-{rows}"), random.Random(1)
        bad = {1000 * i + chance.randrange(1000) for i in range(self.thousands) if rows == "bad"}
        (folder / "rows.json").write_text("".join(
            json.dumps({"n": n, "name": f"user {n}", "v": "bad" if n in bad else "1"}) + "\n"
            for n in range(1000 * self.thousands)))
        return folder

    def reset(self, target: str, guard: str, folder: pathlib.Path) -> Any:
        """@return the target's address"""
        if target == "redis":
            call([*self.redis, "FLUSHALL"])
            return f"redis://job@127.0.0.1:{self.redis_port}"
        if target == "sqlite":
            with contextlib.closing(sqlite3.connect(folder / "t.db")) as database:
                database.executescript(SQLITE[guard])
            return folder / "t.db"
        call([*self.psql, "SET client_min_messages = error; DROP SCHEMA public CASCADE; "
                          f"CREATE SCHEMA public; {POSTGRES[guard]}; CHECKPOINT"])
        return self.url

    def count(self, target: str, folder: pathlib.Path) -> list[int]:
        """@return the rows that were taken, and those that were refused"""
        if target == "redis":
            refused = int(call([*self.redis, "LLEN", "tidemill_refused"]))
            return [int(call([*self.redis, "DBSIZE"])) - 1 - (refused > 0), refused]
        if target == "sqlite":
            with contextlib.closing(sqlite3.connect(folder / "t.db")) as database:
                return list(database.execute(COUNTS).fetchone())
        return [int(count) for count in call([*self.psql, COUNTS]).split("|")]

    def run(self, variant: str) -> Result:
        case, rows = variant.split("-")
        target, guard = case.split("_")
        folder = scratch(self.name)
        result: Result = run(self.build.measure(), folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--data", folder / "data",
            "--set", f"input={self.inputs[rows]}", "--set", f"target={target}",
            "--set", f"address={self.reset(target, guard, folder)}",
            "--option", "batch_bytes=4MiB", BENCH / "refusals.lua"])
        bad = self.thousands if rows == "bad" else 0
        wanted = [1000 * self.thousands - bad, bad]
        if result.get("wall_s"):
            result["rows_per_s"] = round(wanted[0] / result["wall_s"])
        if "note" not in result and (found := self.count(target, folder)) != wanted:
            result["note"] = f"{found} rows are taken and refused; wanted {wanted}"
        return result
