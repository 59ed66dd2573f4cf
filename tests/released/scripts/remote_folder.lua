-- Since 0.3.0. Rows that wait for a folder that can be away.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")

common.events(job):map(function(e) return e.id end):to_files("out", { remote = true })

return job
