-- Goal: each step that compares a column is found. Method: plans; test_follow_keys.py has a server.
local half = require "half"

local function doubts_of(steps)
   local plan = half.plan('local db = job:postgres { url = "postgres:///d" } local known = {} '
      .. 'db:table("t"):' .. steps .. ":print()", nil, 2)
   local found = {}
   for i, one in ipairs(plan.case_doubts) do found[i] = one.node.kind .. one.column.name end
   return table.concat(found, " ")
end

it("finds a comparison in the step that has it", function()
   for steps, wanted in pairs {
      ['filter(|_, r| -> r.a == "x"):map_values("b")'] = "filter.a",
      ['map_values("a"):filter(|_, a| -> known[a])'] = "filter.a",
      ['map_values(|r| -> r.a ~= r.b and 1 or 2):filter(|_, n| -> n > 1)'] =
         "map_values.a map_values.b",
      ['filter(|k| -> k == "x")'] = "filter#",
      ['filter(function(_, r) for _, v in pairs(r) do return v == "x" end end)'] = "filter*",
      ['filter(|_, r| -> mill.lower(r.a) == "x" and r.b ~= nil and r.c ~= "")'] = "",
   } do
      assert.equal(wanted, doubts_of(steps), steps)
   end
end)

it("finds the same comparison in each branch", function()
   local step = 'filter(|_, r| -> r.a == "x")'
   assert.equal("filter.a filter.a", doubts_of(step .. ':print() db:table("t"):' .. step))
end)

it("finds a comparison in a function of an output", function()
   for steps, wanted in pairs {
      ['to_kafka { brokers = "b", topic = |_, r| -> r.a == "x" and "t" or "u" }'] = "to_kafka.a",
      ['to_kafka { brokers = "b", topic = |_, r| -> r.a:lower() == "x" and "t" or "u" }'] = "",
      ['values():updates():to_files("o", { partition_by = { { p = |r| -> known[r.a] } } })'] =
         "to_files.a",
      ['values():updates():for_each_batch(function(rows) for _, r in ipairs(rows:collect()) do '
         .. 'if r.a == "x" then print(r.b) end end end)'] = "for_each_batch.a",
   } do
      assert.equal(wanted, doubts_of(steps .. ' db:table("t")'), steps)
   end
end)
