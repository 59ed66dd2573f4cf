-- Checks a shop's paid orders against the settlements of its payment provider. Each order is
-- matched, a mismatch or open, and has its value in euros at the rate of its day; a settlement
-- without a paid order is an orphan. An alert fires for an order that is open after 48 hours.
--
--   tidemill run --set input=DIR/ --set output=OUT/ scripts/reconcile.lua
--
-- input   has db/, Debezium's events as JSON, of the tables orders {id, amount, currency, status,
--         paid_at} and rates {currency, day, rate}; and settlements/, CSV files with the columns
--         sid, order_id and amount. A file may come twice, and an order may settle in parts
-- output  gets alerts/, and reconcile.db with the tables orders and days
local mill = require "tidemill.v2"
local job = mill.job("reconcile", { batch = "10m" }) -- the settlements come only once a day
local dir, out = mill.arg("input", mill.beside("data/reconcile/")), mill.arg("output", "out/")
local function into(name, ...)
   return { file = out .. "reconcile.db", table = name, key = { ... }, create = true }
end

local db = job:file_stream(dir .. "db", { format = "json", order = "name",
   types = { ["after.amount"] = "decimal", ["after.rate"] = "decimal" } }):named("db")
local rates = db:debezium { table = "rates", key = { "currency", "day" } }:named("rates")
local settled = job:file_stream(dir .. "settlements", { format = "csv",
      types = { order_id = "number", amount = "decimal" } }):named("settlements")
   :drop_duplicates("sid"):named("seen"):key_by("order_id"):running():sum("amount"):named("settled")

local rows = db:debezium { table = "orders", key = "id" }:named("orders")
   :filter(function(_, o) return o.status == "paid" end)
   :left_outer_join(rates, { as = "day",
      on = function(o) return { o.currency, o.paid_at:sub(1, 10) } end })
   :named("priced"):full_outer_join(settled):named("checked"):map_values(function(v)
      local o = v.left
      if not o then return { status = "orphan" } end
      return { status = not v.right and "open" or v.right == o.amount and "matched" or "mismatch",
         eur = o.day and (o.amount * o.day.rate):round(2), paid_at = o.paid_at }
   end)

rows:to_sqlite(into("orders", "id"))
rows:filter("paid_at"):map_keys(function(_, r) return { r.paid_at:sub(1, 10), r.status } end)
   :running():summarize { n = mill.count(), eur = mill.sum("eur") }:named("days")
   :to_sqlite(into("days", "day", "status"))
rows:alert { when = function(r) return r.status == "open" end, since = "paid_at", hold = "48h" }
   :named("unsettled"):map(function(a) return { id = a.key, status = a.status } end)
   :to_files(out .. "alerts", { roll = "1m" })

local PAID_AT = "1970-01-01T00:00:00Z" -- when the clock of a test starts

local function pay(t, id)
   t:input_to("db", { op = "c", source = { table = "orders" },
      after = { id = id, amount = "10.00", currency = "USD", status = "paid", paid_at = PAID_AT } })
end

job:test("parts add up, a repeated settlement counts once, and a late rate applies", function(t)
   pay(t, 1)
   t:input_to("settlements", "sid,order_id,amount", "a,1,4.00", "b,1,6.00", "b,1,6.00", "c,2,1.00")
   t:advance()
   t:input_to("db", { op = "c", source = { table = "rates" },
      after = { currency = "USD", day = "1970-01-01", rate = "0.9125" } })
   t:advance()
   t:expect_table { { 1, { status = "matched", eur = 9.13, paid_at = PAID_AT } },
      { 2, { status = "orphan" } } }
end)

job:test("the 48 hours count from the payment, however late the order arrives", function(t)
   pay(t, 1)
   t:advance("47h")
   t:expect({}, 3)
   t:advance("2h")
   t:expect({ { id = 1, status = "firing" } }, 3)
   pay(t, 2)
   t:input_to("settlements", "sid,order_id,amount", "a,1,10.00")
   t:advance()
   t:expect({ { id = 1, status = "resolved" }, { id = 2, status = "firing" } }, 3)
end)

return job
