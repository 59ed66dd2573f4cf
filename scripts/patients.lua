-- Watches the sensors of patients: values that stay out of range, and sensors that fall silent.
-- The ranges are examples; this is not a medical device.
--
--   tidemill run --once scripts/patients.lua
--
-- input   a folder of CSV files, header time,patient,sign,value (data/vitals/)
-- output  a folder for JSON rows {patient, sign, status, time}, which appear within a minute;
--         else they are printed
--
-- Silence is measured by the clock, not in event time, which stands still if all sensors fail.
local mill = require "tidemill.v2"

local RANGES = { pulse = { 50, 110 }, oxygen = { 92, 100 }, temperature = { 35.5, 38.5 } }
local READINGS = 3 -- in a row change the status; a single one is often a sensor that slipped
local SILENCE_MS = 60 * 1000
local output = mill.arg("output")

local job = mill.job("patients", { batch = "1s" })

local function judge(e)
   local range = assert(RANGES[e.sign], "the sign is unknown")
   local status = e.value < range[1] and "low" or e.value > range[2] and "high" or "normal"
   return { e.patient, e.sign }, { status = status, time = mill.time(e.time) }
end

local function watch(key, reading, state, emit)
   local s = state:get() or { status = "normal", others = 0 }
   if state.woke_at then
      reading, s.others = { status = "silent", time = state.woke_at }, READINGS
   else
      s.others = reading.status == s.status and 0 or s.others + 1
      state:wake_at(mill.now() + SILENCE_MS)
   end
   if s.others >= READINGS then
      s.status, s.others = reading.status, 0
      emit { patient = key[1], sign = key[2], status = s.status, time = reading.time }
   end
   state:update(s)
end

local changes = job:file_stream(mill.arg("input", mill.beside("data/vitals/")),
      { format = "csv", types = { value = "number" } })
   :map_to_pair(judge)
   :map_with_state(watch):named("sensors")

if output then changes:to_files(output, { roll = "1m" }) else changes:print(100) end

local function row(status, time)
   return { patient = "ann", sign = "pulse", status = status, time = time }
end

job:test("only three readings in a row change the status", function(t)
   t:input("time,patient,sign,value")
   for time, pulse in ipairs { 0, 130, 70, 120, 125, 130, 135, 80, 80, 80 } do
      t:input(("%d,ann,pulse,%d"):format(time, pulse))
   end
   t:advance()
   t:expect_in_order { row("high", 6), row("normal", 10) }
end)

job:test("a silent sensor is reported once, after a minute", function(t)
   t:input("time,patient,sign,value", "1,ann,pulse,70")
   t:advance("59s")
   t:expect {}
   t:advance("2m")
   t:expect { row("silent", 61000) }
end)

return job
