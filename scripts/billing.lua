-- Invoices, exact to the cent: a line for each customer, meter and month of the customer's zone, at
-- prices with tiers, and each month's total. A retry counts once. Late usage corrects a month for
-- three days.
--
--   tidemill run --set input=DIR/ --set output=OUT/ scripts/billing.lua
--
-- input   has usage/, files of JSON {id, customer, meter, quantity, ts} whose names are in the
--         order of time; customers.csv, with the columns customer and zone; and prices.csv, with
--         meter, up_to and price. A meter's tiers ascend, and the last one has no up_to
-- output  gets billing.db with the tables lines and totals
--
-- A record is late by the watermark before its batch. So batches are small: then old files give
-- the same invoices as they did when they were new. An id is kept while its month can change.
local mill = require "tidemill.v2"
local job, dir = mill.job("billing"), mill.arg("input", mill.beside("data/billing/"))
local db, D = mill.arg("output", "out/") .. "billing.db", "decimal"
local zones, tiers = mill.table(dir .. "customers.csv", { key = "customer" }),
   mill.table(dir .. "prices.csv", { key = "meter", many = true, types = { up_to = D, price = D } })
local function into(name, ...) return { file = db, table = name, key = { ... }, create = true } end

local lines = job:file_stream(dir .. "usage", { format = "json", types = { quantity = D },
      order = "name", max_records_per_batch = 200 }):event_time("ts", { max_delay = "5m" })
   :drop_duplicates("id", { within = "3d" }):named("seen"):key_by { "customer", "meter" }
   :tumbling("month", { zone = function(k) return zones[k[1]].zone end, correct_for = "3d" })
   :sum("quantity"):named("used"):map(function(k, used, month)
      local amount, billed = 0, 0
      for _, tier in ipairs(tiers[k[2]]) do local up_to = math.min(used, tier.up_to or used)
         amount, billed = amount + (up_to - billed) * tier.price, up_to end
      return { customer = k[1], meter = k[2], month = month:format("%Y-%m"), quantity = used,
         cents = (amount * 100):round(0) } end)
lines:to_sqlite(into("lines", "customer", "meter", "month"))
lines:key_by { "customer", "month" }:running():summarize { cents = mill.sum("cents") }
   :named("totals"):to_sqlite(into("totals", "customer", "month"))

--- Give the usage {id, customer, meter, quantity, time}.
local function use(t, list)
   for _, e in ipairs(list) do
      t:input { id = e[1], customer = e[2], meter = e[3], quantity = e[4], ts = e[5] }
   end
   t:advance()
end

job:test("each tier has its price, and a retry counts once", function(t)
   use(t, { { 1, "ann", "storage", 30.1, "2024-05-02T10:00:00Z" },
      { 1, "ann", "storage", 30.1, "2024-05-02T10:00:00Z" },
      { 2, "ann", "storage", 30.2, "2024-05-03T10:00:00Z" } })
   t:expect {
      { customer = "ann", meter = "storage", month = "2024-05", quantity = 60.3, cents = 137 },
   }
end)

job:test("a month is the customer's, and half a cent rounds up", function(t)
   use(t, { { 1, "ann", "seats", 1, "2024-04-30T23:00:00Z" },
      { 2, "bob", "seats", 1, "2024-04-30T23:00:00Z" } })
   t:expect {
      { customer = "ann", meter = "seats", month = "2024-05", quantity = 1, cents = 101 },
      { customer = "bob", meter = "seats", month = "2024-04", quantity = 1, cents = 101 },
   }
end)

return job
