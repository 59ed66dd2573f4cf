-- Goal: a value gets its rank whatever it is, and equal scores have one level. Method: direct
-- calls. The forms of rank_row: tests/operators/windows/ranking.case.
require "half"
local rank_rows = require "tidemill.operators.windows.rank_rows"
local values = require "tidemill.values.values"

it("a value without fields is wrapped, and a row is copied", function()
   assert.same({ value = 5, rank = 2 }, rank_rows.with_rank(5, "rank", 2))
   assert.same({ value = { 1, 2 }, rank = 2 }, rank_rows.with_rank({ 1, 2 }, "rank", 2))
   assert.equal(values.null, rank_rows.with_rank(nil, "rank", 2).value)
   local row = { n = 1 }
   assert.same({ n = 1, place = 3 }, rank_rows.with_rank(row, "place", 3))
   assert.same({ n = 1 }, row)
end)

it("a level has no key", function()
   assert.same({ "tea", 4 }, rank_rows.level_of { "tea", 4, "mint" })
end)
