-- Since 0.3.0. Held records, named timers, timeouts in event time, and the latest time of a key.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.timed(job)
local ids = common.keyed(events, function(e) return e.id end)

common.write {
   sorted = ids:in_time_order(),
   counted = ids:map_with_state(function(key, id, state)
      if state.timing_out then return key, { "out", state.time, state:get() } end
      if id then
         state:update((state:get() or 0) + 1)
         state:wake_at(state.time + 900, id)
      end
      return key, { id or state.woke_for, state.time, state:get() }
   end, { order = "time", timeout = "10s", gives = "pairs" }),
   arrived = ids:map_with_state(function(_, id, state)
      state:update((state:get() or 0) + 1)
      return id, state:get()
   end, { gives = "pairs" }),
}

return job
