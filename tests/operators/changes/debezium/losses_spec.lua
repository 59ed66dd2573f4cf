-- Goal: only an update or a delete without the old row is partial. Method: bare events.
-- losses.case has the warnings.
require "half"
local losses = require "tidemill.operators.changes.debezium.losses"

local is_partial = losses.make({}, { line = "job.lua:1" }).is_partial

it("an event with a new row, or with all of the old one, is whole", function()
   assert.is_false(is_partial { op = "c" })
   assert.is_false(is_partial { op = "r" })
   assert.is_false(is_partial { op = "u", before = { a = ("x"):rep(900) } })
   assert.is_false(is_partial { op = "d", before = { a = ("x"):rep(900) } })
end)

it("the delete of a wide row is partial, although it names all columns", function()
   local before = { id = 1 }
   for i = 1, 100 do before["column" .. i] = "" end
   assert.is_true(is_partial { op = "d", before = before })
   assert.is_true(is_partial { op = "u" })
end)
