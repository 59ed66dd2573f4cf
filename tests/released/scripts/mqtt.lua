-- Since 0.3.0. Messages and a session that wait in the log of job:mqtt, and rows for to_mqtt.
local mill = require "tidemill"

local job = mill.job("job")
local url = mill.arg("url")

job:file_stream("in", { format = "json" })
   :map(function(e) return e.id end)
   :to_mqtt { url = url, topic = "ids" }

job:mqtt { url = url, topics = "in/+" }
   :map(function(text) return mill.origin().topic .. " " .. text end)
   :to_files("out")

return job
