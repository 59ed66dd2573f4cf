-- Goal: mill.previous is an aggregate only after over(). Method: the refusals of scripts.
local half = require "half"

it("other windows refuse it, and name with_previous", function()
   local refusal = half.plan_refusal(
      "values:event_time('t'):key_by('k'):tumbling('1m'):summarize { p = mill.previous() }:print()")
   assert.truthy(refusal:find(":with_previous() after the aggregate", 1, true), refusal)
end)

it("it takes no distance", function()
   local refusal = half.plan_refusal(
      "values:event_time('t'):key_by('k'):over('1m'):summarize { p = mill.previous('n', 2) }")
   assert.truthy(refusal:find("takes one field, or one function", 1, true), refusal)
end)
