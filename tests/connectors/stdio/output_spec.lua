-- Goal: print and to_stdout pass on what they were told, and refuse the rest. Method: scripts with
-- one output; its node, or the words of the refusal.
local half = require "half"

local function node_of(text) return half.plan("values:" .. text).outputs[1].node end
local function refusal(text)
   return half.plan_refusal("values:" .. text):match("^job.lua:1: (.*)$")
end

it("print shows 10 rows, or from 1 to a million", function()
   assert.equal(10, node_of("print()").settings.rows)
   for _, n in ipairs { 1, 1e6 } do
      assert.equal(n, node_of(("print(%d)"):format(n)).settings.rows)
   end
   for _, wrong in ipairs { "0", "-1", "1.5", "1000001", '"3"', "0/0", "1/0" } do
      local shown = wrong:find("/") and tostring(loadstring("return " .. wrong)()) or wrong
      assert.equal("print: needs how many rows: a whole number from 1 to 1000000, not " .. shown,
         refusal(("print(%s)"):format(wrong)))
   end
end)

it("to_stdout writes JSON or text", function()
   assert.equal("json", node_of("to_stdout()").format)
   assert.equal("text", node_of('to_stdout { format = "text" }').format)
   assert.matches("^to_stdout: unknown option \"roll\"; known are: columns, decimal, ",
      refusal('to_stdout { roll = "1m" }'))
end)
