-- Since 0.4.0. Points that wait for to_influxdb and to_victoriametrics.
local mill = require "tidemill"

local job = mill.job("job")

local rows = job:file_stream("in", { format = "json" })
   :map_to_pair(function(e) return e.id, { v = 1, text = "a", time = 1700000000000 } end)

rows:map_values(function(e) return mill.pick(e, "v", "time") end)
   :to_influxdb { url = mill.arg("url"), database = "db", measurement = "a" }
rows:to_victoriametrics { url = mill.arg("url"), measurement = "b" }

return job
