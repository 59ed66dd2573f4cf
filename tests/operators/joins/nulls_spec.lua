-- Goal: a key with a null equals no key of the other side. Method: all short keys of a few parts.
-- null_keys.case has the rows.
require "half"
local nulls = require "tidemill.operators.joins.nulls"
local null = require("tidemill.values.marks").null

it("a null is found in any place", function()
   for _, k in ipairs { null, { null }, { 1, null }, { nil, 2 }, { 1 } } do
      assert.is_true(nulls.has_null(k, 2))
   end
   assert.is_true(nulls.has_null(nil, 0))
   for _, k in ipairs { false, "", {}, { 1, false } } do assert.is_false(nulls.has_null(k, 0)) end
end)

it("marked keys of the two sides differ", function()
   local keys = { null, { null }, { 1, null }, { null, 1 }, { null, null } }
   for _, left in ipairs(keys) do
      for _, right in ipairs(keys) do
         assert.are_not.same(nulls.marked(left, 0, nulls.MARKS[1]),
            nulls.marked(right, 0, nulls.MARKS[2]))
      end
   end
end)
