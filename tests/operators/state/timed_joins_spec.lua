-- Goal: join_latest and drop_duplicates say what they need. Method: refusals.
-- tests/operators/joins/joins.case runs them.
local half = require "half"

local TIMED = "local a = values:event_time('t'):map_to_pair(print) "

it("they need times and records", function()
   for text, wrong in pairs {
      ["a:join_latest(values:map_to_pair(print))"] = "both streams need event_time()",
      ["a:drop_duplicates()"] = "works on records",
      ["values:drop_duplicates('id', {within = 'soon'})"] = 'must be "forever" or a duration',
   } do
      local message = half.plan_refusal(TIMED .. text)
      assert.truthy(message:find(wrong, 1, true), message)
   end
end)
