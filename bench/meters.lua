-- What each meter has counted in each hour, or its last reading there.
local mill = require "tidemill"

local job = mill.job("meters")

local hours = job:file_stream(mill.arg("input"), { format = "json", order = "name" })
   :event_time("ts", { max_delay = "1m" }):key_by("meter"):tumbling("1h")

local results = mill.arg("what") == "last" and hours:last("wh") or hours:increase("wh")
results:values():to_files(mill.arg("output"))

return job
