-- Devices behind a gateway: which have fallen silent, and a table of each one's minutes. Gaps are
-- filled with the value before them, and corrected when a device sends what it had kept.
--
--   tidemill run --set input=DIR --set output=OUT/ scripts/devices.lua
--
-- input   a folder of JSON records {dev, v, ts, sent, rx}. ts and sent are by the device's clock,
--         which may be wrong: when it measured v, and when it sent it. rx is by the gateway's
-- output  gets alerts/, rows {dev, what, at}, and minutes.db
-- url     a PostgreSQL database for the minutes, in place of minutes.db
local mill = require "tidemill.v2"
local job, out, url = mill.job("devices"), mill.arg("output", "out/"), mill.arg("url")
local readings = job:file_stream(mill.arg("input", mill.beside("data/devices/")),
   { format = "json" })

local WHAT = { silent = "silent", resolved = "back" }
readings:event_time("rx", { max_delay = "5s" }):named("received"):key_by("dev")
   :alert { silent_after = "1m" }:named("silence")
   :map(function(a) return { dev = a.key, what = WHAT[a.status], at = a.time } end)
   :to_files(out .. "alerts", { roll = "1m" })

local minutes = readings:event_time(function(e) return e.ts + e.rx - e.sent end):named("measured")
   :key_by("dev"):tumbling("1m", { fill = "previous", fill_gaps_only = true, fill_for = "100m",
      correct_for = "2h" }):summarize { avg = mill.avg("v"), n = mill.count() }:named("minutes")
   :map(function(dev, r, w)
      return { dev = dev, minute = w.start_ms, avg = r.avg, n = w.filled and 0 or r.n }
   end)
local target = { url = url, file = not url and out .. "minutes.db" or nil, table = "minutes",
   key = { "dev", "minute" }, create = true,
   columns = { dev = "string", minute = "time", avg = "number", n = "integer" } }
if url then minutes:to_postgres(target) else minutes:to_sqlite(target) end

job:test("a gap is reported, filled, and corrected", function(t)
   local function reading(s, v, sent)
      return { dev = "d", v = v, ts = s * 1000, sent = (sent or s) * 1000, rx = (sent or s) * 1000 }
   end
   local function minute(m, avg, n) return { dev = "d", minute = m * 60000, avg = avg, n = n } end
   t:input(reading(0, 10), reading(130, 30), reading(180, 30))
   t:advance()
   t:expect { { dev = "d", what = "silent", at = 60000 },
      { dev = "d", what = "back", at = 130000 } }
   t:expect({ minute(0, 10, 1), minute(1, 10, 0), minute(2, 30, 1) }, 2)
   t:input(reading(70, 20, 190))
   t:advance()
   t:expect({ minute(1, 20, 1), minute(3, 30, 1) }, 2)
end)

return job
