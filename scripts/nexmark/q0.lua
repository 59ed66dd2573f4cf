-- Nexmark q0: all bids, without where they came from.
local mill = require "tidemill"
local job = mill.job("nexmark_q0")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :filter(function(e) return e.type == "bid" end)
   :map(function(e) return mill.pick(e, "auction", "bidder", "price", "dateTime", "extra") end)
   :to_stdout()

return job
