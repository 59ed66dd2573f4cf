-- Counts log lines by quarters of an hour in Berlin. Their times have neither a year nor an offset.
local mill = require "tidemill"

local job = mill.job("local_times")
local ZONE = "Europe/Berlin"
local FORMAT = { format = "pattern", pattern = "<time:time> <key>", zone = ZONE }

job:file_stream(mill.arg("input"), FORMAT)
   :event_time("time", { max_delay = "1d" })
   :key_by(function(e) return e.key end)
   :tumbling("15m", { zone = ZONE }):count()
   :to_files(mill.arg("output"))

return job
