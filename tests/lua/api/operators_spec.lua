-- Goal: every operator of the table can be called and run. Method: the table itself, and streams.
local half = require "half"
local operators = require "tidemill.api.operators"

local GIVES = { records = true, pairs = true, same = true }
local ROLES = { flat = true, union = true }

it("each operator says what it gives, and writes code unless it is a union", function()
   for name, operator in pairs(operators.BY_NAME) do
      assert.is_true(GIVES[operator.gives], name)
      assert.is_true(operator.role == nil or ROLES[operator.role], name)
      assert.equal(operator.role ~= "union", operator.write ~= nil, name)
   end
end)

it("only nodes of operators have one", function()
   assert.equal(operators.BY_NAME.map, operators.of(half.last_node("values:map(print)")))
   assert.is_nil(operators.of(half.last_node("values:count()")))
   assert.is_nil(operators.of(half.last_node("")))
end)
