-- Goal: a lookup that cannot find anything does not search. Method: no rows are given to it.
-- tests/cases/tables/lookups.case and tests/e2e/test_table_lookups.py have the searches.
local search = require "tidemill.api.tables.search"

local BY_PARTS, BY_RANGE, BY_NETWORK = 1, 2, 3

it("nil or NaN in any part finds nothing", function()
   for column = 1, 8 do
      for _, absent in ipairs { { nil }, { 0 / 0 } } do
         local key = { "a", "b", "c", "d", "e", "f", "g", "h" }
         key[column] = absent[1]
         assert.equal(0, (search.find(nil, { search = BY_PARTS, key_count = 8 }, key)))
      end
   end
end)

it("a wrong value is refused, even if its key is absent", function()
   assert.same({ nil, "a range has numbers, not a boolean" },
      { search.find(nil, { search = BY_RANGE, key_count = 1 }, { nil, true }) })
   assert.same({ nil, "an address is a string, not a number" },
      { search.find(nil, { search = BY_NETWORK, key_count = 1 }, { nil, 5 }) })
end)
