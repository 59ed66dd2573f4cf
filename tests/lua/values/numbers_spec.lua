-- Goal: numbers of any kind go to C and back as they are, and split in their order.
-- Method: a list in ascending order.
require "half"
local decimal = require("tidemill.values.decimals").make
local numbers = require "tidemill.values.numbers"

local ASCENDING = {
   numbers.long_of "-89490200001234567892", numbers.long_of "-89490200001234567891",
   -9007199254740993LL, decimal "0.099999999999999999999", 0.1, decimal "0.100000000000000000001",
   2 ^ 53, decimal "9007199254740992.5", 9007199254740993LL, 18446744073709551615ULL,
}

it("a cell gives the same number", function()
   for _, v in ipairs(ASCENDING) do
      assert.equal(tostring(v), tostring(numbers.of_cell(numbers.to_cell(v))))
      assert.equal(type(v) ~= "number", numbers.is_exact(v))
   end
end)

it("split numbers have the same order", function()
   for i = 2, #ASCENDING do
      local a, a_rest = numbers.split(ASCENDING[i - 1])
      local b, b_rest = numbers.split(ASCENDING[i])
      assert.is_true(a < b or a == b and a_rest < b_rest, tostring(ASCENDING[i]))
   end
end)
