-- Since 0.2.0. A chart that was saved at a stop.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local rows = common.events(job):map(function(e) return { id = e.id } end)

rows:to_dashboard("ids", { kind = "table", rows = 1000 })

return job
