-- Goal: a function that could tell a side of a pair from a table is always found. Method: functions
-- of both kinds, with what they do to each side.
require "half"
local sides = require "tidemill.operators.joins.sides"
local summary = require "tidemill.analysis.summary"

local kept = {}

local CASES = {
   { "read", "read", function(_, v) return v.left.a + v.right.b end },
   { "read", "read", function(_, v) return v.left and v.left.a or 0, v.right ~= nil end },
   { "read", "read", function(k) return k end },
   { "read", "read", function(_, v)
      local l = v.left
      if l.a > 1 then l = v.right end
      return l.b.c
   end },
   { "read", nil, function(_, v) return v.left.a, #v.right end },
   { "read", nil, function(k, v) return { k, v.left.a, v.right } end, "placed" },
   { "placed", "placed", function(_, v) return { a = v.left, b = { v.right } } end },
   { nil, "read", function(k, v) return k > 1 and v.left or v.right.a end },
   { nil, "read", function(_, v) v.left.a = 1 return v.right.a end },
   { nil, "read", function(_, v) for k in pairs(v.left) do kept[1] = k end return v.right.a end },
   { nil, nil, function(_, v) return v.left == v.right end },
   { nil, nil, function(_, v) return v end, "placed" },
   { nil, nil, function(_, v) return v.none, v.left.a end, "read" },
   { nil, nil, function(_, v) v.left = 1 return v.right.a end },
   { nil, nil, function(_, v) return function() return v.left.a end end },
   { nil, "read", function(_, v) kept.last = v.left return kept.none, v.right.a end },
   { nil, nil, function(_, v) local t = { v.left, v.right } return #t[1] end },
   { nil, "read", function(_, v) return tostring(v.left), v.right.a end },
   { nil, "read", function(_, v) return v.left .. "x", v.right.a end },
   { nil, nil, function(...) return (select(2, ...)).left.a end },
}

it("what a function does with each side is found, or it counts as anything", function()
   for i, case in ipairs(CASES) do
      local uses, also = sides.uses(summary.of(case[3]), 2), case[4]
      assert.is_true(uses.left == case[1] or also ~= nil and uses.left == also, "left of " .. i)
      assert.is_true(uses.right == case[2] or also ~= nil and uses.right == also, "right of " .. i)
   end
end)

it("only an output gets what is placed in a row", function()
   local place, read = CASES[7][3], CASES[1][3]
   local function after(kind, f, node) return sides.after {
      operators = { { node = { kind = kind, fn = f } } }, node = node } end
   assert.same({ left = "placed", right = "placed" }, after("map", place, { output = true }))
   assert.same({}, after("map", place, { stage = "tables" }))
   assert.same({}, after("map", place, nil))
   assert.same({ left = "read", right = "read" }, after("map_to_pair", read, { stage = "tables" }))
   assert.same({}, after("flat_map", read, { output = true }))
end)
