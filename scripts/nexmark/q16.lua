-- Nexmark q16: bids, bidders and auctions of each channel and day, and when the last bid came.
local mill = require "tidemill"
local job = mill.job("nexmark_q16")

local function rank(price) return price < 10000 and 1 or price < 1000000 and 2 or 3 end
local row = { total_bids = mill.count(), total_bidders = mill.distinct("bidder"),
   total_auctions = mill.distinct("auction"), last = mill.max("dateTime") }
for n = 1, 3 do
   local function only(e, value) return rank(e.price) == n and value or nil end
   row["rank" .. n .. "_bids"] = mill.count(function(e) return rank(e.price) == n end)
   row["rank" .. n .. "_bidders"] = mill.distinct(function(e) return only(e, e.bidder) end)
   row["rank" .. n .. "_auctions"] = mill.distinct(function(e) return only(e, e.auction) end)
end

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
   :filter(function(e) return e.type == "bid" end)
   :key_by(function(e) return e.channel end):tumbling("1d"):summarize(row):to_stdout()

return job
