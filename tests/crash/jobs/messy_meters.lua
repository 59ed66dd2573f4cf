-- Lines "KEY TIME VALUE". Counters have glitches and gaps, and few lines have a state.
local mill = require "tidemill.v2"

local job = mill.job("messy_meters")
local function rounded(x) return x and math.floor(x * 8 + 0.3183) or mill.null end
local function is_on(v) if v % 5 == 0 then return v % 2 == 0 end end

job:text_file_stream(mill.arg("input", "in"))
   :event_time(function(line) return tonumber(line:match("^%S+ (%S+)")) end,
      { max_delay = "100ms", idle = "forever", unit = "ms" })
   :map_to_pair(function(line) return line:match("^%S+"), tonumber(line:match("%S+$")) end)
   :tumbling("40ms")
   :summarize { up = mill.increase { max_gap = "90ms" },
      on = mill.time_in(is_on, { unit = "1ms", forget_after = "500ms" }) }
   :map(function(key, r, w) return { key, w.start_ms, rounded(r.up), rounded(r.on) } end)
   :to_files(mill.arg("output", "out"))

return job
