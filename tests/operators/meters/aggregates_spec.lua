-- Goal: an aggregate takes its function and its options in either place, and refuses the options of
-- its siblings. Method: calls as a script makes them.
local aggregates = require "tidemill.operators.meters.aggregates"
local half = require "half"

it("options may come first", function()
   local meter = aggregates.make("rate")({ per = "1m", rolls_over_at = 10 })
   assert.is_nil(meter.fn)
   assert.equal("rate that rolls over at 10 in units of 60000 ms", aggregates.describe(meter))
end)

it("an option of another aggregate is refused", function()
   assert.matches("mill.increase: .*between",
      half.failure(aggregates.make, "increase", "v", { between = "line" }))
end)

it("a comparison is no name of a field", function()
   assert.matches("write a condition as a function",
      half.failure(aggregates.make, "time_in", "v > 1"))
end)
