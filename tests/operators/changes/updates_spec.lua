-- Goal: after updates() each version is an event. Method: nodes.
local changing = require "changing"

it("what follows takes no row back", function()
   assert.is_nil(changing.node("rows():updates():running():sum()").reads_changes)
   assert.is_nil(changing.node("rows():updates():map_with_state(f)").changes)
end)

it("the versions have the time of their rows", function()
   assert.is_true(changing.node("totals():updates():tumbling('1h'):count()").windowed)
end)
