-- Goal: per_batch() costs nothing. Method: plans with and without it. per_batch.case has its rules.
local half = require "half"

it("it adds no operator, so C still counts lines without a loop", function()
   local with = half.plan "lines:per_batch():count():print()"
   assert.equal(#half.plan("lines:count():print()").operators, #with.operators)
   assert.is_true(with.segments[1].native)
end)

it("of changing rows, it takes the new versions", function()
   assert.equal("updates", half.last_node('values:key_by("k"):latest():per_batch()').kind)
end)
