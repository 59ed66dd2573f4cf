-- Since 0.3.0. The objects of a bucket that were read.
local mill = require "tidemill"

local job = mill.job("job")

job:file_stream("s3://released/in", { endpoint = mill.arg("endpoint"), format = "json" })
   :map(function(e) return e.id end)
   :to_files("out")

return job
