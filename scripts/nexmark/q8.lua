-- Nexmark q8: people who opened auctions in the ten seconds in which they came.
local mill = require "tidemill"
local job = mill.job("nexmark_q8")

local events = job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :event_time("dateTime", { max_delay = "4s" })
local sellers = events:filter(function(e) return e.type == "auction" end)
   :map_to_pair(function(e) return e.seller, 1 end)
   :tumbling("10s"):count():named("sellers")

events:filter(function(e) return e.type == "person" end)
   :map_to_pair(function(e) return e.id, e.name end)
   :tumbling("10s"):first():named("people")
   :join(sellers)
   :map(function(id, v, window) return { id = id, name = v.left, stime = window.start_ms } end)
   :to_stdout()

return job
