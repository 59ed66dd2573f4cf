-- Goal: what a function returned is a number where one is needed, or the message says what it is.
-- Method: calls with values on both sides.
local half = require "half"
local results = require "tidemill.api.results"

it("a 64-bit integer is a number, and keeps its digits", function()
   assert.equal(2 ^ 40, results.to_number(2LL ^ 40))
   assert.equal("9007199254740993", tostring(results.to_number(9007199254740993LL)))
end)

it("other values are named", function()
   assert.equal('needs numbers, not a string: "x"; use mill.number, or the option types of CSV',
      half.failure(results.to_number, "x"))
   assert.truthy(half.failure(results.to_number, ("元"):rep(99)):find(("元"):rep(13) .. '..."', 1,
      true))
   assert.equal("needs numbers, not nothing", half.failure(results.to_number, nil))
end)
