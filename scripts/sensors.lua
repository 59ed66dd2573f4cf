-- Devices on MQTT: alerts when one is hot or silent, and all readings as Parquet files by day.
--
--   tidemill run --set url=mqtt://localhost scripts/sensors.lua
--   mosquitto_sub -v -t 'alerts/#' &
--   mosquitto_pub -q 2 -t sensors/oven -m "{\"time\": $(date +%s000), \"celsius\": 95}"
--
-- url     the broker. Devices send {time, celsius} to sensors/NAME; alerts go to alerts/NAME
-- output  a folder (out/), or s3://BUCKET/PREFIX
--
-- New files appear every ten minutes, and when the job stops. In DuckDB:
--
--   SELECT day, device, max(celsius) FROM 'out/*/*.parquet' GROUP BY ALL ORDER BY ALL;
local mill = require "tidemill.v2"
local job, url = mill.job("sensors"), mill.arg("url", "mqtt://localhost")

local readings = job:mqtt { url = url, topics = "sensors/+", format = "json" }
   :map(function(e)
      local device = mill.origin().topic:match("/(.*)")
      return { device = device, time = mill.time(e.time), celsius = e.celsius }
   end)

readings:key_by("device")
   :alert { when = function(r) return r.celsius > 80 end, silent_after = "5m" }:named("heat")
   :map(function(a) return { device = a.key, status = a.status, celsius = a.value.celsius } end)
   :to_mqtt { url = url, topic = function(a) return "alerts/" .. a.device end, retain = true }

readings:to_files(mill.arg("output", "out/"), {
   format = "parquet", columns = { device = "string", time = "time", celsius = "number" },
   partition_by = { day = function(r) return mill.format_time(r.time, "%F") end }, roll = "10m",
})

job:test("a device fires once while it is hot", function(t)
   for i, celsius in ipairs { 70, 95, 96, 60 } do
      t:input(t:message { topic = "sensors/oven", value = { time = i * 1000, celsius = celsius } })
   end
   t:advance()
   t:expect { { device = "oven", status = "firing", celsius = 95 },
      { device = "oven", status = "resolved", celsius = 60 } }
end)

return job
