-- Since 0.4.0. Changing rows whose functions read a side table, and call the engine's functions.
local mill = require "tidemill"

local job = mill.job("job")
local prices = mill.table("prices.csv", { key = "kind" })
local counts = job:file_stream("in", { format = "json" }):key_by("item"):running():count()

counts:map_to_pair(function(_, n) return "all", n * tonumber(prices.net.cents) end)
   :running():sum():named("net"):to_files("out/net")
counts:map_to_pair(function(_, n) return "all", math.floor(n * prices.gross.cents) end)
   :running():sum():named("gross"):to_files("out/gross")

return job
