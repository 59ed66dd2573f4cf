-- Nexmark q2: the bids on some auctions.
local mill = require "tidemill"
local job = mill.job("nexmark_q2")

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :filter(function(e) return e.type == "bid" and e.auction % 123 == 0 end)
   :map(function(e) return { auction = e.auction, price = e.price } end)
   :to_stdout()

return job
