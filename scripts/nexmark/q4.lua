-- Nexmark q4: the average price of what was sold, for each category.
local mill = require "tidemill"
local job = mill.job("nexmark_q4")

local events = job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
local bids = events:filter(function(e) return e.type == "bid" end)
   :map_to_pair(function(e) return e.auction, e.price end)

events:filter(function(e) return e.type == "auction" end):key_by(function(e) return e.id end)
   :join(bids, { within = "forever", until_time = function(auction) return auction.expires end })
   :named("bids_in_time")
   :map_to_pair(function(id, v) return { id, v.left.category }, v.right end)
   :session("1m"):max():named("highest") -- one for each auction: it has no bids later on
   :map_to_pair(function(auction, price) return auction[2], price end)
   :running():avg():named("averages")
   :to_stdout()

return job
