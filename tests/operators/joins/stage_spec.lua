-- Goal: joins in time say what the engine must know, and hold the watermark after an outer join.
-- Method: nodes, refusals, and the text of loops. tests/operators/joins/joins.case and
-- e2e_joins.py run them.
local half = require "half"

local TIMED = "local a = values:event_time('t'):map_to_pair(print) "

it("an outer join holds the watermark", function()
   for name, holds in pairs { join = 0, left_outer_join = 1000, full_outer_join = 1000 } do
      local node = half.last_node(("%s a:%s(a, {within = '1s'})"):format(TIMED, name))
      assert.same({ name, "joins", holds }, { node.kind, node.stage, node.holds })
      assert.is_true(node.has_timers)
   end
end)

it("operators after a join have the place that stores know", function()
   local graph = require "tidemill.compile.graph"
   local node = half.last_node(TIMED .. "a:join(a, {within = '1s'}):keys()")
   assert.equal(">join>emitted>keys", graph.place_of(node):match(">join.*"))
   assert.equal(">join", graph.place_of(node.input):match(">join.*"))
end)

it("a join in time needs an end and times", function()
   for text, wrong in pairs {
      ["a:join(a, {within = 3})"] = "within",
      ["a:join(a, {within = 'soon'})"] = 'must be "forever" or a duration',
      ["a:join(a, {within = 'forever'})"] = 'within = "forever" needs until_time',
      ["a:join(a, {within = '1s', until_time = print})"] = "until_time needs",
      ["a:full_outer_join(a, {within = 'forever'})"] = "within must be finite",
   } do
      local message = half.plan_refusal(TIMED .. text)
      assert.truthy(message:find(wrong, 1, true), message)
   end
end)

it("only an inner join drops the records without a match", function()
   for name, drops in pairs { join = true, left_outer_join = false, right_outer_join = false } do
      local node = half.last_node(("%s a:%s(a, {within = '1s'})"):format(TIMED, name))
      assert.same({ true, drops }, { node.joins_sides, node.drops_unmatched })
   end
end)
