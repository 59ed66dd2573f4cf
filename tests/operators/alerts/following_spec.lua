-- Goal: only an alert that may ask the clock notes when to wake. Method: the text of the loops.
-- clock.case and durations.case have what the keys then do.
local half = require "half"

local function wakes(before, when, after)
   local script = ("%s values:key_by(print):alert{when = %s}:print() %s")
      :format(before, when, after)
   return half.loop(script, 2):find("clock_due", 1, true) ~= nil
end

it("a plain condition does not wake", function()
   assert.is_false(wakes("", "function(v) return v > 1 end", ""))
end)

it("a helper that the script defines after the alert does", function()
   assert.is_true(wakes("local due", "function(v) return due(v) end",
      "function due(v) return mill.passed(v) end"))
end)
