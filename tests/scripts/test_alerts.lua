-- More tests of scripts/alerts.lua than an example has room for.
local job = require "alerts"
local output = require("tidemill.v2").arg("output")

--- Lines of one metric of one host, ten seconds apart.
local function samples(first, host, metric, ...)
   local list = { "time,host,metric,value" }
   for i, value in ipairs { ... } do
      list[i + 1] = ("%d,%s,%s,%s"):format((first + 10 * (i - 1)) * 1000, host, metric, value)
   end
   return unpack(list)
end

job:test("one value below the threshold ends what was being held", function(t)
   t:input(samples(100, "a", "cpu", 91, 95, 92, 89, 97, 97, 97))
   t:advance()
   t:expect {}
end)

job:test("an alert ends below the lower threshold, and may begin again", function(t)
   t:input(samples(100, "a", "network", 80, 80, 80, 80, 79, 60, 59, 80, 80, 80, 80))
   t:advance()
   t:expect(output and { { "a network", "begins", 130000 }, { "a network", "ends", 160000 },
         { "a network", "begins", 200000 } }
      or { "a network: begins", "a network: ends", "a network: begins" })
end)

job:test("hosts and metrics have alerts of their own", function(t)
   t:input(samples(100, "a", "cpu", 91, 95, 92))
   t:advance()
   t:input(samples(130, "b", "cpu", 99))
   t:input(samples(130, "a", "memory", 99))
   t:advance()
   t:expect {}
end)

return job
