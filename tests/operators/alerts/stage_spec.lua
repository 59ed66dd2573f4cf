-- Goal: an alert has a loop for verdicts only if it has `when`, and that loop makes a key or a
-- window only for functions that take it. Method: the text of the loops.
local half = require "half"

local TIMED = "values:event_time('t'):key_by(print)"

local function has(text, part) return text:find(part, 1, true) ~= nil end

it("without when, only rows become Lua values", function()
   local text = half.loop(TIMED .. ":alert{silent_after = '1m'}:print()", 2)
   assert.is_true(has(text, "alert_row("), text)
end)

it("a function that takes no key gets none", function()
   local text = half.loop(TIMED .. ":alert{when = function(v) return v end}:print()", 2)
   assert.is_true(has(text, "is1 = f5(v, nil)") and not has(text, "key_of"), text)
end)

it("each function gets the window if it takes it", function()
   local text = half.loop(TIMED .. ":tumbling('1m'):count():alert{when = function(v) end, "
      .. "clear = function(v, k, w) end}:print()", 3)
   assert.is_true(has(text, "is1 = f6(v, k)"), text)
   assert.is_true(has(text, "(v, k, window5(k, g.start_ms, g.end_ms, nil))"), text)
end)
