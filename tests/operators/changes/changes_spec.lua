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

it("a cluster warns that it may split an update in two", function()
   local function doubts_of(head, step)
      local joined = " rows():left_outer_join(rows(), { on = 'n', as = 'm' })"
      return changing.node(head .. joined .. step).job.doubts
   end
   for _, step in ipairs { ":changes()", ":stamp('at')" } do
      assert.same({}, doubts_of("", step))
      local doubts = doubts_of("job.cluster = {}", step)
      assert.matches("in a cluster, after left_outer_join at", doubts[1] and doubts[1].text or "")
   end
end)

it("so it does if a later stage has given the rows lasting ids", function()
   local node = changing.node("job.cluster = {} rows():left_outer_join(rows(), { as = 'm' })"
      .. ":running():last():changes()")
   assert.matches("in a cluster, after left_outer_join at", (node.job.doubts[1] or {}).text or "")
end)
