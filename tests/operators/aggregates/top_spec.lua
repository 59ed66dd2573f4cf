-- Goal: top says how many rows it can give; only records that are among the largest are packed.
-- Method: nodes, refusals, and the text of the loop.
local half = require "half"

it("there are 1 to a million rows", function()
   for _, n in ipairs { 1, 1e6 } do
      assert.equal(n, half.last_node(("values:top(%d, print)"):format(n)).n)
   end
   for _, wrong in ipairs { "0", "-1", "1.5", "1000001", '"3"', "0/0", "1/0" } do
      local shown = wrong:find("/") and tostring(loadstring("return " .. wrong)()) or wrong
      assert.equal("job.lua:1: top: needs how many: a whole number from 1 to 1000000, not "
         .. shown, half.plan_refusal(("values:top(%s, print)"):format(wrong)))
   end
end)

it("a record is packed if it is among the largest now", function()
   local text = half.loop("values:top(3, print):print()")
   assert.truthy(text:find(
      "if C.mill_top_wants(top1, score) then top1_put(score, rest, r, nil, i) end", 1, true))
end)
