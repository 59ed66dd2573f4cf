-- Since 0.3.0. Aggregates that have counted each version of a changing row.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job", { keep = "1d" })
local keyed = common.keyed(common.timed(job))

local function as(name) return function(_, sum) return name, sum end end

keyed:running():sum():map_to_pair(as "total"):running():sum():to_stdout()
keyed:tumbling("200ms", { emit = "update" }):sum():map_to_pair(as "day")
   :tumbling("1d", { zone = "Asia/Tokyo" }):sum():to_stdout()

return job
