"""Changes of a script that the random graphs of graphs.py do not make."""
import json

import oracle
from harness import check_equal, test

SCRIPT = """local mill = require "tidemill"
local job = mill.job("job")
local records = job:file_stream("in", { format = "json" })
local function rows(name)
   return records:filter(function(r) return r.s == name end)
      :map_to_pair(function(r) return r.k, r.x end):latest():named(name)
end
BODY:map_keys(function() return "all" end):running():sum():named("total"):to_files("out")
return job
"""


def total_after(place, body, records, *words):
    """Run a script over more records. @return the last total that it or an earlier one gave"""
    place.write("job.lua", SCRIPT.replace("BODY", body))
    place.write(f"in/{place.paths}.json",
                "".join(json.dumps({"s": s, "k": k, "x": x}) + "\n" for s, k, x in records))
    place.run("run", "--once", *words, "job.lua").exits(0)
    return oracle.part_rows(place / "out")[-1][1]


@test
def a_changed_function_of_a_module_takes_back_old_rows(place):
    body = 'local rules = require "rules" rows("a"):filter(function(_, x) return rules.ok(x) end)'
    for limit, records, total in (1, [("a", 1, 2), ("a", 2, 30)], 32), (5, [("a", 3, 100)], 130):
        place.write("rules.lua", f"return {{ ok = function(x) return x > {limit} end }}")
        check_equal(total_after(place, body, records), total, "the total")


@test
def the_rows_of_removed_producers_are_withdrawn(place):
    union = 'rows("a"):union(rows("b")):union(rows("c"))'
    check_equal(total_after(place, union, [("a", 1, 1), ("c", 1, 20)]), 21, "the total")
    check_equal(total_after(place, 'rows("a")', [("a", 2, 300)], "--drop-state", "b",
                            "--drop-state", "c"), 301, "the total")
