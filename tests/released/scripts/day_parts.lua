-- Since 0.3.0. Open windows that are parts of a day in a zone, by their places on its calendar.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local keyed = common.keyed(common.timed(job))

common.write { ["tumbling sum"] = keyed:tumbling("200ms", { zone = "-03:30" }):sum() }

return job
