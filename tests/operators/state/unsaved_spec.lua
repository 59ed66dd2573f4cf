require "half"
local abi = require "tidemill.abi"
local doubts = require "tidemill.api.doubts"
local unsaved = require "tidemill.operators.state.unsaved"

--- The warnings for some calls, if the state {n = 1} is stored as other bytes than it packs to.
local function count_warnings(size, ...)
   local say = stub(doubts, "say")
   local check = unsaved.make("step", abi.new_buffer(2 ^ 20), function() return { n = 1 } end)
   local group = { state = { ptr = ("x"):rep(size), len = size } }
   for _, value in ipairs { ... } do check(group, value) end
   say:revert()
   return #say.calls
end

it("warns once of a table that differs from the stored one", function()
   assert.equal(0, count_warnings(9, { n = 1 }, { n = 1 }))
   assert.equal(1, count_warnings(9, { n = 1 }, { n = 2 }, { n = 3 }))
   assert.equal(1, count_warnings(9, { n = 1, f = print }))
end)

it("samples a large state", function()
   assert.equal(0, count_warnings(2048, { n = 1 }, { n = 2 }))
   assert.equal(1, count_warnings(2048, { n = 1 }, { n = 2 }, { n = 2 }))
end)
