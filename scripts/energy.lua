-- Energy meters: each one's energy, mean power and cost by hour and by local day, its share of its
-- building's day, and an alert when it falls silent. A kWh costs 0.32 by day, and 0.18 at night.
--
--   tidemill run --set input=DIR --set meters=FILE --set output=OUT/ scripts/energy.lua
--
-- input   a folder of CSV with the columns meter, ts, kwh (a counter, which may be reset) and watts
-- meters  CSV with the columns meter, building and since
-- output  gets alerts/, and energy.db with the tables hours, days and shares
local mill = require "tidemill.v2"
local job, out = mill.job("energy"), mill.arg("output", "out/")
local meters = mill.table(mill.arg("meters", mill.beside("data/energy/meters.csv")),
   { key = "meter" })
local ZONE, GAP = { zone = "Europe/Berlin" }, { max_gap = "6h" }

local function into(name, by)
   return { file = out .. "energy.db", table = name, key = { "meter", by }, create = true }
end

local function price(hour)
   local clock = tonumber(mill.format_time(hour.start_ms, "%H", ZONE))
   return clock >= 6 and clock < 22 and 0.32 or 0.18
end

local readings = job:file_stream(mill.arg("input", mill.beside("data/energy/readings/")),
   { format = "csv", types = { kwh = "number", watts = "number" } })
   :event_time("ts", { max_delay = "5m" }):key_by("meter")

local hours = readings:tumbling("1h")
   :summarize { kwh = mill.increase("kwh", GAP), watts = mill.time_avg("watts", GAP) }
   :named("hours")
   :map_values(function(r, _, hour) return mill.with(r, { cost = r.kwh * price(hour) }) end)
hours:map(function(meter, r, hour) return mill.with(r, { meter = meter, hour = hour.start_ms }) end)
   :to_sqlite(into("hours", "hour"))

local days = hours:tumbling("1d", ZONE):summarize { kwh = mill.sum("kwh"), cost = mill.sum("cost") }
   :named("days"):map_values(function(r, meter, day)
      return mill.with(r, { meter = meter, day = mill.format_time(day.start_ms, "%F", ZONE) })
   end)
days:values():to_sqlite(into("days", "day"))

local parts = days:map_keys(function(meter) return meters[meter].building end)
parts:join(parts:by_window():sum("kwh"):named("buildings"), { as = "total" }):map(function(_, r)
   return { meter = r.meter, day = r.day, share = r.total > 0 and r.kwh / r.total or 0 }
end):to_sqlite(into("shares", "day"))

readings:alert { silent_after = "30m", keys = meters, keys_since = "since" }
   :named("silence"):to_files(out .. "alerts", { roll = "1m" })

local NOON, HOUR = 1714557600000, 3600000 -- noon in Berlin

--- Give the readings {meter, minute, kwh, watts}. Two days later, all their windows have closed.
local function send(t, list)
   t:input("meter,ts,kwh,watts")
   for _, r in ipairs(list) do
      t:input(("%s,%d,%d,%d"):format(r[1], NOON + r[2] * 60000, r[3], r[4]))
   end
   t:input(("m3,%d,0,0"):format(NOON + 48 * HOUR))
   t:advance()
end

job:test("two hours share the time between two readings, also over a reset", function(t)
   send(t, { { "m1", 30, 90, 1000 }, { "m1", 45, 91, 3000 }, { "m1", 75, 2, 0 } })
   t:expect {
      { meter = "m1", hour = NOON, kwh = 2, watts = 2000, cost = 0.64 },
      { meter = "m1", hour = NOON + HOUR, kwh = 1, watts = 3000, cost = 0.32 },
   }
end)

job:test("the meters of a building share its day", function(t)
   send(t, { { "m1", 0, 0, 0 }, { "m2", 0, 0, 0 }, { "m1", 20, 3, 0 }, { "m2", 20, 1, 0 } })
   t:expect({ { meter = "m1", day = "2024-05-01", share = 0.75 },
      { meter = "m2", day = "2024-05-01", share = 0.25 } }, 3)
end)

return job
