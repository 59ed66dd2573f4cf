-- Goal: a key shows its newest row, and has no state without rows. Method: calls of the stage's
-- function.
require "half"
local fake_state = dofile "tests/operators/state/fake_state.lua"
local newest_row = require "tidemill.operators.state.newest_row"
local null = require("tidemill.values.values").null

it("rows of one time go by their id, and only a change of the newest is emitted", function()
   local state = fake_state(newest_row.node({ node = {} }).fn)
   assert.same({ "k", 2 }, state.call(1, { "b", 2 }))
   assert.same({}, state.call(1, { "a", 1 }))
   assert.same({ "k", 3 }, state.call(2, { "0", 3 }))
   assert.same({}, state.call(3, { "b" }))
   assert.same({ "k", 1 }, state.call(3, { "0" }))
   assert.equal(null, state.call(4, { "a" })[2])
   assert.is_nil(state.value)
end)
