-- Break-ins by guessing: three failed logins of a user, and then one that works, within 5 minutes.
--
--   tidemill run --set input=logs/ scripts/logins.lua
--   tidemill run --once --set input=logs/ --set output=OUT scripts/logins.lua
--
-- input   a folder of CSV files, header time,user,address,result (data/logins/);
--         result is failed or accepted
-- output  a folder for JSON rows, the four logins of each break-in; else they are printed
--
-- It shows how to find a pattern of events. The state of a user is the part of the pattern seen
-- so far: the last failed logins, at most three. A timer removes those that are too old, so
-- inactive users cost nothing. event_time sorts logins that were logged out of order.
local mill = require "tidemill.v2"

local WITHIN = 5 * 60 * 1000
local TRIES = 3
local output = mill.arg("output")

local job = mill.job("logins", { batch = "1s" })

local function forget_before(failed, time)
   while failed[1] and failed[1].time < time do table.remove(failed, 1) end
end

local function watch(_, login, state, emit)
   local failed = state:get() or {}
   forget_before(failed, state.time - WITHIN)
   if login and login.result == "failed" then
      failed[#failed + 1] = login
      if #failed > TRIES then table.remove(failed, 1) end
   elseif login then -- it worked
      if #failed == TRIES then
         for _, try in ipairs(failed) do emit(try) end
         emit(login)
      end
      failed = {}
   end
   if #failed == 0 then return state:remove() end
   state:update(failed)
   state:wake_at(failed[1].time + WITHIN + 1)
end

local logins = job:file_stream(mill.arg("input", mill.beside("data/logins/")), { format = "csv" })
   :event_time("time", { max_delay = "10s" })
   :map_to_pair(function(e)
      return e.user,
         { time = mill.time(e.time), user = e.user, address = e.address, result = e.result }
   end)
   :map_with_state(watch)
   :named("logins")

if output then
   logins:to_files(output, { format = "json", roll = "1m" })
else
   logins:print(100)
end

job:test("three that failed, and one that worked, in 5 minutes", function(t)
   local rows = {}
   t:input("time,user,address,result")
   for i, result in ipairs { "failed", "failed", "failed", "accepted" } do
      rows[i] = { time = i * 100000, user = "ann", address = "192.0.2.1", result = result }
   end
   for _, i in ipairs { 1, 2, 4, 3 } do
      t:input(("%d,ann,192.0.2.1,%s"):format(rows[i].time, rows[i].result))
   end
   t:advance()
   t:expect(rows)
end)

return job
