"""A job whose script has bugs in several places. Python computes what it gives without them."""
import collections
import json
import random

import jobs
from harness import check_equal

SCRIPT = """local mill = require "tidemill"
local job = mill.job("job", {batch = "20ms", max_error_ratio = 1})
PADDING
local function bug(place, n) if (BUGS)[place] and n % 4 == 0 then error("a bug in " .. place) end end
local events = job:file_stream("in", {format = "json"})
events:map(function(e) return e.id end):to_files("copy")
local items = events:filter(function(e) bug("filter", e.id) return true end)
   :flat_map(function(e)
      local list = {}
      for i = 1, 3 do list[i] = {key = e.key, n = e.id * 10 + i} end
      return list
   end)
   :map(function(item) bug("element", item.n + 1) return item end)
items:map(function(item) bug("branch", item.n + 2) return item.n end):to_files("items")
items:map_to_pair(function(item) return item.key, item end)
   :map_with_state(function(key, item, state)
      bug("state", item.n + 3)
      state:update((state:get() or 0) + item.n)
      return {key = key, n = item.n}
   end):named("totals")
   :map(function(row) bug("after", row.n) return row.n end):to_files("out")
return job
"""

PLACES = ("filter", "element", "branch", "state", "after")


def save(place, bugs=(), padding=""):
    table = "{" + ", ".join(f"{name} = true" for name in bugs) + "}"
    place.write("job.lua", SCRIPT.replace("BUGS", table).replace("PADDING", padding))


def write(place, name, ids):
    chance = random.Random(name)
    events = [{"id": i, "key": chance.choice("abcde")} for i in ids]
    (place / "in").mkdir(exist_ok=True)
    place.write(".new", "".join(json.dumps(e) + "\n" for e in events)).rename(place / "in" / name)
    return events


def waiting(place):
    """The dead letters, as objects."""
    files = sorted((jobs.data_of(place) / "dead_letters").glob("part-*"))
    return [json.loads(line) for path in files for line in path.read_text().splitlines()]


def rows(place, folder):
    return [json.loads(line) for line in jobs.lines_out(place, folder)]


def check_as_without_bugs(place, events):
    numbers = sorted(e["id"] * 10 + i for e in events for i in (1, 2, 3))
    check_equal(sorted(rows(place, "copy")), sorted(e["id"] for e in events), "the other branch")
    check_equal(sorted(rows(place, "items")), numbers, "the items")
    check_equal(sorted(rows(place, "out")), numbers, "the rows after the state")
    totals = collections.Counter()
    for e in events:
        totals[e["key"]] += e["id"] * 30 + 6
    exported = place.run("state", "job", "--export", "-").exits(0).out
    lines = [json.loads(line) for line in exported.splitlines()]
    check_equal({s["key"]: s["value"] for s in lines if "key" in s}, dict(totals), "the state")
    check_equal(waiting(place), [], "the letters that wait")
