-- Goal: tallies are exact while small, and merge without regard to order. Method: known ranges.
require "half"
local tallies = require "tidemill.api.questions.tallies"

local function of_range(from, to)
   local t = tallies.new()
   for i = from, to do tallies.add(t, i) end
   return t
end

it("few values are counted exactly", function()
   assert.same({ 4096, false }, { tallies.distinct(of_range(1, 4096)) })
end)

it("two tallies give the estimate of one", function()
   local merged, whole = of_range(1, 3000), of_range(1, 50000)
   tallies.merge(merged, of_range(3001, 50000))
   assert.same(whole, merged)
   assert.near(50000, tallies.distinct(merged), 2500)
end)
