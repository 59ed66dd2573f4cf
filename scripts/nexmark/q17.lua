-- Nexmark q17: the bids on each auction, day by day.
local mill = require "tidemill"
local job = mill.job("nexmark_q17")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
   :filter(function(e) return e.type == "bid" end)
   :map_to_pair(function(e) return e.auction, e.price end)
   :tumbling("1d"):summarize {
      total_bids = mill.count(),
      rank1_bids = mill.count(function(price) return price < 10000 end),
      rank2_bids = mill.count(function(price) return price >= 10000 and price < 1000000 end),
      rank3_bids = mill.count(function(price) return price >= 1000000 end),
      min_price = mill.min(), max_price = mill.max(), avg_price = mill.avg(),
      sum_price = mill.sum(),
   }
   :to_stdout()

return job
