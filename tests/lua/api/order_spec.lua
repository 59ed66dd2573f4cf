-- Goal: scores sort as min, max and top promise, and other values are named.
-- Method: all pairs of a list that has the best first.
local half = require "half"
local order = require "tidemill.api.order"

it("numbers come first, then lists, then strings", function()
   local best_first = {
      9007199254740993LL, 2 ^ 53, -math.huge, { "a" }, { 10 }, { 9, "z" }, { 9 }, {}, "b", "a\0",
      "a", "",
   }
   for i, a in ipairs(best_first) do
      for k, b in ipairs(best_first) do
         assert.equal(i < k, order.is_above(order.to_score(a), order.to_score(b)))
      end
   end
   assert.is_true(order.is_below(math.huge, order.to_score("")))
   assert.is_true(order.is_below(order.to_score("z"), order.to_score({})))
end)

it("a split score keeps all digits", function()
   assert.same({ 5, 0 }, { order.split(5ULL) })
   assert.same({ 2 ^ 64, -1 }, { order.split(18446744073709551615ULL) })
   assert.same({ order.BY_KEY, order.BY_KEY }, { order.split("a") })
end)

it("other values are named", function()
   for what, v in pairs { NaN = 0 / 0, ["a record"] = { a = 1 }, ["a boolean"] = false } do
      assert.equal("needs a number, a string or a list, not " .. what, half.failure(order.split, v))
   end
end)

it("only a string that is all of a number is refused", function()
   for _, text in ipairs { "1", "-1", "+1.", ".5", "007" } do
      assert.matches("use mill.number", half.failure(order.to_ordered, text))
   end
   for _, text in ipairs { "", "-", ".", "-.", "1.2.3", "1-2", "12e4", "1a" } do
      assert.equal(text, order.to_ordered(text))
   end
end)
