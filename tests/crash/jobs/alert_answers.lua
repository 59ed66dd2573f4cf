-- As alerts.lua, but each key stores its durations, and waits for a moment that changes nothing.
local mill = require "tidemill"

local job = mill.job("alert_answers")

job:text_file_stream(mill.arg("input", "in"))
   :event_time(function(line) return tonumber(line:match("^%S+ (%S+)")) end,
      { max_delay = "100ms", idle = "100ms" })
   :map_to_pair(function(line) return line:match("^%S+"), tonumber(line:match("%S+$")) end)
   :alert {
      when = function(v) return not mill.passed(4e12 + v) and v > 8 end,
      clear = function(v) return v < 4 end,
      hold = function() return "30ms" end, silent_after = function() return "100ms" end,
      repeat_every = "70ms", forget_after = "300ms",
   }
   :map(function(a) return { a.key, a.status, a.time, a.since, a.value } end)
   :to_files(mill.arg("output", "out"))

return job
