-- JSON lines to Parquet, with types from the rows. What bench/run parquet runs.
local mill = require "tidemill"

local job = mill.job("parquet")
job:file_stream(mill.arg("input", "input"), { format = "json" })
   :to_files(mill.arg("output", "output"), { format = "parquet" })

return job
