-- Goal: a table is known by the parts of its name. Method: bare events.
require "half"
local events = require "tidemill.operators.changes.debezium.events"

local SOURCE = { name = "pg", db = "shop", schema = "public", table = "orders", lsn = 7 }

it("the full name has the parts that an event has", function()
   assert.equal("pg.shop.public.orders", events.table_of(SOURCE).name)
   assert.equal("orders", events.table_of({ db = "", table = "orders" }).name)
   assert.is_nil(events.table_of({ ts_ms = 1 }).name)
   assert.is_nil(events.table_of(nil).name)
end)

it("a qualified name must agree in each part", function()
   for name, wanted in pairs { ["pg.shop.public.orders"] = true, ["`shop`.`orders`"] = true,
      ["public.shop.orders"] = false, ["pg.orders"] = false, ["orders.shop"] = false } do
      assert.equal(wanted, events.is_chosen(SOURCE, events.choice_of(name).orders), name)
   end
end)
