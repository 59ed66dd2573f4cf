-- Goal: `stats` has a line only for readings with something to tell. Method: its lines.
local figures = require "tidemill.operators.meters.figures"

it("only gaps, resets and roll-overs get a line", function()
   local lines = {}
   figures.print_stats({ count = tostring, line = function(text) lines[#lines + 1] = text end }, {
      { operator = "map" },
      { operator = "a", readings = { gaps = 0, resets = 0, roll_overs = 0 } },
      { operator = "b", readings = { gaps = 1, resets = 0, roll_overs = 2 } },
   })
   assert.same({ "b: 1 gap longer than max_gap, 0 resets, 2 roll-overs" }, lines)
end)
