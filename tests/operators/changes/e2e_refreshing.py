"""Changes of a script that the random graphs of graphs.py do not make."""
import json

import pytest

import oracle
from harness import check_equal, wait_until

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


def test_a_changed_function_of_a_module_takes_back_old_rows(place):
    body = 'local rules = require "rules" rows("a"):filter(function(_, x) return rules.ok(x) end)'
    for limit, records, total in (1, [("a", 1, 2), ("a", 2, 30)], 32), (5, [("a", 3, 100)], 130):
        place.write("rules.lua", f"return {{ ok = function(x) return x > {limit} end }}")
        check_equal(total_after(place, body, records), total, "the total")


@pytest.mark.gate
def test_the_rows_of_removed_producers_are_withdrawn(place):
    union = 'rows("a"):union(rows("b")):union(rows("c"))'
    check_equal(total_after(place, union, [("a", 1, 1), ("c", 1, 20)]), 21, "the total")
    check_equal(total_after(place, 'rows("a")', [("a", 2, 300)], "--drop-state", "b",
                            "--drop-state", "c"), 301, "the total")


def test_a_reload_is_not_refused_for_rows_of_the_old_script(place):
    """The function after the join needs a new field, which the stored rows lack."""
    def body(field, factor):
        side = f":map_values(function(x) return {{ {field} = {factor} * x }} end)"
        return (f'rows("a"){side}:join(rows("b"){side})'
                f":map_values(function(v) return v.left.{field} + v.right.{field} end)")

    def wait_for(total):
        wait_until(lambda: oracle.part_rows(place / "out")[-1][1] == total, f"a total of {total}")

    total_after(place, body("x", 1), [("a", 1, 1), ("b", 1, 20)])
    place.start("run", "--option", "batch=50ms", "job.lua")
    place.write("in/later.json", '{"s": "a", "k": 1, "x": 2}\n')
    wait_for(22)
    place.write("job.lua", SCRIPT.replace("BODY", body("twice", 2)))
    place.run("reload", "job").exits(0)
    wait_for(44)


@pytest.mark.gate
def test_rows_that_fail_again_in_a_refresh_are_a_share_of_all_rows(place):
    """They are far more than the one record of that batch."""
    def body(factor):
        return f'rows("a"):map_values(function(x) return assert(x > 0) and x * {factor} end)'

    records = [("a", k, k % 50 and 1) for k in range(10000)]
    check_equal(total_after(place, body(1), records), 9800, "the total")
    check_equal(total_after(place, body(2), [("a", -1, 1)]), 19602, "the total")


@pytest.mark.gate
def test_many_rows_of_a_refresh_do_not_hide_records_that_fail(place):
    def body(factor):
        return f'rows("a"):map_values(function(x) return assert(x > 0) and x * {factor} end)'

    total_after(place, body(1), [("a", k, k % 1000 and 1) for k in range(10000)])
    place.write("job.lua", SCRIPT.replace("BODY", body(2)))
    place.write("in/later.json", '{"s": "a", "k": -1, "x": 1}\n' * 200 + "{\n" * 200)
    place.run("run", "--once", "job.lua").exits(1).says("200 of 400 records")


@pytest.mark.gate
def test_a_window_that_comes_again_replaces_its_pairs_in_a_join(place):
    """The join still has the window's first result, which nothing takes back."""
    body = ('records:filter(function(r) return r.s == "a" end)'
            ':event_time("k", { max_delay = "0s" }):named("time")'
            ':map_to_pair(function(r) return 1, r.x end):tumbling("1s", { emit = "update" }):sum()'
            ':map_to_pair(function(k, x) return k, x end)'
            ':join(rows("b")):map_values(function(v) return v.left * v.right end)')
    check_equal(total_after(place, body, [("b", 1, 1), ("a", 500, 1)]), 1, "the total")
    check_equal(total_after(place, body, [("a", 5000, 20)]), 21, "the total")
    check_equal(total_after(place, body, [("a", 9000, 300)]), 321, "the total")
    check_equal(total_after(place, body, [("a", 600, 4000)], "--reset-time", "time"), 4320,
                "the total")


@pytest.mark.gate
def test_a_row_that_an_edit_deleted_comes_back_in_the_refresh(place):
    """It is new to its producer, but not to the ledger."""
    check_equal(total_after(place, 'rows("a")', [("a", "x", 1), ("a", "y", 20)]), 21, "the total")
    place.run("state", "job", "a", "x", "--delete").exits(0)
    check_equal(total_after(place, 'rows("a")', [("a", "x", 300)]), 320, "the total")
