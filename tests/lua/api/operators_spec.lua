-- Goal: every operator of the table can be called and run. Method: the table itself, and streams.
local half = require "half"
local operators = require "tidemill.api.operators"
local rooms = require "tidemill.api.rooms"

local GIVES = { records = true, pairs = true, same = true }
local ROLES = { flat = true, union = true }

it("each operator says what it gives, and writes code unless it is a union", function()
   for name, method in pairs(rooms.methods_that_are "operator") do
      local operator = rooms.code_of(method)
      assert.is_true(GIVES[operator.gives], name)
      assert.is_true(operator.role == nil or ROLES[operator.role], name)
      assert.equal(operator.role ~= "union", operator.write ~= nil, name)
   end
end)

it("only nodes of operators have one", function()
   local map = rooms.code_of(rooms.METHODS.Stream.map)
   assert.equal(map, operators.of(half.last_node("values:map(print)")))
   assert.is_nil(operators.of(half.last_node("values:count()")))
   assert.is_nil(operators.of(half.last_node("")))
end)
