-- Nexmark q13: bids with a row of a table beside them.
local mill = require "tidemill"
local job = mill.job("nexmark_q13")

local side = mill.table(mill.arg("side", "side.csv"), { key = "key", types = { key = "number" } })

job:file_stream(mill.arg("input", "events"), { format = "json", order = "name" })
   :filter(function(e) return e.type == "bid" and side[e.auction % 10000] ~= nil end)
   :map(function(e)
      return mill.with(mill.pick(e, "auction", "bidder", "price", "dateTime"),
         { value = side[e.auction % 10000].value })
   end)
   :to_stdout()

return job
