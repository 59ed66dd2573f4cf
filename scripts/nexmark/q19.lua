-- Nexmark q19: the ten highest bids on each auction.
local mill = require "tidemill"
local job = mill.job("nexmark_q19")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
   :filter(function(e) return e.type == "bid" end)
   :key_by(function(e) return e.auction end)
   :running():top(10, "price")
   :to_stdout()

return job
