"""Repairs (docs/reference/repairs.md): a random job runs a wrong script for a while, is repaired, and gets
more input, with kills at each step. Then its state, tables and files are those of a run that always had the
right script, and of the model. `diff` finds nothing for a script that ran, and the model's difference for
another.

A seed decides the job and the steps, but not where a kill at a random moment lands. A failure shows the
steps, and keeps the job's folder.
"""
import signal
import time


import pytest

import model
import repair_scripts
import running
from repair_job import Process
from repair_scripts import KEYS, MISTAKES, OF_OPERATORS, OF_RECORDS, expected
from repair_steps import WORKERS, Steps, check_equal, one
from running import Wrong


def changes(before, after):
    return {key: (before.get(key), after.get(key)) for key in {*before, *after}
            if before.get(key) != after.get(key)}


def reported(entries, key_of):
    """The same of a report."""
    return {key_of(entry): tuple(model.text(entry[side]) if side in entry else None
                                 for side in ("before", "after")) for entry in entries}


class Story(Steps):
    def __init__(self, seed, folder):
        super().__init__(seed, folder)
        r = self.r
        # Each mistake comes first in some seed, so that a few seeds have them all.
        first = MISTAKES[seed % len(MISTAKES)]
        self.in_middle = first != "operator" and r.random() < 0.65
        self.wrong = self.right.mistaken(r, [first, *r.sample(MISTAKES[:-1], r.choice([0, 0, 1, 2]))],
                                         renames=self.in_middle)
        self.undoes = self.in_middle and r.random() < 0.35
        self.is_whole = not self.in_middle or self.undoes or r.random() < 0.7  # the past
        self.is_live, self.is_down = r.random() < 0.6, r.random() < 0.25
        self.workers = r.choice(WORKERS)
        self.since, self.early = "all", set()
        self.has_late_keys = False  # keys that first go wrong while a repair is under way may be listed
        self.left = set()  # outputs that a repair has removed, and so has not corrected

    def run_right(self):
        job = self.job
        job.save(self.right)
        self.step(*["--option", "keep=false"] * (not self.is_whole))
        self.early = {(self.right.job.streams[int(name[2:])], event["id"])
                      for name, events in self.given[0].items() for event in events}
        if job.live and not self.is_whole:
            job.stop(signal.SIGTERM)

    def run_wrong(self):
        job = self.job
        drops = self.wrong.drops() * self.in_middle
        job.save(self.wrong)
        if job.live:
            reload = job.ask("reload", "model", *drops, codes=(0, 1))
            if reload.code() != 0:  # a few records may all fail
                reload.exits(1 if "tried on the latest records" in reload.said() else 0)
                job.stop(signal.SIGTERM)
            else:
                drops = []
        # A job reads no input until a table that is new to it has answered.
        self.is_down = self.is_down and (self.in_middle or "aggregate" not in self.wrong.mistakes)
        if self.is_down and self.in_middle:
            job.lock_database()
        self.step(*drops)
        if self.is_down and not self.in_middle:
            job.lock_database()
        self.step(finishes=False)
        if self.in_middle and self.is_whole:
            scripts = [entry for entry in job.past() if entry["kind"] == "script"]
            self.since = f"batch:{next(s['batch'] for s in scripts if s['hash'] != scripts[0]['hash'])}"
        begun = time.monotonic()
        job.ask("diff", "model", "--since", self.since)
        self.diff_s = time.monotonic() - begun

    # --- repairing

    def repair(self, script):
        job, r = self.job, self.r
        if self.undoes:
            words = ["undo", "model", "--repair", "--yes"]
        else:
            words = ["reload", "model", "--since", self.since, "--yes"]
            job.save(script)
            # The file may not fit the state before the repair is through.
            if {*self.wrong.mistakes, *script.mistakes} & {*OF_OPERATORS, "operator"} or r.random() < 0.5:
                job.again = ["--stored", "1", "model"]
        if job.live:
            self.give()
            self.has_late_keys = True
        kills = r.choice([0, 1, 1, 2])
        while not (self.attempt(words) if kills > 0 else self.is_through(Process(job, words))):
            kills -= 1
            if self.undoes and any(entry["kind"] == "repair" for entry in job.past()):
                break  # a second one would undo the undo
        self.wrong = script
        self.left.update(["to_sqlite totals"] * ("aggregate" in script.mistakes))

    def run_rest(self):
        job = self.job
        while len(self.pieces) > 1:
            self.give()
        self.step()
        job.unlock()
        if job.live:
            job.stop(signal.SIGKILL if self.is_down else signal.SIGTERM)
        if self.is_down:
            self.once()

    # --- what must be

    def check_outputs(self, appended, keyed, of_what):
        for output, rows in appended.items():
            check_equal(self.job.appended(output), rows, f"{output}, less the listed rows, and {of_what}")
        for output, rows in keyed.items():
            listed = repair_scripts.by_key(output, self.job.listed(output))
            if listed and self.is_whole and not self.has_late_keys and output not in self.left:
                raise Wrong(f"{output}: keys are listed, though the whole past is kept: {listed}")
            came = repair_scripts.by_key(output, self.job.rows(output))
            came, rows = ({key: side[key] for key in side if key not in listed} for side in (came, rows))
            check_equal(came, rows, f"{output} and {of_what}")

    def check_with_right_run(self, outputs):
        """Windows are still open."""
        right = self.fresh_run(repair_scripts.Script(self.right.job, 50, self.right.window), "right")
        check_equal(self.job.state(), right.state(), "the state and that of the right run")
        self.check_outputs({output: right.appended(output) for output in outputs},
                           {output: repair_scripts.by_key(output, right.rows(output)) for output in KEYS},
                           "the right run")

    def check_diff(self):
        """Of another script, from the batch that was repaired from, or from the first."""
        r = self.r
        from_first = self.is_whole and (not self.in_middle or r.random() < 0.5)
        names = [name for name in (*OF_RECORDS, *(*OF_OPERATORS, "operator") * from_first)
                 if name not in repair_scripts.FRONT or repair_scripts.takes_other_input(self.right.job)]
        changed = self.right.mistaken(r, r.sample(names, r.choice([1, 2])))
        before, after = (expected(script, self.right, () if from_first else self.early)
                         for script in (self.right, changed))
        self.job.save(changed, "changed.lua")
        report = self.job.ask("diff", "model", "changed.lua", "--since", "all" if from_first else self.since,
                              "--all", "--json", codes=(0, 1)).lines()[0]
        rows = {output["name"]: output["rows"] for output in report["outputs"]}
        for output in {*before.appended, *after.appended}:
            wanted = after.appended.get(output, repair_scripts.multiset([]))
            wanted.subtract(before.appended.get(output, {}))
            came = repair_scripts.multiset([])
            for row in rows.get(output, []):
                side, sign = ("after", 1) if row["change"] == "new" else ("before", -1)
                came[model.text(row[side])] += sign * row["count"]
            check_equal(came, {row: n for row, n in wanted.items() if n}, f"the diff of {output}")
        for output in KEYS:
            came = reported(rows[output], lambda row, output=output: repair_scripts.key_of(
                output, row.get("before") or row["after"]))
            check_equal(came, changes(before.keyed[output], after.keyed[output]), f"the diff of {output}")
        keys = next(state["keys"] for state in report["states"] if state["name"] == "totals")
        check_equal(reported(keys, lambda entry: model.text(entry["key"])),
                    changes(before.totals, after.totals), "the diff of the state")
        more_failed = report["failed"]["after"] - report["failed"]["before"]
        check_equal({"failed": more_failed, "late": report["late"]["after"]},
                    {"failed": after.dead - before.dead, "late": 0}, "the diff's records")

    def run(self):
        job, r = self.job, self.r
        if self.in_middle:
            self.run_right()
        self.run_wrong()
        if not self.undoes and r.random() < 0.25:
            self.repair(self.right.mistaken(r, r.sample(MISTAKES[:-1], 1), renames=self.in_middle))
            if r.random() < 0.6:
                self.step(finishes=False)
        self.repair(self.right)
        self.run_rest()
        wanted = expected(self.right)
        self.check_with_right_run(wanted.appended)
        job.ask("run", "--once", *self.options(), "job.lua")
        self.check_outputs(wanted.appended, wanted.keyed, "the model")
        running.check_letters(job.folder, wanted.dead, late=0)
        if r.random() < 0.2:  # the next one also checks the repaired past against its hashes
            job.save(self.right, "right.lua")
            job.ask("diff", "model", "right.lua", "--since", "all")
        self.check_diff()


@pytest.mark.seeds(full=24, slow=300)
def test_a_repaired_job_equals_one_that_was_always_right(seed):
    if failure := one(Story, seed):
        pytest.fail(failure, pytrace=False)
