-- Goal: only the first window asks for a key's zone; by_window takes the bounds that results have.
-- Method: the text of the loops.
local half = require "half"

local JOB = 'values:event_time("t"):key_by("k"):tumbling("1d", { zone = tostring }):count()'
   .. ":by_window():sum():print()"

it("a record's pane comes from its key's zone, and a result's from its bounds", function()
   assert.matches("local period = key_period%d+%(%(zone%d+%(", (half.loop(JOB, 1)))
   assert.matches("check_zone%d+%(g, k, ws, we%)", (half.loop(JOB, 2)))
   assert.matches("local p = we - (we - ws) / 60000", half.loop(JOB, 2), 1, true)
   assert.is_nil(half.loop(JOB, 3):find("zone"))
end)
