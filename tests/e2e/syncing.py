"""A job that writes one keyed table of SQLite, for the tests of `tidemill sync`."""
import contextlib
import json
import shutil
import sqlite3

from harness import RELEASE

TICKETS = """:key_by("id"):latest():filter(function(_, t) return t.open end):map_values("owner")"""
TOTALS = """:key_by("id"):running():sum("n")"""
TABLE = 'key = "id", value = "v", create = true'
HOUR = 3600000
T0 = 1714557600000  # a full hour
WINDOWS = """:event_time("t", { max_delay = "0s" }):key_by("id")
   :tumbling("1h", { emit = "update" }):sum("n")"""
BY_WINDOW = 'key = { "id", "window_start" }, value = "v", create = true'


class Desk:
    """The job "j" reads in/, and writes the table t of a.db."""

    def __init__(self, place, chain=TICKETS, table=TABLE, edition="tidemill.v2", program=RELEASE):
        self.place, self.edition, self.program, self.files = place, edition, program, 0
        (place / "in").mkdir(exist_ok=True)
        self.save(chain, table)

    def output(self, table):
        return f'to_sqlite {{ file = "a.db", table = "t", {table} }}'

    def save(self, chain, table=TABLE, more=""):
        self.place.write("j.lua", f"""local mill = require "{self.edition}"
local job = mill.job("j", {{ batch = "50ms" }})
local rows = job:file_stream("in", {{ format = "json" }}){chain}
rows:{self.output(table)}
{more}
return job
""")

    def add(self, *records):
        self.files += 1
        self.place.write("next", "".join(json.dumps(r) + "\n" for r in records))
        (self.place / "next").rename(self.place / f"in/{self.files:05}.json")

    def ask(self, *words, **options):
        return self.place.run(*words, program=self.program, **options)

    def once(self, *records, words=()):
        if records:
            self.add(*records)
        return self.ask("run", "--once", "--keep-open", *words, "j.lua").exits(0)

    def sql(self, statements):
        with contextlib.closing(sqlite3.connect(self.place / "a.db", timeout=30)) as db:
            db.executescript(statements)

    def rows(self, query="SELECT * FROM t"):
        with contextlib.closing(sqlite3.connect(self.place / "a.db", timeout=30)) as db:
            return sorted(db.execute(query), key=repr)

    @contextlib.contextmanager
    def locked(self):
        with contextlib.closing(sqlite3.connect(self.place / "a.db", timeout=30)) as db:
            db.execute("BEGIN IMMEDIATE")
            yield

    def records(self):
        return json.loads(self.ask("stats", "j", "--json").exits(0).out)["batch"]["total_records"]

    def sync(self, *words, code=0):
        """-> the report of the first output"""
        return json.loads(self.ask("sync", "j", "--json", *words).exits(code).out)[0]

    def saved_rows(self):
        """-> the rows that syncs have saved after a restore"""
        files = sorted((self.place / ".tidemill/j/repairs").glob("saved-*.jsonl"))
        return [json.loads(line) for path in files for line in path.read_text().splitlines()]

    def restore(self, backup="saved"):
        shutil.rmtree(self.place / ".tidemill")
        self.ask("restore", backup, "--data", ".tidemill/j", "--publish-again").exits(0)


def ticket(number, owner="ann", is_open=True):
    return {"id": number, "owner": owner, "open": is_open}


def counts(report):
    names = ("same", "missing", "changed", "extra", "final", "deleted", "refused")
    return {name: report[name] for name in names if report[name]}


def lose_two_batches(desk):
    """Restore a backup after which the table has got rows, and add input that takes them back. The
    right table is [(1, "ann")]."""
    desk.once(ticket(1))
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.once(ticket(1, "bob"), ticket(2, "bob"))
    desk.restore()
    desk.add(ticket(1), ticket(2, "bob", False))


def lose_closed_windows(desk, read):
    """Restore a backup that has one open window. After it, that window and the next have closed,
    and their input is gone. -> read() before the restore"""
    desk.once({"id": "a", "t": T0, "n": 1})
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.once(*[{"id": "a", "t": T0 + at, "n": 2} for at in (1, HOUR, 2 * HOUR)])
    right = read()
    (desk.place / "in/00002.json").unlink()
    desk.restore()
    return right
