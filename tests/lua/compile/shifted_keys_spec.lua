-- Goal: only keys that are shifted to another window are reported. Method: pairs of keys.
local half = require "half"

local function is_reported(left, right)
   local plan = half.plan(([[local hours = values:union(values:map("old"))
         :event_time("t"):key_by("k"):tumbling("1h"):count()
      local HOUR = 3600000
      hours:map_keys(|k, v, w| -> %s):join(hours:map_keys(|k, v, w| -> %s)):print()]])
      :format(left, right))
   return table.concat(plan.notes):find("no rows will match.*:with_previous%(") ~= nil
end

it("a shift is found in a list, in a text, and in other units", function()
   assert.is_true(is_reported("{ k.path, w.start_ms }", "{ k, 24 * HOUR + w.start_ms }"))
   assert.is_true(is_reported("k .. w.start_ms", "k .. w.end_ms"))
   assert.is_true(is_reported("w.start_ms / 1000 - 3600", "w.start_ms / 1000"))
   assert.is_true(is_reported("tostring(w.end_ms)", "tostring(w.end_ms - HOUR)"))
end)

it("keys that can be equal in one window pass", function()
   assert.is_false(is_reported("w.start_ms + HOUR", "w.start_ms + HOUR"))
   assert.is_false(is_reported("w.start_ms", "w.end_ms - HOUR"))
   assert.is_false(is_reported("math.floor(w.start_ms / HOUR)",
      "math.floor((w.end_ms - 1) / HOUR)"))
   assert.is_false(is_reported("{ k + 1, w.start_ms }", "{ k, w.start_ms }"))
   assert.is_false(is_reported("v", "v + 1"))
   assert.is_false(is_reported("k + w.start_ms", "k + w.start_ms + 1"))
end)
