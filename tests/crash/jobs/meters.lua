-- Lines "KEY TIME VALUE". Counters are reset, and rare keys have gaps.
local mill = require "tidemill"

local job = mill.job("meters")
local GAP = { max_gap = "90ms" }
local function rounded(x) return x and math.floor(x * 8 + 0.3183) or mill.null end

job:text_file_stream(mill.arg("input", "in"))
   :event_time(function(line) return tonumber(line:match("^%S+ (%S+)")) end,
      { max_delay = "100ms", idle = "100ms" })
   :map_to_pair(function(line) return line:match("^%S+"), tonumber(line:match("%S+$")) end)
   :tumbling("40ms")
   :summarize { up = mill.increase(GAP), avg = mill.time_avg(GAP), n = mill.count() }
   :map(function(key, r, w) return { key, w.start_ms, rounded(r.up), rounded(r.avg), r.n } end)
   :to_files(mill.arg("output", "out"))

return job
