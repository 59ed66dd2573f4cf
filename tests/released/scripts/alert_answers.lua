-- Since 0.5.0. Keys of an alert that have durations of their own, and wait for the clock.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")

common.write {
   alerts = common.keyed(common.timed(job)):alert {
      when = function(v) return not mill.passed("2200-01-01T00:00:00Z") and v > 8 end,
      clear = function(v) return v < 4 end, repeat_every = "100ms",
      hold = function() return "30ms" end, silent_after = function() return "150ms" end,
   }:map_to_pair(function(a) return a.key, { a.status, a.time, a.since, a.value } end),
}

return job
