-- Since 0.1.0. A file that rolls, and is still open.
local mill = require "tidemill"

local job = mill.job("job")

job:file_stream("in", { format = "json", max_records_per_batch = 10 })
   :map(function(e) return e.id end)
   :to_files("out", { roll = "1h" })

return job
