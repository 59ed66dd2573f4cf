-- Goal: latest() learns how far apart its versions must be to hide a problem. Method: its node.
-- tests/operators/changes/clock.case has the warnings.
local half = require "half"
local inputs = require "tidemill.api.inputs"

local function judged_ms(steps)
   local last = half.last_node('local rows = values:event_time("t"):key_by("k"):latest() ' .. steps)
   local latest = inputs.find(last, "judged_ms")[1]
   return latest and latest.judged_ms
end

it("takes the shortest hold, and at least a minute", function()
   assert.equal(60000, judged_ms 'rows:alert { when = "bad", hold = "5s" }')
   assert.equal(600000, judged_ms [[rows:alert { when = "bad", hold = "10m" }
      rows:alert { when = "bad", hold = "1h" }]])
end)

it("takes no hold that counts from a time in the row", function()
   assert.equal(60000, judged_ms 'rows:alert { when = "bad", hold = "1h", since = "at" }')
end)

it("does not watch for silence, or through an aggregate", function()
   assert.is_nil(judged_ms 'rows:alert { silent_after = "1h" }')
   assert.is_nil(judged_ms 'rows:running():count():alert { when = function(n) return n > 1 end }')
end)
