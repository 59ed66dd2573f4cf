-- Nexmark q6: the average price of the last ten things that each seller sold.
local mill = require "tidemill"
local job = mill.job("nexmark_q6")

local events = job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
local bids = events:filter(function(e) return e.type == "bid" end)
   :map_to_pair(function(e) return e.auction, e.price end)

events:filter(function(e) return e.type == "auction" end):key_by(function(e) return e.id end)
   :join(bids, { within = "forever", until_time = function(auction) return auction.expires end })
   :named("bids_in_time")
   :map_to_pair(function(id, v) return { id, v.left.seller, v.left.expires }, v.right end)
   :session("1m"):max():named("highest") -- one for each auction: it has no bids later on
   :map_to_pair(function(sold, price) return sold[2], { expires = sold[3], price = price } end)
   :running():top(10, "expires"):named("last_sold")
   :flat_map_values(function(last) return last end)
   :map_values(function(sold) return sold.price end):reduce_by_key(mill.avg):to_stdout()

return job
