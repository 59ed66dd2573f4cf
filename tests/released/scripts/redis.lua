-- Since 0.2.0. Rows that wait for Redis.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local rows = common.events(job):map(function(e) return { id = e.id } end)

rows:to_redis { url = mill.arg("url"), key = "log" }

return job
