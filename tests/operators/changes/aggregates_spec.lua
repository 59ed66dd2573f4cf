-- Goal: aggregates of changing rows get the stage that takes rows back, and their results change
-- for as long as the rows do. Method: nodes. Their rows: the random graphs of ./run.
local aggregates = require "tidemill.operators.changes.aggregates"
local changing = require "changing"

it("only aggregates of changing rows take rows back", function()
   assert.equal("changing_aggregates", changing.node("rows():running():max()").stage)
   assert.equal("changing_aggregates", changing.node("counts():tumbling('1h'):sum()").stage)
   assert.equal("changing_sessions", changing.node("counts():session('1h'):sum()").stage)
   assert.is_nil(changing.node("closed():tumbling('1h'):sum()").reads_changes)
end)

it("a window corrects its results for as long as its rows change", function()
   assert.equal(3600e3, changing.node("counts():tumbling('1h'):sum()").changes.for_ms)
   assert.equal(math.huge, changing.node("rows():tumbling('1h'):sum()").changes.for_ms)
   assert.is_nil(changing.node("updated():tumbling('1h'):sum()").changes)
end)

it("only a chain that an earlier version accepted has a former stage", function()
   assert.truthy(changing.node("updated():tumbling('1h'):sum()").former_stage)
   assert.is_nil(changing.node("counts():tumbling('1h'):sum()").former_stage)
end)

it("ttl has no effect, and the script is told", function()
   changing.is_refused("rows():running { ttl = '1h' }:sum()", "ttl has no effect")
   assert.truthy(changing.notes("totals():running { ttl = '1h' }:sum()"):find "ttl has no effect")
end)

it("a window waits for the watermark, unless it gives updates", function()
   local function waits(text) return aggregates.describe(changing.node(text)).settings.waits end
   assert.is_true(waits "rows():tumbling('1h'):sum()")
   assert.is_false(waits "rows():tumbling('1h', { emit = 'update' }):sum()")
   assert.is_false(waits "rows():running():sum()")
end)
