-- Goal: records pass the stage only if the window has other aggregates. Method: its settings.
local half = require "half"
local readings = require "tidemill.operators.meters.readings"

local function settings_of(row)
   local plan = half.plan(("values:event_time('t'):key_by('k'):tumbling('1m'):summarize %s:print()")
      :format(row))
   return readings.describe(plan.stages[1].node, plan).settings
end

it("records are passed on only for other aggregates", function()
   assert.is_false(settings_of("{ a = mill.increase() }").passes_records)
   assert.is_true(settings_of("{ a = mill.increase(), n = mill.count() }").passes_records)
end)

it("a rebuild reads further back than max_gap", function()
   assert.equal(5001, settings_of("{ a = mill.rate { max_gap = '5s' } }").memory_ms)
end)
