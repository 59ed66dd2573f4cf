-- Since 0.1.0. State by key, with a timeout.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local events = common.events(job)
local keyed = common.keyed(events)

common.write {
   totals = keyed:update_state_by_key(function(values, state)
      state = state or { n = 0, values = {} }
      for _, v in ipairs(values) do
         state.n = state.n + 1
         state.values[state.n] = v
      end
      return state
   end),
   previous = common.keyed(events, function(e) return e end):map_with_state(function(key, e, state)
      local previous = state:get()
      state:update(e)
      return key, previous and previous.id or -1
   end, { gives = "pairs" }),
   timeouts = events:map_to_pair(function(e) return e.id, e.v end)
      :map_with_state(function(id, v, state)
         if state.timing_out then return id, state:get() end
         state:update(v)
      end, { gives = "pairs", timeout = "1500ms" }),
}

return job
