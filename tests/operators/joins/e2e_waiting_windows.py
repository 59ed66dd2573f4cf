"""A join of the windows of two sources holds the earlier side. An edit rebuilds what it holds."""
import json

import pytest

import oracle
from harness import check_equal

SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("job")
local function last(name)
   return job:file_stream(name, { format = "json" }):event_time("t", { unit = "ms", idle = "forever" })
      :key_by("k"):tumbling("1s"):last():named(name .. "_last")
end
last("a"):join(last("b"), { on = "FIELD", as = "m" }):named("j")
   :map(|k, row| -> { k, row.m.k }):to_files("out")
return job
"""


@pytest.mark.gate
def test_an_edit_of_on_rebuilds_the_rows_that_wait(place):
    def run(field, *options):
        place.write("job.lua", SCRIPT.replace("FIELD", field))
        place.run("run", "--once", *options, "job.lua").exits(0)

    place.write("a/1.json", '{"k":"o","x":1,"y":2,"t":1000}\n{"k":"p","x":0,"y":0,"t":9000}\n')
    place.write("b/1.json", '{"k":1,"t":1000}\n{"k":2,"t":1000}\n')
    run("x", "--keep-open")
    run("y")
    rows = [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]
    check_equal(rows, [["o", 2]], "the rows")
