-- Since 0.2.0. Timers, and operators that are built on map_with_state.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.timed(job)

local function by_id(stream) return stream:map_to_pair(function(e) return e.id, e.t end) end

common.write {
   timers = by_id(events):map_with_state(function(id, time, state)
      if state.woke_at then return id, state.woke_at end
      state:update(true)
      state:wake_at(time + 100)
   end, { gives = "pairs" }),
   snapshots = common.keyed(events):map_with_state(function(_, v, state)
      state:update((state:get() or 0) + v)
   end):state_snapshots(),
   once = by_id(events:drop_duplicates("v")),
   hourly = by_id(events:drop_duplicates("v", { within = "1h" })),
}

return job
