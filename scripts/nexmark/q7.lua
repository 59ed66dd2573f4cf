-- Nexmark q7: the highest bids of each ten seconds.
local mill = require "tidemill"
local job = mill.job("nexmark_q7")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
   :filter(function(e) return e.type == "bid" end)
   :map_to_pair(function(e)
      return "all", mill.pick(e, "auction", "price", "bidder", "dateTime", "extra")
   end)
   :tumbling("10s"):top(1, "price", { ties = true })
   :flat_map(function(_, best) return best end)
   :to_stdout()

return job
