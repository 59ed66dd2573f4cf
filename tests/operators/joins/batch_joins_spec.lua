-- Goal: a join reads the lists of both streams, and says its own name when it refuses one. Method:
-- nodes, and the text of the loop. tests/operators/joins/batch_joins.case runs them.
local half = require "half"

local PAIRS = "values:map_to_pair(print)"

it("a join comes after a cogroup of both streams", function()
   for name, keeps in pairs {
      join = { false, false }, left_outer_join = { true, false },
      right_outer_join = { false, true }, full_outer_join = { true, true },
   } do
      local node = half.last_node(("local p = %s p:%s(p)"):format(PAIRS, name))
      assert.same({ name, "cogroup" }, { node.kind, node.input.kind })
      assert.same(keeps, { node.keeps_left, node.keeps_right })
      assert.equal(("job.lua:1: %s: works on pairs; make them with map_to_pair first, "
         .. "or with key_by"):format(name),
         half.plan_refusal(("values:%s(values)"):format(name)))
   end
end)

it("the loop makes no list of the pairs", function()
   local loop = half.loop(("local p = %s p:join(p):print()"):format(PAIRS), 4)
   assert.truthy(loop:find("m0 = join5_count(v)", 1, true), loop)
end)
