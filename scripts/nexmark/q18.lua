-- Nexmark q18: the last bid of each person on each auction.
local mill = require "tidemill"
local job = mill.job("nexmark_q18")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
   :filter(function(e) return e.type == "bid" end)
   :key_by(function(e) return { e.bidder, e.auction } end)
   :running():last()
   :to_stdout()

return job
