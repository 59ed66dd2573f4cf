-- Since 0.2.0. Packed files, an array of JSON and UTF-16, all read in part.
local mill = require "tidemill"

local job = mill.job("job")

job:file_stream("in", { format = "json", max_records_per_batch = 7 })
   :map(function(e) return e.id end)
   :to_files("out")

return job
