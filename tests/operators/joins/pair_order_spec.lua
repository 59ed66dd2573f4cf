-- Goal: only the stages that get the pairs of a join in its own order decide that order.
-- Method: plans. joins.case and e2e_pair_order.py have the rows.
local half = require "half"

local JOIN = "local a = values:event_time('t'):key_by('k') local p = a:join(a, {within = '1s'}) "

---@param text string
---@return table kinds of the first readers, by their order
local function readers_of(text)
   local plan, kinds = half.plan(JOIN .. text), {}
   local pair_order = require "tidemill.operators.joins.pair_order"
   for order, node in pairs(pair_order.readers(plan.stages[1].node)) do kinds[order] = node.kind end
   return kinds
end

it("an output is no reader", function()
   assert.same({}, readers_of("p:keys():to_stdout()"))
end)

it("a stage with an order hides those after it", function()
   assert.same({ time = "in_time_order" },
      readers_of("p:in_time_order():keys():drop_duplicates(print):to_stdout()"))
   assert.same({ arrival = "drop_duplicates" },
      readers_of("p:keys():drop_duplicates(print):key_by(print):in_time_order():to_stdout()"))
end)

it("join_latest goes by time", function()
   assert.same({ time = "join_latest" }, readers_of("a:join_latest(p):keys():to_stdout()"))
end)

it("a stage that depends on batches asks for no order", function()
   assert.same({ any = "count" }, readers_of("p:count():to_stdout()"))
end)

it("a stage without an order passes the pairs on", function()
   assert.same({ any = "repartition", arrival = "drop_duplicates" },
      readers_of("p:repartition(2):keys():drop_duplicates(print):to_stdout()"))
end)
