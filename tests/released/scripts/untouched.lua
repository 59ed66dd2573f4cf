-- Since 0.3.0. Copies of records in a state and in windows, with texts of numbers and with nulls.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job", { nulls = "keep" })
local copies = common.keyed(common.timed(job), mill.copy)

copies:tumbling("1h"):list():flat_map(function(_, list) return list end):to_files("out/list")
copies:map_with_state(function(_, e, state)
   local before = state:get()
   state:update(e)
   return before
end, { order = "arrival" }):to_files("out/state")

return job
