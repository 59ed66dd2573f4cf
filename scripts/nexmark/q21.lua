-- Nexmark q21: the number of the channel of each bid: a known one, or that in the address.
local mill = require "tidemill"
local job = mill.job("nexmark_q21")

local known = { apple = "0", google = "1", facebook = "2", baidu = "3" }

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :filter(function(e) return e.type == "bid" end)
   :map(function(e)
      local id = known[mill.lower(e.channel)] or mill.between(e.url .. "&", "channel_id=", "&")
      return mill.with(mill.pick(e, "auction", "bidder", "price", "channel"), { channel_id = id })
   end)
   :filter(function(e) return e.channel_id end)
   :to_stdout()

return job
