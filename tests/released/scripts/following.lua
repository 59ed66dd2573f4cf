-- Since 0.5.0. Rows that wait for a time, and rows with a stamp.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local SECOND_BATCH, YEAR_2100 = 2000, 4102444800000 -- on the virtual clock

local sums = common.keyed(common.events(job)):running():sum()
   :map_values(function(sum) return { sum = sum } end):stamp("at")
   :filter(function(_, row) return mill.passed(row.sum % 3 > 0 and SECOND_BATCH or YEAR_2100) end)

sums:map_values("sum"):to_files("out")

return job
