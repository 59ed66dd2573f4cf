-- SELECT country, count(*), sum(cents) FROM orders JOIN customers ON customer = customers.id
-- GROUP BY country, over Debezium's events of both tables.
local mill = require "tidemill"

local job = mill.job("changes")

local events = job:file_stream(mill.arg("input"), { format = "json" })

events:debezium { key = "id", table = "orders" }:map_keys("customer")
   :join(events:debezium { key = "id", table = "customers" })
   :map_to_pair(function(_, v) return v.right.country, v.left.cents end)
   :running():summarize { orders = mill.count(), cents = mill.sum() }
   :to_files(mill.arg("output"), { format = "json" })

return job
