-- Since 0.3.0. A retry that is committed, and whose dead letters are not removed yet.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job", { max_error_ratio = 1 })
local names = mill.table("ids.csv", { format = "csv", key = "id" })

common.events(job):map(function(e)
   if e.id % 50 == 3 and not names.all then error("a bug") end
   return e.id
end):to_files("out")

return job
