-- Since 0.3.0. Spools that roll or are staged, and the columns that an output has learned.
local mill = require "tidemill"
local job = mill.job("job")

local rows = job:file_stream("in", { format = "json" })
rows:to_files("out", { format = "csv", partition_by = "k", compress = "gzip" })
rows:to_files("rolled", { format = "csv", partition_by = "k", roll = "1h" })
rows:to_files("remote", { format = "csv", roll = "1h", remote = true })

return job
