-- Since 0.4.0. A position of job:nats, and rows that wait for to_nats.
local mill = require "tidemill"

local job = mill.job("job")

job:file_stream("in", { format = "json" })
   :map("id")
   :to_nats { url = mill.arg("url"), stream = "OUT", subject = "out.ids" }

job:nats { url = mill.arg("url"), stream = "IN" }:to_files("out")

return job
