require "half"
local within = require "tidemill.operators.joins.within"

it("gives each side the time for which it can still find a partner", function()
   assert.same({ 1000, 1000 }, within.check("join", "1s"))
   assert.same({ 600000, 0 }, within.check("join", { "0s", "10m" }))
   assert.same({ -1000, 5000 }, within.check("join", { "-5s", "-1s" }))
   assert.is_nil(within.check("join", "forever"))
end)

it("refuses a list that is no range", function()
   for _, given in ipairs { {}, { "1s" }, { 0, "1s" }, { "0s", "forever" }, { "0s", "1s", "2s" },
      { after = "1s" }, { "--1s", "1s" } } do
      assert.error_matches(function() within.check("join", given) end, "needs two durations")
   end
end)
