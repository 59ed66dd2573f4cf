-- Goal: late_records reads each input of the stages that refuse late records, and no other. Method:
-- the nodes of scripts. The rows: tests/operators/windows/late_records.case.
local half = require "half"

local HEAD = 'local keyed = job:queue_stream({}):event_time("t"):key_by("k") keyed:'

it("it reads the inputs of the stages that judge records", function()
   for text, wanted in pairs {
      ["tumbling('1m', { fill = 0 }):count():top_keys(1)"] = "tumbling_count",
      ["join(keyed, { within = '1m' }):session('1m'):count()"] = "join join session_count",
      ["latest():updates():in_time_order()"] = "in_time_order",
   } do
      local plan, found = half.plan(HEAD .. text .. ":late_records():print()"), {}
      for _, operator in ipairs(plan.operators) do
         if operator.node.late_for then found[#found + 1] = operator.node.late_for.kind end
      end
      assert.equal(wanted, table.concat(found, " "))
   end
end)
