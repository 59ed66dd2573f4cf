-- Goal: C keeps the records of top, and is called only for those that may stay.
-- Method: the text of loops.
local half = require "half"

local RUNNING = "values:map_to_pair(print):running():"

local function has(call, wanted)
   local text = half.loop(RUNNING .. call .. ":print()")
   assert.truthy(text:find(wanted, 1, true), text)
end

it("a record goes to C if its score is not below those of a full list", function()
   has("top(3, 'price')", "if s.kind == 0 or z >= s.num then rank")
   has("top(3)", "if type(z) ~= 'number' or z ~= z then z, rest = to_rank(z, ")
end)

it("with ties Lua keeps them, and in sessions C does", function()
   local function loop_of(call)
      return half.loop("values:event_time(print):map_to_pair(print):" .. call .. ":print()")
   end
   assert.falsy(loop_of("running():top(3, print, {ties = true})"):find("rank", 1, true))
   assert.truthy(loop_of("session('1s'):top(3)"):find("rank", 1, true))
end)
