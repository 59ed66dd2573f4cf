-- The job of attach.py. The load adds 0 to the totals, so the answers stay the same while it runs.
local mill = require "tidemill"

local job = mill.job("shop", { batch = "200ms" })
local keys = tonumber(mill.arg("keys", "1000000"))

local sales = job:file_stream("sales", { format = "json" })
   :map_to_pair(function(e) return e.customer, e.amount end)
local load = job:rate_stream {
   rows_per_second = tonumber(mill.arg("rate", "100")), rows = tonumber(mill.arg("rows", "1e15")),
}:map_to_pair(function(e) return "c" .. e.value * 7919 % keys, 0 end)

sales:union(load):running():sum():named("sales"):updates():count():to_files("updated")

-- The total includes the wait before a batch, such as for a snapshot.
job:on("batch_completed", function(info) print("batch took " .. info.total_delay) end)

return job
