-- Since 0.3.0. The record of a machine's clock that was a day ahead.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local all = common.events(job):map_to_pair(function() return "all", 1 end)

common.write { count = all:reduce_by_key_and_window(mill.sum, "36500d") }

return job
