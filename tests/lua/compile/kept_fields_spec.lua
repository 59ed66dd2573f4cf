-- Goal: jobs in which the analysis may not hold keep whole rows. Method: plans.
local changing = require "changing"
local graph = require "tidemill.compile.graph"
local kept_fields = require "tidemill.compile.kept_fields"

local HELPER = "local function read(v) return v.left.a end "
local JOIN = "rows():join(rows()):map_values(v -> read(v))"

it("a helper must not be replaced while the job runs", function()
   assert.equal("left {a}, right {}", changing.kept_fields(HELPER .. JOIN))
   assert.equal("whole", changing.kept_fields(
      HELPER .. "values:filter(function() read = f end):to_files('x') " .. JOIN))
end)

it("a cluster keeps whole rows", function()
   local plan = changing.plan(HELPER .. JOIN .. ":to_stdout()")
   local join = plan.stages[3].node
   assert.truthy(join.kept_fields)
   plan.cluster = {}
   kept_fields.plan(plan, graph.find_readers(plan.job, graph.find_needed(plan.job)), plan.job)
   assert.is_nil(join.kept_fields)
end)
