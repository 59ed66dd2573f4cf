"""A job that runs a wrong script for a while, and is then repaired; for the tests of each output.

Its streams are `pairs`, (k, v) with a null for a missing v, and `records`, {k=, v=} of those with a
v. The wrong script drops some records, changes values, and writes keys that are not its own: new
ones, and "old", which only the first run of the right script has.
"""
import collections
import json
import random

import oracle
from harness import check_equal, wait_until

SCRIPT = """local mill = require "tidemill"
local job = mill.job("{name}", {{batch = "50ms", workers = 2, {options}}})
local input = job:file_stream("in", {{format = "json"}})
input:to_files("seen")
local made = input:flat_map(function(r)
   local k, v = r.k, r.v
   {mistake}
   return {{ {{ k = k, v = v, t = r.t }} }}
end)
local pairs = made:map_to_pair(function(r) return r.k, r.v or mill.null end)
local records = made:filter(function(r) return r.v ~= nil end)
   :map(function(r) return {{ k = r.k, v = r.v }} end)
{outputs}
return job
"""
MISTAKE = """if r.t % 5 == 0 then return {} end
   if r.t % 5 == 1 then k = "x" .. k elseif r.t % 5 == 2 and v then v = v + 100 end
   if r.t % 10 == 3 then k = "old" end"""


def mistaken(record):
    """@return the pairs that MISTAKE makes of a record"""
    k, v, t = record["k"], record["v"], record["t"]
    k = "old" if t % 10 == 3 else "x" + k if t % 5 == 1 else k
    return [] if t % 5 == 0 else [(k, v + 100 if t % 5 == 2 and v is not None else v)]


def table_of(pairs):
    return {k: v for k, v in dict(pairs).items() if v is not None}


def log_of(pairs):
    return collections.Counter((k, v) for k, v in pairs if v is not None)


def count(rows):
    """@param rows: those of `records`"""
    return collections.Counter((row["k"], row["v"]) for row in rows)


class Mistaken:
    """`right` and `made` are the pairs that the job should have made, and those that it has."""

    def __init__(self, place, outputs, name="job"):
        self.place, self.outputs, self.name, self.options = place, outputs, name, ""
        self.chance, self.right, self.made = random.Random(1), [], []
        self.is_wrong, self.since = False, "all"
        self.script(False)

    def script(self, is_wrong, outputs=None):
        self.is_wrong, self.outputs = is_wrong, outputs or self.outputs
        self.place.write("job.lua", SCRIPT.format(
            name=self.name, options=self.options, outputs=self.outputs,
            mistake=MISTAKE if is_wrong else ""))
        return self

    def add(self, count=30):
        """They come in one batch."""
        records = [{"k": "old" if t == 0 else self.chance.choice("abcdefgh"), "t": t,
                    "v": None if t % 7 == 6 else self.chance.randint(1, 3)}
                   for t in range(len(self.right), len(self.right) + count)]
        for record in records:
            self.right.append((record["k"], record["v"]))
            self.made += mistaken(record) if self.is_wrong else self.right[-1:]
        text = "".join(json.dumps(record) + "\n" for record in records)
        self.place.write("in/.new", text).rename(self.place / f"in/{len(self.right):09}")
        return self

    def start(self, *arguments, **options):
        return self.place.start("run", "job.lua", *arguments, **options)

    def once(self):
        return self.start("--once", "--keep-open").wait().exits(0)

    def batches(self):
        """The numbers of those that had input, and how many records that was."""
        parts = oracle.parts_of(self.place / "seen")
        return [number for number, _ in parts], oracle.part_bytes(self.place / "seen").count(b"\n")

    def mark(self):
        """A repair begins after the records so far."""
        self.since = f"batch:{self.batches()[0][-1] + 1}"
        return self

    def wait_for_records(self):
        wait_until(lambda: self.batches()[1] == len(self.right), "all records are committed")
        return self

    def wait_for_outputs(self):
        def is_empty():
            stats = json.loads(self.place.run("stats", self.name, "--json").exits(0).out)
            return not any(output["batches"] for output in stats["outputs"])
        wait_until(is_empty, "the backlogs are empty")

    def go_wrong(self):
        self.add().once()
        self.mark().script(True)
        for _ in range(2):
            self.add().once()
        return self

    def start_repair(self, *arguments, outputs=None, **options):
        self.script(False, outputs)
        return self.place.start("reload", self.name, "--since", self.since, "--yes", *arguments,
                                **options)

    def repair(self, *arguments, outputs=None):
        """@return what the command has said"""
        result = self.start_repair(*arguments, outputs=outputs).wait().exits(0)
        return result.out.decode() + result.err

    def listed(self, problem):
        lines = [json.loads(line) for path in sorted(self.place.folder.glob(".*/*/repairs/*"))
                 for line in path.read_text().splitlines()]
        return [line for line in lines if line["problem"] == problem]

    def check_table(self, came):
        check_equal(came, table_of(self.right), "the keys")

    def check_log(self, rows, row_of=lambda line: line["row"]):
        """The output has all that was made and all that is right; what is not right is listed."""
        made, right = log_of(self.made), log_of(self.right)
        check_equal(count(rows), made | right, "the rows")
        check_equal(count(map(row_of, self.listed("extra"))), made - right, "the list")
