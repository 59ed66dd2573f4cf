-- The load of each host in each minute, from Influx lines or from the same records as JSON.
local mill = require "tidemill"

local job = mill.job("influx")

job:file_stream(mill.arg("input"), { format = mill.arg("what"), order = "name" })
   :filter(function(e) return e.measurement == "cpu" end)
   :event_time("time", { max_delay = "1m" })
   :map_to_pair(function(e) return e.tags.host, e.fields.usage_user end)
   :tumbling("1m"):sum()
   :values():to_files(mill.arg("output"))

return job
