-- Goal: edits and retries reach the right command, and a wrong call changes nothing.
local half = require "half"
require "fake_engine"
local edits = require "tidemill.tools.attached.edits"

local f, ran
before_each(function()
   f, ran = {}, nil
   edits.add(f, "d", function(...) ran = { ... } end)
end)

it("runs the commands", function()
   f.export_state("a.jsonl")
   assert.same({ "state", { export = "a.jsonl" }, 0 }, ran)
   f.retry { check = true }
   assert.same({ "retry", { check = true }, 0 }, ran)
end)

it("shows the right form of a call", function()
   assert.matches("delete_state removes", half.failure(f.set_state, "total", "ann"))
   assert.matches("write delete_state", half.failure(f.delete_state, "total"))
   assert.matches("write import_state", half.failure(f.import_state))
   assert.matches("write retry", half.failure(f.retry, "map"))
   assert.is_nil(ran)
end)

it("refuses edits in a cluster", function()
   edits.refuse_in_cluster(f, { in_cluster = function() return true end })
   assert.matches("input record", half.failure(f.import_state, "a.jsonl"))
   assert.matches("backup", half.failure(f.export_state, "a.jsonl"))
end)
