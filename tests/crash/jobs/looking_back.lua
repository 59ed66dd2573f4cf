-- Lines "KEY TIME VALUE". Each sum gets an earlier one, and then the total of three such rows.
local mill = require "tidemill.v2"

local job = mill.job("looking_back")

job:text_file_stream(mill.arg("input", "in"))
   :event_time(function(line) return tonumber(line:match("^%S+ (%S+)")) end,
      { max_delay = "100ms", idle = "forever" })
   :map_to_pair(function(line) return line:match("^%S+"), tonumber(line:match("%S+$")) end)
   :tumbling("40ms"):sum():with_previous("200ms")
   :map_values(function(r, _, w)
      return { start = w.start_ms, rise = r.value - (r.previous or 0) }
   end)
   :over { rows = 3 }:sum("rise")
   :map(function(key, row) return { key, row.record.start, row.result } end)
   :to_files(mill.arg("output", "out"))

return job
