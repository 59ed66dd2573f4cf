-- Since 0.2.0. Rows that wait for a web server.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local rows = common.events(job):map(function(e) return { id = e.id } end)

rows:to_http { url = mill.arg("url"), max_rows_per_request = 20 }

return job
