-- Goal: a captured table that a function only may change gets its warning once it has changed, and
-- no earlier. Method: a plan of one function, which is also its only loop.
local half = require "half"
local doubts = require "tidemill.api.doubts"
local watch = require "tidemill.compile.watch"

local WRITES = "return function(own, k, v) local s = own or { t = T } s.t[k] = v return 1, 2 end"

--- Returns the warnings after the calls, each of which is a list of arguments.
local function warnings(members, calls)
   local f = half.as_script(("local T = %s %s"):format(members, WRITES))
   local say, said, loops = doubts.say, {}, { f, false }
   watch.wrap({ operators = { { label = "map", node = { fn = f } } } }, loops)
   function doubts.say(_, text) said[#said + 1] = text end
   for _, call in ipairs(calls) do assert.same({ 1, 2 }, { loops[1](unpack(call, 1, 3)) }) end
   doubts.say = say
   assert.is_false(loops[2])
   return said
end

it("a member that is added, changed or removed is told of once", function()
   for _, call in ipairs { { nil, "b", 1 }, { nil, "a", 2 }, { nil, "a", nil } } do
      local said = warnings("{ a = 1 }", { call, call })
      assert.equal(1, #said)
      assert.matches('map writes into the captured variable "T"', said[1], 1, true)
   end
end)

it("a write to another table, or of the same value, is not", function()
   assert.same({}, warnings("{ a = 1, b = 0 / 0 }", { { { t = {} }, "a", 2 }, { nil, "a", 1 } }))
end)

it("a large table is compared only now and then", function()
   local large, calls = "{} for i = 1, 6400 do T[i] = i end", { { nil, 1, 1 } }
   for i = 2, 50 do calls[i] = { nil, 1, 0 } end
   assert.same({}, warnings(large, calls))
   for i = 51, 110 do calls[i] = { nil, 1, 0 } end
   assert.equal(1, #warnings(large, calls))
end)
