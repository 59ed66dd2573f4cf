-- Nexmark q5: the auctions with the most bids in the last ten seconds, every two seconds.
local mill = require "tidemill"
local job = mill.job("nexmark_q5")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
   :filter(function(e) return e.type == "bid" end)
   :map_to_pair(function(e) return e.auction, 1 end)
   :sliding("10s", "2s"):count():named("counts")
   :map_to_pair(function(auction, bids, window)
      return window.start_ms, { auction = auction, num = bids }
   end)
   :tumbling("2s"):top(1, "num", { ties = true }):named("most")
   :flat_map(function(_, best) return best end)
   :to_stdout()

return job
