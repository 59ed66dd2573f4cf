-- Goal: an alert pays only for the functions that it has. Method: the text of the loops.
local half = require "half"

local function loop_of(given)
   return half.loop("values:event_time('t'):key_by(print):alert{" .. given .. "}:print()", 2)
end

it("constant durations need no cells for answers", function()
   assert.is_nil(loop_of("when = 'bad', hold = '1m', silent_after = '1h'"):find("told", 1, true))
end)

it("a key is made only if a function of a duration takes it", function()
   assert.is_nil(loop_of("silent_after = function(v) return v end"):find("key_of", 1, true))
   assert.is_truthy(loop_of("silent_after = function(_, k) return k end"):find("key_of", 1, true))
end)
