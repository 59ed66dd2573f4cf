-- Nexmark q9: the winning bid of each auction: the highest one, and the first of these.
local mill = require "tidemill"
local job = mill.job("nexmark_q9")

local events = job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
local bids = events:filter(function(e) return e.type == "bid" end)
   :key_by(function(e) return e.auction end)

events:filter(function(e) return e.type == "auction" end):key_by(function(e) return e.id end)
   :join(bids, { within = "forever", until_time = function(auction) return auction.expires end })
   :named("bids_in_time")
   :session("1m"):top(1, function(v) return v.right.price end):named("highest")
   :map(function(_, best) return { auction = best[1].left, bid = best[1].right } end)
   :to_stdout()

return job
