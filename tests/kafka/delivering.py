"""A cluster that numbers each word's messages, and writes to databases and files.

    log      a record { k = word, n = number } for each message
    totals   a pair for each; that of "word -" deletes the word
"""
import collections
import csv
import gzip
import io
import json
import pathlib
import signal

import broker
from harness import check_equal
from instances import WORDS, Counting


SCRIPT = """local mill = require "tidemill"
local brokers = "{address}"
local cluster = {{ brokers = brokers, session_timeout = "6s", {cluster} }}
local job = mill.job("{name}", {{ batch = "200ms", workers = 1, cluster = {is_cluster},
   {options} }})
local all = job:kafka {{ brokers = brokers, topics = "{name}" }}:named("words")
   :map_to_pair(function(line) return line:match("^(%S+) ?(.*)") end)
   :map_with_state(function(word, order, state)
      state:update((state:get() or 0) + 1)
      return {{ k = word, n = state:get(), order = order }}
   end):named("counts")
local function log()
   return all:map(function(r)
      return {{ k = r.k, n = r.n, more = tonumber(r.order) or r.order:match("%a+") }}
   end)
end
local function totals()
   return all:map_to_pair(function(r) return r.k, r.order == "-" and mill.null or r.n end)
end
{more}
return job
"""


class Delivering(Counting):
    def __init__(self, place, outputs, is_cluster="cluster", env=None, options=""):
        self.totals, self.env = {}, env or {}
        super().__init__(place, broker.shared(), more=outputs, is_cluster=is_cluster,
                         options=options)

    def write(self, **parts):
        self.parts.update(parts)
        self.place.write("job.lua", SCRIPT.format(**self.parts))

    def start(self, data, *arguments, **env):
        return super().start(data, *arguments, **self.env, **env)

    def send(self, lines=WORDS):
        self.kafka.send(self.name, [{"key": line.split()[0], "value": line} for line in lines])
        for word, _, order in (line.partition(" ") for line in lines):
            self.counts[word] += 1
            self.totals[word] = self.counts[word]
            if order == "-":
                del self.totals[word]
        return self

    def command(self, data, *words):
        return self.place.run(*words, "--data", data, env=self.env)

    def figure(self, data, name):
        """The sum over all outputs."""
        stats = json.loads(self.command(data, "stats", "--json").exits(0).out)
        return sum(output[name] for output in stats["outputs"])

    def wait_for_freeze(self, data):
        stat = pathlib.Path(f"/proc/{self.running[data].process.pid}/stat")
        self.wait_until(lambda: ") T " in stat.read_text(), f"{data} is frozen")

    def kill(self, data):
        self.running[data].signal(signal.SIGKILL)
        self.ended(data)

    def check_log(self, read):
        """@param read: gives (word, number) in the target's order"""
        self.wait_until(lambda: len(read()) >= self.counts.total(), "all rows have come")
        found = collections.defaultdict(list)
        for word, number in read():
            found[word].append(int(number))
        check_equal(dict(found), {w: list(range(1, n + 1)) for w, n in self.counts.items()}, "rows")

    def check_totals(self, read):
        self.wait_until(lambda: read() == self.totals, "the totals are right")


def records_of(name, data):
    text = (gzip.decompress(data) if name.endswith(".gz") else data).decode()
    if ".csv" in name:
        return list(csv.DictReader(io.StringIO(text)))
    return [json.loads(line) for line in text.splitlines()]


class Taker:
    """A reader that removes each part that it has read, so one that comes again counts twice."""

    def __init__(self, folder):
        self.folder, self.files = folder, []

    def __call__(self):
        for path in list(self.folder.rglob("part-*")):
            self.files.append((path.name, records_of(path.name, path.read_bytes())))
            path.unlink()
        writers = [name.split("-")[1] for name, _ in self.files]
        self.files.sort(key=lambda file: (writers.index(file[0].split("-")[1]), file[0]))
        return [(row["k"], row["n"]) for _, rows in self.files for row in rows]
