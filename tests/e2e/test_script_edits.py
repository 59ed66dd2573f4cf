"""No edit of a script changes the meaning of a state in silence, and a harmless one is not blamed.

The input has two parts, and the edit (script_edits.py) comes between them, inside open windows.
The oracle is a fresh run of the new script. The first part is one batch, so a rebuild begins with
the job's first record, and corrects all rows.
"""
import collections
import contextlib
import csv
import json
import re
import shutil
import signal
import sqlite3

import pytest

from harness import check, check_equal, wait_until
from script_edits import EDITS, HEAD, MEANS, SAME

START_MS = 1714564800000
PARTS = ("""1 5 ann n view 300 1, 2 20 bob s view 900 2, 3 40 cat n buy 200 3,
            4 62 ann n view 700 4, 5 66 bob n view 100 5, 6 70 ann s buy 400 1,
            7 75 ann n view 450 2, 8 80 bob s buy 800 3, 9 82 dan s view 50 9""",
         """10 90 ann n buy 600 7, 7 92 ann n view 450 2, 11 95 bob s view 250 1,
            12 100 bob n buy 150 6, 13 110 ann s buy 350 2, 14 130 ann n view 550 3,
            15 170 bob s buy 650 1, 16 245 ann n view 120 4, 17 250 bob s view 990 2""")
SIDE_TABLE = """CREATE TABLE t (k PRIMARY KEY, a, b);
INSERT INTO t VALUES ('ann', 1, 10), ('bob', 2, 20), ('n', 3, 30)"""
BLAME = r"(?m)(^|: ) *! "
WAY_ON = "--rebuild|--reset-state|--drop-state"

QUICK = ["tumbling-euros-before", "swap-by-field", "latest-sum-row-key", "loop-rewritten"]
LIVE = ["running-euros-before", "swap-by-filter", "module-value", "helper-inlined",
        "loop-rewritten", "rows-join-right-value", "after-running-first-field"]

Rows = collections.namedtuple("Rows", "files tables")


def line_of(text):
    n, second, user, shop, kind, amount, qty = (int(w) if w.isdigit() else w for w in text.split())
    return json.dumps({"id": n, "t": START_MS + second * 1000, "user": user, "shop": shop,
                       "kind": kind, "amount": amount, "qty": qty,
                       "items": list(range(1, qty + 1)), "tags": [shop, kind]}) + "\n"


def text_of(name, row):
    if isinstance(row, dict):
        row = {key: value for key, value in row.items() if value not in (None, "")}
    return f"{name} {json.dumps(row, sort_keys=True)}"


class Job:
    """A job in a folder of its own."""

    def __init__(self, place, name, script):
        self.place, self.folder = place, place / name
        (self.folder / "in").mkdir(parents=True)
        if "side.sqlite" in script:
            with contextlib.closing(sqlite3.connect(self.folder / "side.sqlite")) as side:
                side.executescript(SIDE_TABLE)
        self.save(script)

    def save(self, script):
        body, *modules = re.split(r"\n-- FILE (\S+)\n", script)
        for name, text in zip(modules[::2], modules[1::2]):
            (self.folder / name).write_text(text)
        (self.folder / "j.lua").write_text(f"{HEAD}{body}\nreturn job\n")
        self.words = [word for value in re.findall(r"-- SET (\S+)", script)
                      for word in ("--set", value)]
        return self

    def feed(self, *parts):
        lines = [line_of(text) for part in parts for text in PARTS[part].split(",")]
        (self.folder / "next").write_text("".join(lines))
        (self.folder / "next").rename(self.folder / "in" / f"{parts[0]}.json")
        return self

    def ask(self, *words):
        return self.place.run(*words, cwd=self.folder)

    def once(self, *words):
        return self.ask("run", "--once", "--keep-open", *self.words, *words, "j.lua")

    @contextlib.contextmanager
    def put_back(self):
        """What happens inside leaves no trace."""
        shutil.copytree(self.folder, self.place / "copy")
        yield
        shutil.rmtree(self.folder)
        (self.place / "copy").rename(self.folder)

    def rows(self):
        rows = Rows(collections.Counter(), collections.Counter())
        for path in self.folder.glob("out/*/part-*"):
            lines = path.read_text().splitlines()
            found = csv.DictReader(lines) if path.suffix == ".csv" else map(json.loads, lines)
            rows.files.update(text_of(path.parent.name, row) for row in found)
        for path in self.folder.glob("?.db"):
            with contextlib.closing(sqlite3.connect(path, timeout=60)) as database:
                database.row_factory = sqlite3.Row
                if database.execute("SELECT 1 FROM sqlite_master WHERE name = ?",
                                    [path.stem]).fetchone():
                    rows.tables.update(text_of(path.stem, dict(row))
                                       for row in database.execute(f"SELECT * FROM {path.stem}"))
        return rows


def fresh_run(place, script):
    """@return the rows after each part"""
    job, rows = Job(place, "fresh", script), []
    for part in range(len(PARTS)):
        job.feed(part).once().exits(0)
        rows.append(job.rows())
    check(rows[0] != rows[1], "the second part gives no rows")
    return rows


def fresh_tables(place, script):
    """One start is enough, unless the rows may depend on where batches end."""
    if ":join(" in script or ":changes(" in script:
        return fresh_run(place, script)[1].tables
    job = Job(place, "fresh", script)
    job.feed(0, 1).once().exits(0)
    return job.rows().tables


def is_blamed(reload):
    return re.search(BLAME, reload.out.decode() + reload.err)


def check_rows(came, wanted, end):
    check(came == wanted, "too many: {}\nmissing: {}\n{}",
          sorted(came - wanted), sorted(wanted - came), end.describe())


def check_goes_on_as_fresh(edit, first, second, fresh, end):
    """Rows from before the edit stay as they are, except for changing rows, which are refreshed."""
    if fresh[1].files:
        outputs = "ab" if '"b")' in edit.before else "a"  # a new branch lacks the earlier records
        came, wanted = (collections.Counter(row for row in rows.elements() if row[0] in outputs)
                        for rows in (second.files - first.files, fresh[1].files - fresh[0].files))
        check_rows(came, wanted, end)
    elif "current(" in edit.after:
        check_rows(second.tables, fresh[1].tables, end)
    else:
        check_rows(second.tables - first.tables, fresh[1].tables - fresh[0].tables, end)


def check_edit(place, name):
    edit = EDITS[name]
    job = Job(place, "edited", edit.before)
    job.feed(0).once().exits(0)
    first = job.rows()
    job.save(edit.after).feed(1)
    if edit.meaning != MEANS:
        end = job.once().exits(0).says_not(BLAME)
        if edit.meaning == SAME:
            check_goes_on_as_fresh(edit, first, job.rows(), fresh_run(place, edit.after), end)
        return
    with job.put_back():
        end = job.once()
        end.says(BLAME if end.code == 0 else WAY_ON)
    end = job.once("--rebuild").exits(0).says_not(BLAME)
    check_rows(job.rows().tables, fresh_tables(place, edit.after), end)


@pytest.mark.parametrize("name", QUICK)
def test_a_start_knows_what_an_edit_means(place, name):
    check_edit(place, name)


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name in EDITS if name not in QUICK])
def test_a_start_knows_what_any_edit_means(place, name):
    check_edit(place, name)


@pytest.mark.slow
@pytest.mark.parametrize("name", LIVE)
def test_a_reload_knows_what_an_edit_means(place, name):
    edit = EDITS[name]
    wanted = fresh_tables(place, edit.after)
    job = Job(place, "edited", edit.before).feed(0)
    running = place.start("run", "j.lua", cwd=job.folder)
    wait_until(lambda: job.rows().tables or not running.is_running(), "the first rows")
    end = job.save(edit.after).ask("reload", "j").exits(0)
    if edit.meaning == MEANS:
        check(is_blamed(end), "no line has a `!`: {}", end.out)
        end = job.ask("reload", "j", "--rebuild").exits(0)
    check(not is_blamed(end), "a line has a `!`: {}\n{}", end.out, end.describe())
    job.feed(1)
    wait_until(lambda: job.rows().tables == wanted or not running.is_running(),
               "the rows of a fresh run")
    running.signal(signal.SIGTERM).wait().exits(0)
    check_equal(job.rows().tables, wanted, "rows")
