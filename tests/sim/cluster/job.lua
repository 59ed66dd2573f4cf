-- The job of the simulation. script.c fills in the next line; model.c says what the job must give.
local given = {}

local mill = require "tidemill"

local brokers = "127.0.0.1:1" -- nothing connects
local FORM = 1000000 -- each form of the state adds this once more

local job = mill.job("sim", {
   batch = given.batch_ms .. "ms", workers = given.workers, on_error = "fail",
   cluster = {
      brokers = brokers, session_timeout = "6s", standby = given.standby == 1,
      options = { ["transaction.timeout.ms"] = 30000 },
   },
})

local function fail_at(place, id)
   if given.fails_at == place and id >= given.fails_from and id % 3 == 0 then error("bad") end
end

local function write(id, rows)
   rows:to_kafka { brokers = brokers, topic = "out", id = id, format = "text" }
end

local events = job:kafka { brokers = brokers, topics = "in", format = "json" }:named("in")
   :event_time("time", { max_delay = "2s", idle = "1d" }):named("time")
   :filter(function(e) return e.id > 0 end)

-- Each event, with the one before it of its key, and the script on each side of the shuffle.
local links = events:map_to_pair(function(e)
   fail_at(1, e.id)
   return e.key, { e.id, given.number }
end):map_with_state(function(_, event, last)
   local id, added = event[1], given.form * FORM
   local before = (last:get() or added) - added
   fail_at(2, id)
   if id % 4 == 0 then last:remove() else last:update(id + added) end
   return ("link %d %d %d %d"):format(id, before, event[2], given.number)
end, {
   order = "arrival", version = given.form,
   migrate = given.form > 1 and function(old) return old + FORM end or nil,
   migrate_back = given.form > 1 and function(new) return new - FORM end or nil,
}):named("last" .. given.name, { was = given.was > 0 and "last" .. given.was or nil })

write("links", links)
if given.files == 1 then links:to_files("links", { format = "text" }) end

if given.windows == 1 then
   local sums = events:map_to_pair(function(e) return e.key, e.id end)
      :tumbling("2s"):sum():named("sums")
   local totals = sums:map_to_pair(function(key, sum) return key % 2, sum end)
      :tumbling("4s"):sum():named("totals")
   for level, results in ipairs { sums, totals } do
      write("level" .. level, results:map(function(key, sum, window)
         return ("window %d %d %d %d"):format(level - 1, key, window.start_ms, sum)
      end))
   end
end

return job
