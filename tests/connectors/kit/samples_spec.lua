-- Goal: the rows that the kit makes have the shape of the test's own. Method: examples.
require "half"
local samples = require "tidemill.connectors.kit.samples"

it("more rows differ in the fields that tell rows apart, and in no other", function()
   local rows = { { "a", { id = 1, kind = "x" } }, { "b", { id = 2, kind = "x" } } }
   assert.same({ "a3", { id = 4, kind = "x" } }, samples.multiply(rows, 3)[3])
   assert.same({ 6, 7 }, samples.multiply({ 5, 9 }, 2))
   assert.is_nil(samples.multiply({ { on = true }, { on = false } }, 3))
end)

it("only words get the hard text", function()
   local rows = { { day = "2024-05-01", note = "paid" }, { note = "due" } }
   assert.same({ { day = "2024-05-01", note = "paid" .. samples.HARD_TEXT }, rows[2] },
      samples.harden(rows))
   assert.is_nil(samples.harden { 1, 2 })
end)

it("dense ids get gaps in place, and come back", function()
   local records = { { id = 1 }, { id = 2 }, { id = 3 }, { id = 4 }, { id = 5 } }
   local undo = samples.spread(records)
   assert.same({ 97, 110, false }, { records[1].id, records[5].id, samples.are_dense(records) })
   undo()
   assert.is_true(samples.are_dense(records))
end)
