-- Since 0.1.0. Files that are read in part.
local mill = require "tidemill"

local job = mill.job("job")

job:file_stream("csv", { format = "csv", max_records_per_batch = 7 })
   :map(function(row) return tonumber(row.id) end)
   :union(job:text_file_stream("text", { max_records_per_batch = 7 }):map(tonumber))
   :to_files("out")

return job
