-- A job with two shuffles for the workload cluster_delay: alone, or as an instance of a cluster.
-- Each row begins with a number, from which the workload knows when the row was due.
local mill = require "tidemill"

local brokers, from = mill.arg("brokers"), mill.arg("from")
local kind = mill.arg("kind")
local mark = mill.arg("mark") -- the reload changes it
local job = mill.job(from, {
   batch = "200ms", workers = 1,
   cluster = mill.arg("instances") ~= "1" and { brokers = brokers, standby = kind == "standby" }
      or nil,
})
local events = job:kafka { brokers = brokers, topics = from, format = "json" }

local function count(state)
   local n = (state:get() or 0) + 1
   state:update(n)
   return n
end

local rows
if kind ~= "windows" then -- a row for each event that has a page
   rows = events:map_to_pair(function(e) return e.user, { e.time, e.page } end)
      :map_with_state(function(_, e, state)
         local n = count(state)
         if e[2] then return { e[1], e[2], n } end
      end):named("users")
      :map_to_pair(function(e) return e[2], e end)
      :map_with_state(function(_, e, state)
         return ("%d %s %d %d"):format(e[1], mark, e[3], count(state))
      end):named("pages")
else -- a row for each window
   rows = events:event_time("time", { max_delay = "0s", idle = "1h" })
      :map_to_pair(function(e) return e.page, 1 end)
      :tumbling("100ms"):sum():named("pages")
      :map_to_pair(function(_, sum) return "all", sum end)
      :tumbling("100ms"):sum():named("all")
      :map(function(_, sum, window) return ("%d %s %d"):format(window.end_ms, mark, sum) end)
end
rows:to_kafka { brokers = brokers, topic = mill.arg("to"), format = "text" }

return job
