"""A job whose every row changes with `--set mark=new`, so that `tidemill diff` shows all that a
fork has read."""
import collections
import json
import signal

import oracle
from harness import check, check_equal, wait_until

SCRIPT = """local mill = require "tidemill"
local job = mill.job("again", {{ batch = "50ms", {options} }})
local mark = mill.arg("mark", "old")
{before}
job:{source}
   :map(function(r) return {{ mark = mark, value = {value}, luck = math.random(1e9) }} end)
   :to_files("out", {{ format = "json" }})
return job
"""


def counted(values):
    return collections.Counter(json.dumps(value, sort_keys=True) for value in values)


class Job:
    def __init__(self, place, source, value="r", before="", options=""):
        self.place, self.running = place, None
        self.parts = {"source": source, "value": value, "before": before, "options": options}
        self.write("job.lua")

    def write(self, path, **parts):
        self.place.write(path, SCRIPT.format(**{**self.parts, **parts}))
        return path

    def start(self, *words, **options):
        self.running = self.place.start("run", "job.lua", "--data", "data", *words, **options)
        return self.running

    def once(self, **options):
        return self.start("--once", **options).wait().exits(0)

    def stop(self):
        return self.running.wait_for_handler().signal(signal.SIGTERM).wait().exits(0)

    def rows(self):
        return [json.loads(line) for line in oracle.part_bytes(self.place / "out").splitlines()]

    def wait_for(self, count):
        def has():
            check(self.running.is_running(), "the job has ended:\n{}", self.running.err())
            return len(self.rows()) >= count
        wait_until(has, f"{count} rows")

    def diff(self, *words):
        return self.place.run("diff", "again", *words, "--data", "data", "--json", "--all")

    def changed(self, *words):
        """@return the rows that are new, and all that the command has said"""
        result = self.diff(*words, "--set", "mark=new").exits(1)
        rows = {"new": [], "gone": []}
        for row in json.loads(result.out)["outputs"][0]["rows"]:
            rows[row["change"]] += [row.get("after") or row["before"]] * row["count"]
        check_equal(counted(rows["gone"]), counted(self.rows()), "rows of the script that ran")
        return rows["new"], result.out.decode() + result.err

    def gives(self, values, *words):
        """Another script gets these values. @return what the command has said"""
        rows, said = self.changed(*words)
        check_equal(counted(row.get("value") for row in rows), counted(values), "values")
        return said

    def repeats(self, values, *words):
        """A fork reads these values, with the seeds that they had, and nothing from outside."""
        self.diff(*words).exits(0)
        rows, said = self.changed(*words)
        check_equal(counted(row.get("value") for row in rows), counted(values), "values")
        check_equal(counted({**row, "mark": "old"} for row in rows), counted(self.rows()), "rows")
        check("not recorded" not in said, "it says:\n{}", said)
