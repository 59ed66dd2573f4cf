-- Goal: names reach the engine as lines, and wrong ones are refused. Method: scripts.
local half = require "half"

local function call(text)
   return ('values:to_sqlite { file = "f", table = "t", %s }'):format(text)
end

it("the key keeps its order, and columns are sorted", function()
   local plan = half.plan(call('key = { "b", "a" }, columns = { b = "time", a = "json" }'))
   assert.equal("b\na", plan.outputs[1].node.settings.key)
   assert.equal("json a\ntime b", plan.outputs[1].node.settings.columns)
end)

it("wrong options are refused", function()
   for text, wanted in pairs {
      ["key = {}"] = "a list of 1 to " .. half.limit("LIMIT_KEY_COLUMNS_MAX"),
      ['key = "a\\nb"'] = "a name of 1 to " .. half.limit("LIMIT_COLUMN_NAME_BYTES"),
      ["key = print"] = "key needs a name",
      ['key = { "a", "A" }'] = "twice",
      ['columns = { "a" }'] = "names with types",
      ['columns = { a = "text" }'] = 'the type of a is one of "string"',
      ['key = "k", columns = { a = "json" }'] = 'must have the key "k"',
      ['units = { a = "h" }'] = 'the unit of a is one of "days"',
      ['units = { "s" }'] = "names with units",
      ['units = { window_end = "s" }'] = "needs no unit",
      ['units = { b = "s" }, columns = { a = "time" }'] = 'must have "b" of units',
      ['missing = "keep"'] = "needs a key",
      ['key = "k", missing = "keep", nulls = "default"'] = "always NULL",
   } do
      assert.matches(wanted, half.plan_refusal(call(text)))
   end
end)
