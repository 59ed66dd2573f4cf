-- Goal: a trace is found in a function that the function of a segment's stage calls.
-- Method: a loop that runs often enough.
local half = require "half"
local segment_code = require "tidemill.tools.segment_code"

it("a segment has pieces once a function that it reaches is compiled", function()
   local f = half.as_script [[
      local function sum() local n = 0 for i = 1, 1000 do n = n + i end return n end
      return function() return sum() + 1 end]]
   local plan = { stages = { { node = { fn = f } } } }
   local segment = { input = { kind = "groups", from = 1 }, operators = {}, terminal = {} }
   assert.is_false(segment_code.has_pieces(plan, segment))
   half.compile_afresh(function() for _ = 1, 3 do f() end end)
   assert.is_true(segment_code.has_pieces(plan, segment))
end)
