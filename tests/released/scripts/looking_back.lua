-- Since 0.5.0. Results for later windows, and trailing windows of rows.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local numbers = common.keyed(common.timed(job))

local function rounded(row)
   return { row.result.sum, row.result.before or 0, ("%.6f"):format(row.result.dev) }
end
local ROW = { sum = mill.sum(), before = mill.previous(), dev = mill.stddev() }

common.write {
   previous = numbers:tumbling("200ms"):sum():with_previous("600ms"),
   rows = numbers:over { rows = 4 }:summarize(ROW):map_values(rounded),
   all = numbers:over { rows = "all" }:summarize(ROW):map_values(rounded),
}

return job
