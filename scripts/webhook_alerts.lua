-- Posts to a webhook when a service begins to fail, and when it has recovered.
--
--   tidemill run --once scripts/webhook_alerts.lua
--   HOOK=https://... tidemill run --set webhook=HOOK scripts/webhook_alerts.lua
--
-- input    a folder of CSV files, header time,service,status (data/requests/)
-- webhook  the name of the secret that has the URL. It gets {"text": ...}, as Slack and Mattermost
--          expect; without it, the alerts are printed
-- output   a folder that keeps the alerts too
local mill = require "tidemill.v2"

local FAILING, RECOVERED = 0.2, 0.05 -- shares of the requests of a minute
local REQUESTS_MIN = 10 -- fewer say nothing about a service
local webhook, output = mill.arg("webhook"), mill.arg("output")

local job = mill.job("webhook_alerts", { batch = "1s" })

local function alert(service, news, minute)
   local text = "%s %s: %d of %d requests failed in a minute"
   return { text = text:format(service, news, minute.failed, minute.requests) }
end

-- A service has a state while it is failing, so an outage gives two messages however long it is.
local function watch(service, minute, state)
   local share = minute.failed / minute.requests
   if share >= FAILING and not state:exists() then
      state:update(true)
      return alert(service, "is failing", minute)
   elseif share < RECOVERED and state:exists() then
      state:remove()
      return alert(service, "has recovered", minute)
   end
end

local alerts = job:file_stream(mill.arg("input", mill.beside("data/requests/")),
      { format = "csv", types = { status = "number" } })
   :event_time("time", { max_delay = "5s" })
   :map_to_pair(function(request) return request.service, request.status end)
   :tumbling("1m")
   :summarize { requests = mill.count(), failed = mill.count(function(s) return s >= 500 end) }
   :named("minutes")
   :filter(function(_, minute) return minute.requests >= REQUESTS_MIN end)
   :map_with_state(watch)
   :named("failing")

if webhook then alerts:to_http { url = mill.secret(webhook), format = "single" } end
if output then alerts:to_files(output, { roll = "1m" }) end
if not webhook and not output then alerts:print(100) end

job:test("an outage gives one alert and one all-clear, also with a restart", function(t)
   for minute, failed in ipairs { 1, 2, 9, 1, 0, 0 } do
      t:input("time,service,status")
      for i = 1, 10 do
         t:input(("%d,shop,%d"):format(minute * 60000 + i * 1000, i <= failed and 503 or 200))
      end
      t:advance()
      if minute == 3 then t:restart() end
   end
   t:expect_in_order { { text = "shop is failing: 2 of 10 requests failed in a minute" },
      { text = "shop has recovered: 0 of 10 requests failed in a minute" } }
end)

return job
