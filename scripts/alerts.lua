-- Alerts for hosts whose CPU, memory or network stays over a threshold, and their end.
--
--   tidemill run --set input=samples/ scripts/alerts.lua
--   tidemill run --once --set input=samples/ --set output=OUT scripts/alerts.lua
--
-- input   a folder of CSV files, header time,host,metric,value (data/samples/);
--         time in ms or ISO 8601; metric cpu, memory or network, in per cent
-- hold    an alert begins when a metric was over its threshold for this many seconds (30)
-- output  a folder for JSON rows ["host metric", "begins" or "ends", time in ms]; else they are
--         printed
--
-- One value below the threshold restarts the hold time. An alert ends only below a lower
-- threshold, so that a value at the threshold does not switch it on and off.
local mill = require "tidemill.v2"

local BEGINS = { cpu = 90, memory = 95, network = 80 }
local ENDS = { cpu = 80, memory = 90, network = 60 }
local hold_ms = tonumber(mill.arg("hold", "30")) * 1000
local output = mill.arg("output")

local job = mill.job("alerts", { batch = "1s" })

-- s.over: since when the metric is over its threshold; s.alert: whether it was reported.
local function watch(key, sample, state)
   local s = state:get() or {}
   local value, time = sample.value, state.time
   if s.alert then
      if value < ENDS[sample.metric] then
         state:remove()
         return key, { what = "ends", time = time }
      end
   elseif value < BEGINS[sample.metric] then
      if s.over then state:remove() end
   elseif not s.over then
      state:update { over = time }
   elseif time - s.over >= hold_ms then
      state:update { over = s.over, alert = true }
      return key, { what = "begins", time = time }
   end
end

local alerts = job:file_stream(mill.arg("input", mill.beside("data/samples/")),
      { format = "csv", types = { value = "number" } })
   :filter(function(s) return BEGINS[s.metric] ~= nil end)
   :event_time("time", { max_delay = "10s" })
   :map_to_pair(function(s)
      return s.host .. " " .. s.metric, { metric = s.metric, value = s.value }
   end)
   :map_with_state(watch, { gives = "pairs" })
   :named("alerts")
   :map(function(key, alert) return { key, alert.what, alert.time } end)

if output then
   alerts:to_files(output, { format = "json", roll = "1m" })
else
   alerts:map(function(a) return ("%s: %s"):format(a[1], a[2]) end):print(100)
end

job:test("an alert begins when a metric was over its threshold for long enough", function(t)
   t:input("time,host,metric,value", "100000,a,cpu,91", "110000,a,cpu,95", "120000,a,cpu,92",
      "130000,a,cpu,99", "140000,a,cpu,97")
   t:advance()
   t:expect(output and { { "a cpu", "begins", 130000 } } or { "a cpu: begins" })
end)

return job
