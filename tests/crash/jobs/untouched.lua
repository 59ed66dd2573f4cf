-- Each record gives the copy of the one before it of its key, which waits in a state.
local mill = require "tidemill"

local job = mill.job("untouched", { nulls = "keep" })

job:file_stream(mill.arg("input"), { format = "json" })
   :map_to_pair(function(e) return e.k, mill.copy(e) end)
   :map_with_state(function(_, e, state)
      local before = state:get()
      state:update(e)
      return before
   end)
   :to_files(mill.arg("output"))

return job
