-- Nexmark q11: how many bids each person makes before a pause of ten seconds.
local mill = require "tidemill"
local job = mill.job("nexmark_q11")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
   :filter(function(e) return e.type == "bid" end)
   :map_to_pair(function(e) return e.bidder, 1 end)
   :session("10s"):count()
   :map(function(bidder, bids, window)
      return { bidder = bidder, bid_count = bids, starttime = window.start_ms,
         endtime = window.end_ms }
   end)
   :to_stdout()

return job
