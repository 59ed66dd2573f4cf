-- Nexmark q1: all bids, with their prices in euros.
local mill = require "tidemill"
local job = mill.job("nexmark_q1")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :filter(function(e) return e.type == "bid" end)
   :map(function(e)
      return { auction = e.auction, bidder = e.bidder, price = 0.908 * e.price,
         dateTime = e.dateTime, extra = e.extra }
   end)
   :to_stdout()

return job
