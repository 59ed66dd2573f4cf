"""Runs many graphs of graphs.py as one job, and compares its outputs with SQLite after each batch.

Between batches the job is stopped, killed, or gets the next version of its script. A job that
`follows` also has its side table edited, and is down for a while.
"""
import collections
import contextlib
import datetime
import itertools
import json
import os
import random
import re
import sqlite3
import time

import graph_input
import graphs
import harness
import oracle
import stepping
import store_keys
from harness import check

STAGES_MAX = 128
BATCHES = 12
OPTIONS = 'on_error = "fail", shuffle_memory = "1MiB"'
FAILPOINTS = ["commit_before_write", "commit_after_write", "publish_before", "publish_after"]
NOTE_KEY_BYTES = 5  # operator, shard, and the slot of a ledger: pipeline/state/keys.h


class Table:
    """What the rows of an output add up to."""

    def __init__(self, folder, kind):
        self.folder, self.take = folder, getattr(self, "take_" + kind)
        self.names, self.counts, self.values = set(), collections.Counter(), {}

    def take_changes(self, row):
        window = row.get("window", {})
        for side, sign in ("old", -1), ("new", 1):
            if side in row:
                self.counts[row["key"], row[side], *bounds_of(window)] += sign

    def take_latest(self, row):
        self.values[row[0], *bounds_of(row[2] if row[2:] else {})] = row[1]

    def take_alert(self, row):
        self.values[row["key"], 0, 0] = 1 if row["status"] == "firing" else None

    def read(self):
        """@return how often each (key, value, start_ms, end_ms) is there"""
        names = set(os.listdir(self.folder)) if self.folder.exists() else set()
        for name in sorted(filter(oracle.PART_NAME.match, names - self.names)):
            for line in (self.folder / name).read_bytes().splitlines():
                self.take(json.loads(line))
        self.names = names
        return {row: n for row, n in self.counts.items() if n} | \
            {(at[0], value, *at[1:]): 1 for at, value in self.values.items() if value is not None}


class SqliteTable:
    def __init__(self, path):
        self.path = path.with_suffix(".db")

    def read(self):
        with contextlib.closing(sqlite3.connect(self.path)) as db:
            db.row_factory = sqlite3.Row
            is_made = db.execute(f"PRAGMA table_info({self.path.stem})").fetchall()
            rows = map(dict, db.execute(f"SELECT * FROM {self.path.stem}") if is_made else [])
            return {(row["k"], row["x"], row.get("window_start", 0), row.get("window_end", 0)): 1
                    for row in rows}


def bounds_of(window):
    return window.get("start_ms", 0), window.get("end_ms", 0)


class Job:
    """The job of a seed. With an odd one, no state may be left in the end.
    @param only: the number of the one graph to run"""

    def __init__(self, place, seed, only=None, keys=None, follows=False):
        self.follows = follows
        self.place, self.seed, self.can_empty = place, seed, seed % 2 == 1
        self.random = random.Random(f"job {seed}")
        self.input = graph_input.Input(seed, keys or (200 if seed % 3 == 0 else 20))
        self.numbers = self.fitting() if only is None else [only]
        self.version, self.graphs, self.tables = -1, {}, {}
        self.job, self.story = None, []
        self.failures = {}  # number of a graph -> text

    def graph(self, number, version):
        return graphs.Graph(f"g{number}", f"{self.seed}.{number}", version, self.can_empty,
                            follows=self.follows)

    def fitting(self):
        stages = itertools.accumulate(self.graph(n, 0).stages for n in itertools.count())
        return range(next(n for n, total in enumerate(stages) if total > STAGES_MAX))

    def write_next_version(self):
        self.version += 1
        self.graphs = {number: self.graph(number, self.version) for number in self.numbers}
        self.place.write("job.lua", graphs.script(self.graphs.values(), OPTIONS))

    def start(self, **options):
        workers = self.random.choice([1, 2, 3])
        if self.follows and self.seed % 4 < 2:  # a correction takes several batches
            options["program"] = harness.DEBUG
            options["env"] = options.get("env", {}) | {"TIDEMILL_TEST_CORRECTED": "2"}
        self.job = stepping.start(self.place, "--data", "data", "--option", f"workers={workers}",
                                  "job.lua", **options)

    # --- what may happen before a batch

    def nothing(self):
        pass

    def kill(self):
        self.job.kill()
        self.start()

    def kill_in_batch(self):
        self.job.kill()
        if self.random.random() < 0.5:
            self.write_next_version()
        failpoint = f"{self.random.choice(FAILPOINTS)}:kill@1"
        with contextlib.suppress(EOFError, OSError, harness.Wrong):  # it may die at its start
            self.start(program=harness.DEBUG, env={"TIDEMILL_FAILPOINT": failpoint})
            self.job.advance()
        self.place.started[-1].kill()
        self.start()

    def start_changed(self):
        self.job.stop()
        self.write_next_version()
        self.start()

    def reload(self):
        self.write_next_version()
        self.place.run("reload", "--data", "data").exits(0)

    def replace_table(self):
        self.place.write("factors.new", self.input.edit_factors())
        os.rename(self.place / "factors.new", self.place / "factors.csv")

    def edit(self):
        self.replace_table()
        self.job.advance(2)  # the file must stand still between two batches

    def edit_twice(self):
        """The first correction may still be under way."""
        self.edit()
        self.random.choice([self.nothing, self.kill, self.reload])()
        self.edit()

    def edit_while_down(self):
        self.job.kill()
        self.replace_table()
        self.start()

    def come_back_later(self, seconds=None):
        later = self.job.now_ms() / 1000 + (seconds or self.random.randint(2, 9))
        self.job.kill()
        self.start(at=datetime.datetime.fromtimestamp(later, datetime.UTC).strftime("%FT%TZ"))

    def outlast_all_times(self):
        self.come_back_later(graph_input.DUE_STEPS * graph_input.DUE_STEP_MS // 1000 + 1)

    # --- batches

    def is_correcting(self):
        operators = self.job.ask("stats")["operators"]
        return any(operator.get("reruns", {}).get("correcting") for operator in operators)

    def lacks_times(self, view):
        """Whether the job has warned that a running() before the view had not stored times."""
        warning = r'"(g\d+_\d+)" at \S+ its results need an event time now'
        return any(f"{name} (" in view.sql for started in self.place.started
                   for name in re.findall(warning, started.err()))

    def compare(self, number, view, is_calm, has_ended):
        if view.name not in self.tables:
            path = self.place / view.name
            self.tables[view.name] = SqliteTable(path) if view.kind == "sqlite" else \
                Table(path, view.kind)
        if number in self.failures or view.waits and not is_calm:
            return
        came = self.tables[view.name].read()
        wanted = dict(self.input.answer(view.sql, has_ended))
        if came != wanted and not self.lacks_times(view):
            wrong, missing = (sorted(a.items() - b.items(), key=str)[:6]
                              for a, b in ((came, wanted), (wanted, came)))
            self.failures[number] = "\n".join([
                f"{view.name} after: {', '.join(self.story)}", *self.graphs[number].lines,
                f"wrong ((key, value, start, end), times): {wrong}", f"missing: {missing}"])

    def compare_all(self, is_calm, has_ended=False):
        """@param is_calm: the watermark has passed all input"""
        for number, graph in self.graphs.items():
            for view in graph.views:
                self.compare(number, view, is_calm, has_ended)

    def run_once(self, lines):
        self.story.append("once")
        self.job.stop()
        self.place.append("in/feed.json", lines)
        self.place.run("run", "--once", "--data", "data", "job.lua").exits(0).says_not(r"\d late")
        self.input.clock_ms = time.time() * 1000
        self.compare_all(is_calm=True, has_ended=True)

    def batch(self, lines, event, is_calm=False):
        self.story.append(event.__name__)
        self.place.append("in/feed.json", lines)
        event()
        answer = self.job.advance()
        check(not answer["late"] and not answer["failed"] and not answer["unread"], "{}\n{}",
              answer, self.job.err()[-3000:])
        while self.follows and self.is_correcting():
            answer = self.job.advance()
        self.input.clock_ms = answer["time"]
        self.compare_all(is_calm)

    def check_no_state(self):
        keys = store_keys.of_state(self.place / "data" / "store")
        check(keys, "not even the notes of the shards were found")
        left = [key for key in keys if len(key) > NOTE_KEY_BYTES and key[:2] != b"\0\0"]
        check(not left, "{} entries are left without input: {}", len(left), left[:5])

    def run(self):
        """Fills `failures`. Raises Wrong for what is not the fault of one graph."""
        with contextlib.closing(sqlite3.connect(self.place / "looked_up.db")) as db:
            graph_input.write_looked_up(db)
        self.place.write("in/feed.json", "")
        self.write_next_version()
        if self.follows:
            self.replace_table()
        self.start()
        events = [self.kill, self.kill_in_batch, self.start_changed, self.reload, self.reload]
        events += [self.nothing] * (BATCHES - 1 - len(events))
        if self.follows:
            events += [self.edit, self.edit_twice, self.edit_while_down, self.come_back_later]
        self.random.shuffle(events)
        for event in [self.nothing, *events]:
            self.batch(self.input.batch(), event)
        if self.follows:
            self.batch(self.input.batch(), self.outlast_all_times)
        if self.random.random() < 0.5:
            self.run_once(self.input.batch())
            self.batch(self.input.pause(), self.start)
        if self.can_empty:
            self.batch(self.input.withdraw_all(), self.nothing)
        self.batch(self.input.pause(), self.nothing)  # an alert dates its changes by this tick
        self.batch(self.input.pause(), self.nothing, is_calm=True)
        self.job.stop()
        if self.can_empty:
            self.check_no_state()
