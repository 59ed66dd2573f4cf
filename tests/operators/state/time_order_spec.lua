-- Goal: in the order of time a stage refuses late records, and gets the others with their time; its
-- loop asks C for each group. Method: the text of the loops.
local half = require "half"

local SORTED = "values:event_time('t'):key_by(print):in_time_order():print()"

it("late records are refused, and the others come with their time", function()
   local text = half.loop(SORTED, 1)
   assert.truthy(text:find("needed_ms then", 1, true), text)
   assert.truthy(text:find("timed%d+%(k%d+, v%d+, time%d+, i%)"), text)
end)

it("the loop ends when C has no more groups", function()
   assert.truthy(half.loop(SORTED, 2):find(
      "if not C.mill_call_next(call, i) then ctl.n = i return end local g = groups[i]", 1, true))
end)
