-- Lines "KEY TIME NUMBER". Each gives its key's count in the order of time, and again 30 ms later.
local mill = require "tidemill"

local job = mill.job("ordered")

job:text_file_stream(mill.arg("input", "in"))
   :event_time(function(line) return tonumber(line:match("^%S+ (%S+)")) end,
      { max_delay = "100ms" })
   :map_to_pair(function(line) return line:match("^(%S+) %S+ (%S+)$") end)
   :map_with_state(function(_, number, state)
      if number then
         state:update((state:get() or 0) + 1)
         state:wake_at(state.time + 30, number)
      end
      return { number or state.woke_for, state.time, state:get() }
   end, { order = "time" })
   :to_files(mill.arg("output", "out"))

return job
