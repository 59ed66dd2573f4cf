-- Goal: a stage that knows only events is wrapped once something needs its withdrawals. Method: the
-- stages of scripts with a lookup.
local changing = require "changing"

local LOOKUP = ":lookup(f, { url = 'http://127.0.0.1:1/{key}', into = 'p' })"

it("a lookup of changing rows is wrapped for a stage that takes rows back", function()
   assert.equal("latest changes lookups latest changing_aggregates",
      changing.stages("rows()" .. LOOKUP .. ":running():count()"))
end)

it("the nodes are numbered in their order again", function()
   local nodes = changing.node("rows()" .. LOOKUP .. ":running():count()").job.nodes
   for id, node in ipairs(nodes) do assert.equal(id, node.id) end
end)

it("a lookup that only gives events stays as it is", function()
   assert.equal("latest lookups", changing.stages("rows()" .. LOOKUP .. ":updates()"))
end)

it("of two lookups in a row, each node still comes after its input", function()
   local nodes = changing.node("rows()" .. LOOKUP .. LOOKUP .. ":running():count()").job.nodes
   for _, node in ipairs(nodes) do assert.is_true(not node.input or node.input.id < node.id) end
end)
