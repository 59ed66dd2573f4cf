-- Goal: rows are compared as a list or as a set in which a row may be several times, exactly or
-- with numbers that are near each other, and each row that has no partner is told.
-- Method: lists of JSON texts.
require "half"
local rows = require "tidemill.tools.tester.rows"

describe("rows without an order", function()
   it("are the same as often as they come", function()
      assert.is_nil(rows.difference({ "1", "2", "1" }, { "1", "1", "2" }, false))
      assert.equal("  - 1\n  + 2", rows.difference({ "1", "1" }, { "1", "2" }, false))
      assert.equal("  + 3", rows.difference({}, { "3" }, false))
   end)

   it("may have numbers that differ a little, at any place", function()
      local wanted = { '["a",0.3]', '{"x":[1,null],"y":"2"}' }
      local came = { '{"x":[1.05,null],"y":"2"}', '["a",0.25]' }
      assert.is_nil(rows.difference(wanted, came, false, 0.1))
      assert.equal("  - " .. wanted[2] .. "\n  + " .. came[1],
         rows.difference({ wanted[2] }, { came[1] }, false, 0.04))
      for _, other in ipairs { '["b",0.3]', '["a",0.3,0]', '["a","0.3"]', "no JSON", "{}" } do
         assert.equal('  - ["a",0.3]\n  + ' .. other,
            rows.difference({ '["a",0.3]' }, { other }, false, 1))
      end
      assert.equal("  - {}\n  + []", rows.difference({ "{}" }, { "[]" }, false, 1))
   end)

   it("find partners also if the first choice takes that of another row", function()
      assert.is_nil(rows.difference({ "1.0", "1.1" }, { "1.1", "1.2" }, false, 0.1001))
      assert.is_nil(rows.difference({ "5", "4", "3" }, { "4", "5", "6" }, false, 1))
      assert.equal("  - 2\n  + 9", rows.difference({ "2", "3" }, { "9", "3.5" }, false, 1))
   end)
end)

it("rows in order differ if only their order does", function()
   assert.is_nil(rows.difference({ "1", "2" }, { "1", "2" }, true))
   assert.equal("  in another order:\n  2\n  1", rows.difference({ "1", "2" }, { "2", "1" }, true))
   assert.is_nil(rows.difference({ "1", "2" }, { "1.1", "1.9" }, true, 0.11))
   assert.equal("  in another order:\n  2\n  1",
      rows.difference({ "1", "2" }, { "2", "1" }, true, 0.1))
   assert.equal("  - 2", rows.difference({ "1", "2" }, { "1" }, true, 0.1))
end)
