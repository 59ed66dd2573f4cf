-- Counts equal messages, and writes those that come again: the job of bench/moving.py.
local mill = require "tidemill"

local brokers, topic = mill.arg("brokers"), mill.arg("topic")

local job = mill.job(topic, {
   batch = "200ms", workers = 1,
   cluster = mill.arg("as") == "cluster" and { brokers = brokers } or nil,
})

job:kafka { brokers = brokers, topics = topic }
   :map_to_pair(function(key) return key, true end)
   :map_with_state(function(key, _, state)
      local count = (state:get() or 0) + 1
      state:update(count)
      if count > 1 then return key .. " " .. count end
   end):named("counts")
   :to_kafka { brokers = brokers, topic = topic .. "-rows", format = "text" }

return job
