-- Nexmark q20: bids with their auctions, if these are of category 10.
local mill = require "tidemill"
local job = mill.job("nexmark_q20")

local events = job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
local auctions = events
   :filter(function(e) return e.type == "auction" and e.category == 10 end)
   :key_by(function(e) return e.id end)

events:filter(function(e) return e.type == "bid" end):key_by(function(e) return e.auction end)
   :join(auctions, { within = "1m" })
   :map(function(_, v) return { bid = v.left, auction = v.right } end)
   :to_stdout()

return job
