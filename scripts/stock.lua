-- A shop's figures, which follow its database: the revenue and open quantity of each category, the
-- three best customers, and an alert when a product runs low. Cancelled orders do not count.
--
--   tidemill run --set input=DIR --set output=OUT/ scripts/stock.lua
--
-- input   a folder of Debezium's events, as JSON, of the tables orders {id, customer, status},
--         order_lines {id, order_id, product_id, quantity, price_cents} and products {id,
--         category, stock, threshold}
-- output  gets alerts/, and stock.db with the tables categories and top
local mill = require "tidemill.v2"
local job, out = mill.job("stock"), mill.arg("output", "out/")
local db, SUMS = out .. "stock.db", { revenue = mill.sum("revenue"), open = mill.sum("open") }
local events = job:file_stream(mill.arg("input", mill.beside("data/stock/")), { format = "json" })
   :event_time(function(e) return e.source.ts_ms end, { max_delay = "1m" })
local function rows(name) return events:debezium { key = "id", table = name }:named(name) end

local sold = rows("order_lines"):join(rows "orders", { on = "order_id", as = "order" })
   :named("sold"):filter(function(_, line) return line.order.status ~= "cancelled" end)
   :map_to_pair(function(_, line)
      return line.product_id, { revenue = line.quantity * line.price_cents,
         open = line.order.status == "open" and line.quantity or 0, customer = line.order.customer }
   end)
local stock = sold:running():summarize(SUMS):named("sales")
   :right_outer_join(rows "products"):named("stock")

stock:filter("left"):map_to_pair(function(_, v) return v.right.category, v.left end)
   :running():summarize(SUMS):named("categories")
   :to_sqlite { file = db, table = "categories", key = "category", create = true }

sold:map_keys("customer"):running():sum("revenue"):named("customers"):top_keys(3):named("best")
   :to_sqlite { file = db, table = "top", key = "customer", value = "revenue", create = true }

stock:alert { when = function(v)
   return v.right.stock - (v.left and v.left.open or 0) < v.right.threshold
end }:named("low"):to_files(out .. "alerts", { roll = "1m" })

local function change(name, second, row)
   return { op = "u", after = row, source = { table = name, ts_ms = second * 1000 } }
end

local function open_an_order(t)
   t:input(change("products", 1, { id = 1, category = "tea", stock = 12, threshold = 10 }),
      change("orders", 1, { id = 1, customer = "ann", status = "open" }),
      change("order_lines", 1,
         { id = 1, order_id = 1, product_id = 1, quantity = 3, price_cents = 100 }))
   t:advance()
end

job:test("sales follow their product and their order", function(t)
   open_an_order(t)
   t:expect { { "tea", { revenue = 300, open = 3 } } }
   t:input(change("products", 2, { id = 1, category = "gifts", stock = 9, threshold = 10 }),
      change("orders", 2, { id = 1, customer = "bob", status = "shipped" }))
   t:advance()
   t:expect_table { { "gifts", { revenue = 300, open = 0 } } }
   t:expect_table({ { "bob", 300 } }, 2)
end)

job:test("a cancelled order leaves both tables", function(t)
   open_an_order(t)
   t:input(change("orders", 2, { id = 1, customer = "ann", status = "cancelled" }))
   t:advance()
   t:expect_table {}
   t:expect_table({}, 2)
end)

return job
