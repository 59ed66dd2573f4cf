-- Goal: only a tumbling window without fill gives a row as soon as it is complete. Method: the text
-- of the loop after the window.
local half = require "half"

local function waits_for_complete(window)
   local text = half.loop(("values:event_time('t'):key_by('k'):%s:increase():print()")
      :format(window), 3)
   return text:find('v["(complete)"] == 0', 1, true) ~= nil
end

it("other windows go by the watermark, or give each update", function()
   assert.is_true(waits_for_complete "tumbling('1m')")
   for _, window in ipairs { "tumbling('1m', { fill = 0 })", "tumbling('1m', { emit = 'update' })",
      "sliding('2m', '1m')", "running()" } do
      assert.is_false(waits_for_complete(window), window)
   end
end)
