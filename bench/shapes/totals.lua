-- Payments without their duplicates by UUID within an hour: hourly sums for 500,000 accounts.
local mill = require "tidemill"
local job, input = mill.job("totals"), mill.arg("input")

job:file_stream(input .. "payments", { format = "json" }):event_time("ts", { max_delay = "10s" })
   :drop_duplicates("id", { within = "1h" })
   :key_by("account"):tumbling("1h"):sum("cents"):to_files(mill.arg("output"))

return job
