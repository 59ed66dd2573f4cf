-- Since 0.2.0. Joins in event time. Large records are stored in parts.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.timed(job)
local left = common.keyed(events:filter(function(e) return e.id % 2 == 0 end),
   function(e) return e end)
local right = common.keyed(events:filter(function(e) return e.id % 2 == 1 end),
   function(e) return { id = e.id, padding = ("x"):rep(e.v * 100) } end)
local NEAR = { within = "100ms" }

local function ids(stream)
   return stream:map_values(function(v)
      return { v.left and v.left.id or -1, v.right and v.right.id or -1 }
   end)
end

common.write {
   inner = ids(left:join(right, NEAR)),
   left = ids(left:left_outer_join(right, NEAR)),
   right = ids(left:right_outer_join(right, NEAR)),
   full = ids(left:full_outer_join(right, NEAR)),
   till = ids(left:join(right, {
      within = "forever", until_time = function(e) return e.t + 300 end,
   })),
   latest = ids(left:join_latest(right)),
}

return job
