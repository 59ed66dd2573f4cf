-- Goal: changes() takes changing rows, and gives events with their time. Method: nodes.
local changing = require "changing"

it("it gives events, which keep the time of the rows", function()
   local node = changing.node("totals():changes()")
   assert.is_nil(node.changes)
   assert.is_true(node.reads_changes)
   assert.truthy(node.event)
end)

it("events are refused, with the way on", function()
   changing.is_refused("keyed:changes()", "gives events, which do not change; latest%(%)")
end)
