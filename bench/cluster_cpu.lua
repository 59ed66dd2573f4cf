-- An instance for the workload cluster_cpu. It sums amounts in one of two ways.
local mill = require "tidemill"

local brokers, from = mill.arg("brokers"), mill.arg("from")
local job = mill.job(from, {
   batch = "1s", workers = 1, cluster = { brokers = brokers, session_timeout = "4m" },
})
local events = job:kafka { brokers = brokers, topics = from, format = "json" }

local sums
if mill.arg("kind") == "states" then -- each record is shuffled
   sums = events:map_to_pair(function(e) return e.user, e.amount end)
      :map_with_state(function(user, amount, state)
         if amount == 0 then return ("%s %d"):format(user, state:get()) end
         state:update((state:get() or 0) + amount)
      end)
else -- only sums are
   sums = events:event_time("time", { idle = "1h" })
      :map_to_pair(function(e) return e.page, e.amount end)
      :tumbling("10s"):sum()
      :map(function(page, sum, window) return ("%s,%d %d"):format(page, window.start_ms, sum) end)
end
sums:to_kafka { brokers = brokers, topic = mill.arg("to"), format = "text" }

return job
