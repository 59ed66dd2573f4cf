-- Goal: as many rows are shown as were asked for. Method: an engine that has 30 rows.
local prompt_world = require "prompt_world"

it("print and take raise the number of rows", function()
   prompt_world.with({ { ("1\n"):rep(30) } }, function(enter)
      assert.matches("the first 10 rows", enter "mill.stream{}")
      assert.matches("the first 20 rows", enter "mill.stream{}:print(20)")
      assert.matches("%(30 rows%)", enter "mill.stream{}:take(40):filter(print)")
   end)
end)
