-- Goal: join_latest gets the row of an event, in v2 without placeholders. Method: bare events.
require "half"
local versions = require "tidemill.operators.changes.debezium.versions"

local NODE = { line = "job.lua:1", converts = true }

it("a delete has no row", function()
   assert.is_nil(versions.make({}, NODE).row_of({ op = "d", before = { id = 1 } }, true))
end)

it("a placeholder gets the value of the last version", function()
   local names = versions.finder(NODE) { id = 1, body = "__debezium_unavailable_value" }
   local row = { id = 1 }
   versions.filler(NODE)(1, row, names, { id = 1, body = "text" }, true)
   assert.same({ id = 1, body = "text" }, row)
end)
