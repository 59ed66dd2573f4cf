-- Goal: all that a metamethod may use is found, and nothing that only lies beside it. Method:
-- tables of this file. tests/operators/changes/side_tables.case has the side tables.
require "half"
local metamethods = require "tidemill.analysis.metamethods"

local function hidden_in(t)
   local set = {}
   for _, value in ipairs(metamethods.hidden_in { [t] = true }) do set[value] = true end
   return set
end

it("finds a metamethod and the methods that it names, but no other", function()
   local Money = {}
   function Money.cents(m) return m:scale() * 100 end
   function Money.scale(m) return m.n end
   function Money.show(m) return m.n end
   function Money.__lt(a, b) return a:cents() < b:cents() end
   local lib = { prices = { setmetatable({ n = 1 }, Money) } }
   assert.same({ [Money.__lt] = true, [Money.cents] = true, [Money.scale] = true }, hidden_in(lib))
end)

it("leaves out what the analysis follows, and ends in a cycle", function()
   local Class = { __call = function() end, method = function() end }
   Class.__index = setmetatable(Class, Class)
   assert.same({}, hidden_in(Class))
   assert.is_false(metamethods.has_one(Class))
end)

it("tells a function that sets a metamethod", function()
   assert.is_true(metamethods.has_one(function(t) t.__len = next end))
   assert.is_false(metamethods.has_one(function(t) t.__index = t end))
end)
