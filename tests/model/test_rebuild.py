"""Rebuilds: a random job is edited and rebuilt, with kills, and may be edited again. After each
rebuild its states are those of a fresh run. At the end its rows are the model's, except that
windows which a rebuild did not go back to keep the rows of their script.

Seeds and failures are as in test_repair.py.
"""
import collections
import functools
import operator
import re
import signal
import time


import pytest

import repair_scripts
import running
from repair_job import Process
from repair_scripts import FRONT, KEYS, expected, multiset
from repair_steps import OF_TAKEOVER, WORKERS, Steps, check_equal, one
from running import Wrong

# The mistakes of repair_scripts.py, and "inner", which is in an operator of the random job.
EDITS = ("key", "inner", "window", "state", "rejects", "inner", "constant", "aggregate", "filter")
REACH = {"to_sqlite totals": {*FRONT, "key", "state", "aggregate"},
         "to_sqlite windows": {*FRONT, "key", "window"}, "to_sqlite log": {*FRONT, "key", "window"},
         "to_files read": set()}
OF_RANDOM_JOB = {*FRONT, "inner"}
INNER = ((r"local x = num\(v\)", "local x = 1 + num(v)"),
         (r"return num\(v\) end", "return 1 + num(v) end"),
         (r'(tumbling\("|session\(")(?=\d)', r"\g<1>1"),
         (r"removes = \d+", "removes = 3"))


class Script(repair_scripts.Script):
    def text(self):
        """The model does not know what "inner" does."""
        text = super().text()
        if "inner" not in self.mistakes:
            return text
        lines = [line for line in text.splitlines()  # filters and alerts only rule new records
                 if line.startswith("s[") and not re.search(r":filter\(|:alert ", line)]
        edits = [(line, re.sub(old, new, line, count=1)) for line in lines
                 for old, new in INNER if re.search(old, line)]
        return text.replace(*edits[self.mistakes["inner"] % len(edits)], 1) if edits else text


class Story(Steps):
    of_takeover = (*OF_TAKEOVER, *["rebuild_after_graft", "rebuild_after_note"] * 2,
                   "rebuild_between_letters")

    def __init__(self, seed, folder):
        super().__init__(seed, folder)
        r, right = self.r, self.right
        self.is_live, self.workers = r.random() < 0.5, r.choice(WORKERS)
        names = {EDITS[seed % len(EDITS)], *r.sample(EDITS, r.choice([0, 0, 1]))}
        if names & set(FRONT):  # a filter alone only rules new records
            names.add("constant")
        if not repair_scripts.takes_other_input(right.job):
            names = names - set(FRONT) or {"key"}
        edited = Script(right.job, right.batch_size, right.window,
                        {name: r.randint(3, 6) for name in sorted(names)})
        self.edits, self.scripts = names, [edited, right]
        if "aggregate" not in names and r.random() < 0.5:  # which needs --drop-state
            self.scripts.insert(0, right)
        self.rebuilds = []
        self.may_be = collections.defaultdict(list)  # output: the scripts whose rows it has
        self.unknown = set()  # outputs that may have rows of a mixed state

    def is_reached(self, output):
        return bool(self.edits & REACH.get(output, OF_RANDOM_JOB))

    def command(self):
        if self.job.live or self.r.random() < 0.5:
            return ["reload", "model", "--rebuild"]
        return ["run", "--once", "--keep-open", "--rebuild", *self.options(), "job.lua"]

    def is_through(self, command):
        """The trial refuses a script that fails for most of the few latest records. A start has
        no trial."""
        if command.code() == 1 and "tried on the latest records" in command.said():
            self.job.stop(signal.SIGTERM)
            self.job.start("--rebuild", "job.lua")
            self.job.wait_for_input()
            return True
        return super().is_through(command)

    def go_on_mixed(self):
        """The user reads the warning only later."""
        if self.job.live:
            self.job.stop(signal.SIGTERM)
        self.step()
        self.unknown = {output for output in self.outputs() if self.is_reached(output)}
        self.unknown.discard("to_sqlite totals")

    def rebuild(self, script):
        job, r = self.job, self.r
        job.save(script)
        if self.edits <= {"key", "state", "constant"} and r.random() < 0.3:
            self.go_on_mixed()
        job.again = r.choice([["--stored", "1", "model"], ["--rebuild", "job.lua"]])
        if job.live and r.random() < 0.25:
            job.stop(r.choice([signal.SIGTERM, signal.SIGKILL]))
            job.start("--rebuild", "job.lua", failpoint=f"{r.choice(self.of_takeover)}:kill@1")
        if len(self.pieces) > 2 and r.random() < 0.5:
            self.give()
        kills = r.choice([1, 1, 2])
        while not (self.attempt(self.command()) if kills > 0
                   else self.is_through(Process(job, self.command()))):
            kills -= 1
        job.again = ["job.lua"]
        if job.live:
            job.wait_for_input()
        else:
            self.once()

    def outputs(self):
        wanted = expected(self.right)
        return [*wanted.appended, *wanted.keyed]

    def follows_states(self, output):
        """Rows that pass no state are not corrected."""
        job = self.right.job
        return output != "to_files out" or any(
            job.streams[i].shuffled for i in self.right.outputs
            if "correct_for" not in job.streams[i].call)

    def note_rebuild(self, script):
        past = self.job.past()
        rebuilds = [entry["text"] for entry in past if entry["kind"] == "repair"]
        new, self.rebuilds = rebuilds[len(self.rebuilds):], rebuilds
        self.job.notes.append(f"# rebuilds: {new}")
        if len(new) > 1:
            raise Wrong("one edit was rebuilt twice")
        is_whole = bool(new) and f"from batch {past[0]['batch']} on" in new[0]
        for output in self.outputs():
            is_corrected = is_whole and self.follows_states(output)
            if is_corrected or output == "to_sqlite totals" or not self.is_reached(output):
                self.may_be[output].clear()
            self.may_be[output].append(script)

    def check_output(self, output):
        scripts = self.may_be[output]
        if not self.is_reached(output) and self.job.listed(output):
            raise Wrong(f"{output}: rows are listed, but the edit does not reach it")
        is_known = len(scripts) == 1 or "inner" not in self.edits or output in REACH
        if output in self.unknown or not is_known:
            return
        if output in KEYS:
            listed = repair_scripts.by_key(output, self.job.listed(output))
            came, *models = (
                collections.Counter(row for key, row in rows.items() if key not in listed)
                for rows in (repair_scripts.by_key(output, self.job.rows(output)),
                             *(expected(script).keyed[output] for script in scripts)))
        else:
            came = self.job.appended(output)
            models = [expected(script).appended.get(output, multiset([])) for script in scripts]
        least, most = (functools.reduce(f, models) for f in (operator.and_, operator.or_))
        if output == "to_sqlite log" and "window" in self.edits:  # two sizes may give equal rows
            most = functools.reduce(operator.add, models)
        check_equal(came, came & most | least, f"{output} and the model of {len(scripts)} scripts")

    def check_letters(self):
        """Their number is known if all rows of the random job are those of one script."""
        own = [output for output in self.outputs() if output not in REACH]
        if all(len(self.may_be[output]) == 1 and output not in self.unknown for output in own):
            running.check_letters(self.job.folder, expected(self.right).dead, late=0)

    def run(self):
        job, r = self.job, self.r
        job.save(self.scripts[0])
        for output in self.outputs():
            self.may_be[output].append(self.scripts[0])
        # With more input, a rebuild of windows does not go back to the first batch.
        for _ in range(4 if self.edits <= {"window", "inner"} else r.choice([1, 2])):
            self.step()
        begun = time.monotonic()
        job.ask("diff", "model", "--since", "all")
        self.diff_s = 1.3 * (time.monotonic() - begun)
        for number, script in enumerate(self.scripts[1:]):
            self.rebuild(script)
            self.note_rebuild(script)
            check_equal(job.state(), self.fresh_run(script, f"fresh{number}").state(),
                        "the state and that of a fresh run")
            if len(self.pieces) > 2 and r.random() < 0.5:
                self.step()
        while self.pieces:
            self.give()
        if job.live:
            job.wait_for_input()
            job.stop(signal.SIGTERM)
        job.ask("run", "--once", *self.options(), "job.lua")
        for output in self.outputs():
            self.check_output(output)
        self.check_letters()
        job.ask("history", "model", "--check")


@pytest.mark.seeds(full=9, slow=500)
def test_a_rebuilt_job_equals_a_fresh_one(seed):
    if failure := one(Story, seed):
        pytest.fail(failure, pytrace=False)
