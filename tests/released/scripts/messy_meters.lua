-- Since 0.5.0. Counters that rest or have a reading in doubt, and states that hold.
local mill = require "tidemill.v2"
local common = require "common"

local job = mill.job("job")
local windows = common.keyed(common.timed(job)):tumbling("200ms")
local function rounded(x) return math.floor(x * 8 + 0.3183) end

common.write {
   increase = windows:increase { max_gap = "50ms" }:map_values(rounded),
   time_in = windows:time_in(function(v) return v > 8 end, { unit = "1ms" }):map_values(rounded),
}

return job
