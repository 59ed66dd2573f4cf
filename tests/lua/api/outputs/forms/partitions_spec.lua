-- Goal: partition_by takes its forms, and refuses others. Method: scripts with one output. The
-- folders are tested end to end.
local half = require "half"

local function script(by) return 'values:to_files("out", { partition_by = ' .. by .. " })" end

it("takes names and functions", function()
   for by, text in pairs {
      ['"a"'] = "a", ['{ "b", { a = tostring } }'] = "b/a", ["{ a = tostring }"] = "a",
      tostring = "a function",
   } do
      assert.equal(text, half.plan(script(by)).outputs[1].node.settings.partitions)
   end
end)

it("refuses what has no names, or no order", function()
   for _, by in ipairs {
      "{}", "1", '""', "{ tostring }", "{ a = tostring, b = tostring }", '{ "a", b = tostring }',
   } do
      assert.matches("partition_by must be", half.plan_refusal(script(by)))
   end
   assert.matches("twice", half.plan_refusal(script('{ "a", "a" }')))
end)
