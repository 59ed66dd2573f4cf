-- scripts/ads.lua from topic to topic, for the workload kafka_ysb.
local mill = require "tidemill"

local job = mill.job("kafka_ysb", { batch = "1s" })
local ads = mill.table(mill.arg("ads"), { key = "ad_id", format = "csv" })
local brokers = mill.arg("brokers")

job:kafka { brokers = brokers, topics = mill.arg("from"), format = "json" }
   :filter(function(e) return e.event_type == "view" and ads[e.ad_id] ~= nil end)
   :event_time("event_time", { max_delay = "60s" })
   :map_to_pair(function(e) return ads[e.ad_id].campaign_id, 1 end)
   :tumbling("10s")
   :count()
   :map_to_pair(function(campaign, views, window)
      return ("%s,%d"):format(campaign, window.start_ms), views
   end)
   :to_kafka { brokers = brokers, topic = mill.arg("to") }

return job
