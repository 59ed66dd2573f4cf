-- Goal: a row's state ends what it has emitted, and is freed after a delete. Method: calls of the
-- stage's function.
require "half"
local fake_state = dofile "tests/operators/state/fake_state.lua"
local null = require("tidemill.values.values").null
local row_versions = require "tidemill.operators.state.row_versions"

local function new_state()
   return fake_state(row_versions.node({}, { remembers_ms = 100 }, nil, {}).fn)
end

it("a deleted row is remembered for a while, and a current one has no timer", function()
   local state = new_state()
   state.call(1, { time = 1 })
   assert.same({ "k", 7 }, state.call(1, { time = 1, value = 7 }))
   assert.is_nil(state.timer)
   assert.equal(null, state.call(5, { time = 5 })[2])
   assert.equal(105, state.timer)
   assert.same({}, state.call(105))
   assert.is_nil(state.value)
end)

it("a rank counts more than the time, and the result of an older version is ignored", function()
   local state = new_state()
   state.call(1, { time = 1, rank = "b" })
   assert.same({ "x", { "id", 7 } },
      state.call(1, { time = 1, rank = "b", id = "id", key = "x", value = 7 }))
   assert.same({}, state.call(5, { time = 5, rank = "a" }))
   assert.same({}, state.call(5, { time = 5, rank = "a", id = "id", key = "y", value = 8 }))
   assert.same({ "x", { "id" } }, state.call(6, { time = 6, rank = "c" }))
end)
