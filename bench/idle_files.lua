-- Counts the records of a folder and its subfolders, in windows of event time.
local mill = require "tidemill"
local job = mill.job("idle_files")

job:file_stream("in", { format = "json", recursive = true })
   :event_time("at", { max_delay = "1s", idle = "5s" })
   :map_to_pair(function() return "all", 1 end)
   :tumbling("1s")
   :count()
   :to_files("out")

return job
