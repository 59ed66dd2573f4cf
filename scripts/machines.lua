-- Predicts when a machine needs service, from the trend of its vibration.
--
--   tidemill run --once scripts/machines.lua
--
-- input   a folder of CSV files, header time,machine,vibration (data/machines/)
-- limit   the vibration at which a machine must stop, in mm/s (7.1)
-- output  a folder for JSON rows [machine, {hours_left}, window]; else they are printed
--
-- Each hour, it fits a line to the last six hours, and reports machines that will reach the limit
-- within a day.
local mill = require "tidemill.v2"

local LIMIT = tonumber(mill.arg("limit", "7.1"))
local HOURS_AHEAD = 24
local READINGS_MIN = 12 -- in fewer, noise looks like a trend
local HOUR_MS = 3600 * 1000
local output = mill.arg("output")

local job = mill.job("machines", { batch = "1s" })

--- Least squares. @return the line's value at the last reading, and its rise in an hour
local function fit(readings)
   local n, sx, sy, sxx, sxy = #readings, 0, 0, 0, 0
   for _, reading in ipairs(readings) do
      local x, y = (reading.time - readings[n].time) / HOUR_MS, reading.vibration
      sx, sy, sxx, sxy = sx + x, sy + y, sxx + x * x, sxy + x * y
   end
   local rise = sxx > 0 and (n * sxy - sx * sy) / (n * sxx - sx * sx) or 0
   return (sy - rise * sx) / n, rise
end

local function forecast(readings)
   local now, rise = fit(readings)
   local hours = now >= LIMIT and 0 or rise > 0 and (LIMIT - now) / rise or math.huge
   return { hours_left = math.floor(hours + 0.5) }
end

local warnings = job:file_stream(mill.arg("input", mill.beside("data/machines/")),
      { format = "csv", types = { time = "time", vibration = "number" } })
   :event_time("time", { max_delay = "1m" })
   :map_to_pair(function(e)
      return e.machine, { time = e.time, vibration = assert(e.vibration, "no vibration") }
   end)
   :sliding("6h", "1h"):list()
   :filter(function(_, readings) return #readings >= READINGS_MIN end)
   :map_values(forecast)
   :filter(function(_, f) return f.hours_left <= HOURS_AHEAD end)

if output then warnings:to_files(output, { roll = "1m" }) else warnings:print(100) end

job:test("a rising vibration is reported, a high but steady one is not", function(t)
   t:input("time,machine,vibration")
   for i = 0, 11 do
      local time = ("1970-01-01T%02d:%02d:00Z"):format(i / 2, i % 2 * 30)
      t:input(time .. ",pump," .. LIMIT - 3.1 + i / 10, time .. ",fan," .. LIMIT - 0.5)
   end
   t:advance()
   t:expect { { "pump", { hours_left = 10 }, { start_ms = 0, end_ms = 6 * HOUR_MS } } }
end)

return job
