-- Overall equipment effectiveness (OEE) of each machine and shift: availability x performance x
-- quality. Shifts begin at 06:00, 14:00 and 22:00 in Berlin. A machine that is off gets a row too.
--
--   tidemill run --set input=DIR --set machines=FILE --set output=OUT/ scripts/oee.lua
--
-- input     a folder of JSON lines with machine and t. A line has either the state (run, idle, down
--           or planned), which is sent only on change, or the counters total and good
-- machines  CSV with the columns machine and cycle, the ideal number of seconds for a piece
-- output    gets oee.db with the table shifts
local mill = require "tidemill.v2"
local job, out = mill.job("oee"), mill.arg("output", "out/")
local machines = mill.table(mill.arg("machines", mill.beside("data/oee/machines.csv")),
   { key = "machine", types = { cycle = "number" } })

local function seconds_in(state) return mill.time_in(function(e) return e.state == state end) end

local function with_oee(r, machine, shift)
   if (r.run or 0) == 0 or r.total == 0 then return mill.with(r, { oee = 0 }) end
   local availability = r.run / ((shift.end_ms - shift.start_ms) / 1000 - r.planned)
   local performance = machines[machine].cycle * r.total / r.run
   return mill.with(r, { oee = availability * performance * r.good / r.total })
end

job:file_stream(mill.arg("input", mill.beside("data/oee/messages/")), { format = "json" })
   :event_time("t", { max_delay = "7m" }):key_by("machine")
   :tumbling("8h", { starts_at = "06:00", zone = "Europe/Berlin" })
   :summarize {
      run = seconds_in("run"), planned = seconds_in("planned"),
      total = mill.increase("total"), good = mill.increase("good"),
   }:named("shifts")
   :map_values(with_oee)
   :to_sqlite { file = out .. "oee.db", table = "shifts", key = { "machine", "window_start" },
      create = true }

local SIX, HOUR = 1714536000000, 3600000 -- 06:00 in Berlin

job:test("a state holds between counters, and a machine that is down gets its row", function(t)
   for _, e in ipairs {
      { 0, state = "run" }, { 0, total = 1000, good = 900 }, { 2, total = 0, good = 0 }, -- a glitch
      { 3, total = 2440, good = 1620 }, { 4, state = "down" }, { 16, state = "idle" },
   } do
      t:input { machine = "m1", t = SIX + e[1] * HOUR, state = e.state, total = e.total,
         good = e.good }
   end
   t:advance()
   local function shift(h) return { start_ms = SIX + h * HOUR, end_ms = SIX + (h + 8) * HOUR } end
   t:expect {
      { "m1", { run = 14400, planned = 0, total = 1440, good = 720, oee = 0.25 }, shift(0) },
      { "m1", { run = 0, planned = 0, total = 0, good = 0, oee = 0 }, shift(8) },
   }
end)

return job
