-- Since 0.2.0. Positions in the partitions of a topic.
local mill = require "tidemill"

local job = mill.job("job")

job:kafka { brokers = mill.arg("brokers"), topics = "released-in", format = "json" }
   :map(function(e) return e.id end)
   :to_files("out")

return job
