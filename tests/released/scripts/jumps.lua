-- Since 0.3.0. A watermark that holds times back, and knows what moved it.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local function time_of(e) return e.id % 10 == 9 and e.t + 100000 or e.t end
local events = common.events(job):event_time(time_of, { max_delay = "700ms", max_jump = "10s" })

common.write { ["tumbling count"] = common.keyed(events):tumbling("200ms"):count() }

return job
