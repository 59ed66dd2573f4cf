-- Goal: the loop after drop_duplicates calls no function and makes no key, and keeps the records'
-- time. Method: the text of the loop. tests/e2e/test_expiring.py checks the rows.
local half = require "half"

local function loop_after(script)
   for i, segment in ipairs(half.plan(script).segments) do
      if segment.input.kind == "groups" then return half.loop(script, i) end
   end
end

it("a record that goes on needs no call and no key", function()
   local text = loop_after("values:drop_duplicates('id', {within = '1h'}):print()")
   assert.truthy(text:find("value_of(c)", 1, true), text)
   assert.falsy(text:find("with_state", 1, true) or text:find("key_of(", 1, true), text)
   assert.falsy(text:find("g.start_ms", 1, true), text)
end)

it("it keeps its time, also if keys are kept for ever", function()
   local script = "values:event_time('t'):drop_duplicates('id'):key_by('k'):tumbling('1m')"
      .. ":count():print()"
   assert.truthy(loop_after(script):find("local tm = g.start_ms", 1, true))
end)
