-- Goal: the sieve drops most values, but none of the first n. Method: a shuffled range.
require "half"
local ordering = require "tidemill.api.questions.ordering"

it("the first n pass in both directions, and few others", function()
   for _, descending in ipairs { false, true } do
      local wants, passed = ordering.sieve(5, { descending = descending, readers = { print } }), 0
      for i = 1, 10006 do
         local x = i * 7919 % 10007
         local passes = wants(x)
         assert(passes or (descending and 10007 - x or x) > 5, x)
         passed = passed + (passes and 1 or 0)
      end
      assert.is_true(passed < 500)
   end
end)
