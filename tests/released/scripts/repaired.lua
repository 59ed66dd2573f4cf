-- Since 0.3.0. A repair that has taken effect, and whose files are not in place yet.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local is_wrong = mill.arg("wrong", "no") == "yes"

common.events(job):map(function(e)
   if is_wrong and e.id % 50 == 3 then error("a bug") end
   return e.id
end):to_files("out")

return job
