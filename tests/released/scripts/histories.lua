-- Since 0.3.0. A table that keeps a history, a peak, and keys of duplicates that are forgotten.
local mill = require "tidemill"

local job = mill.job("job", { keep = "1d" })
local events = job:file_stream("in", { format = "json" }):event_time("t")
local balances = events:key_by("account"):running()
   :summarize { balance = mill.sum("amount"), day = mill.last("day") }

balances:map(function(account, r) return { account = account, day = r.day, n = r.balance } end)
   :to_sqlite { file = "out.db", table = "days", key = { "account", "day" }, create = true }
balances:running():max("balance"):named("peak"):values():to_files("peak")

for _, order in ipairs { "arrival", "time" } do
   events:drop_duplicates("id", { within = "1m", order = order }):named("once_" .. order)
      :key_by("account"):tumbling("1d"):sum("amount"):named(order):values():to_files(order)
end

return job
