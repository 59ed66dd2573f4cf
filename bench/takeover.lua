-- Counts equal messages in a cluster, and prints those that come again: the workload takeover of
-- bench/README.md.
local mill = require "tidemill"

local brokers, topic = mill.arg("brokers"), mill.arg("topic")

local job = mill.job(topic, {
   batch = "200ms", workers = 1,
   cluster = { brokers = brokers, standby = true, session_timeout = mill.arg("session") },
})

job:kafka { brokers = brokers, topics = topic }
   :map_to_pair(function(text) return text, true end)
   :map_with_state(function(text, _, state)
      local count = (state:get() or 0) + 1
      state:update(count)
      if count > 1 then return count .. " " .. text end
   end)
   :to_stdout()

return job
