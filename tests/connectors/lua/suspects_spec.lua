-- Goal: only a row that was taken after a rejection is a witness. Method: examples.
local suspects = require "tidemill.connectors.lua.suspects"

it("a success before the rejection is no witness, and a second rejection keeps one", function()
   local s = suspects.new()
   s:note_take()
   s:add { 1, 5 }
   assert.is_false(s:has_witness { 1, 5 })
   s:note_take()
   s:add { 1, 5 }
   assert.same({ true, false }, { s:has_witness { 1, 5 }, s:has_witness { 2, 5 } })
   s:acquit()
   assert.is_false(s:has_witness { 1, 5 })
end)

it("rows that are settled or dropped make room", function()
   local s = suspects.new()
   for n = 1, suspects.ROWS_MAX do s:add { n % 2, n } end
   assert.is_true(s:is_full())
   s:remove { 1, 1 }
   s:forget_before(1)
   assert.equal(suspects.ROWS_MAX / 2 - 1, s.count)
end)
