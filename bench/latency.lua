-- Lines from a socket, counted by key in batches of 20 ms: bench/README.md.
local mill = require "tidemill"

local job = mill.job("latency", { batch = "20ms" })

job:listen(mill.arg("address", "tcp://127.0.0.1:9999"))
   :map_to_pair(function(line) return tonumber(line), 1 end)
   :reduce_by_key(function(a, b) return a + b end)
   :to_stdout()

return job
