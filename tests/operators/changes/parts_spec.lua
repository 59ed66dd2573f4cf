-- Goal: each aggregate has a tag that names its items in the store. Method: the tags of nodes.
local changing = require "changing"
local parts = require "tidemill.operators.changes.parts"

local function node_of(call) return changing.node("rows():running():" .. call) end

it("a tag has the kind and the name, so another aggregate inherits no items", function()
   assert.equal("svalue\n", parts.tags(node_of "sum()"))
   assert.equal("Mvalue\n", parts.tags(node_of "max()"))
   assert.equal("ma\ncn\n", parts.tags(node_of "summarize { n = mill.count(), a = mill.min() }"))
end)

it("a line end in a name does not end its tag", function()
   assert.equal("ca\\010b\n", parts.tags(node_of 'summarize { ["a\\nb"] = mill.count() }'))
end)

it("only aggregates with an order need the times of rows", function()
   assert.is_true(parts.use_time(node_of "last()"))
   assert.is_false(parts.use_time(node_of "min()"))
end)
