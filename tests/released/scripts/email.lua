-- Since 0.4.0. Rows that wait for a mail server.
local mill = require "tidemill"

local job = mill.job("job")

job:file_stream("in", { format = "json" }):map(function(e) return e.id end)
   :to_email { url = mill.arg("url"), from = "mill@example.org", to = "ops@example.org" }

return job
