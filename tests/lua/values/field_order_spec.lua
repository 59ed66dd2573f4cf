-- Goal: a table remembers the order of its record's fields. Method: from JSON and back.
require "half"
local field_order = require "tidemill.values.field_order"

it("a record comes back as it was, but for its changes", function()
   local t = field_order.to_table('{"z":1.50,"n":null,"a":[{"y":1,"b":2}],"c":2.0}')
   t.c = 3
   assert.equal('{"z":1.50,"n":null,"a":[{"y":1,"b":2}],"c":3}', tostring(field_order.to_view(t)))
end)

it("a new field ends the order, and is not lost", function()
   local t = field_order.to_table('{"z":1}')
   t.a = 2
   assert.equal(t, field_order.to_view(t))
end)
