-- Copies a topic to another one, with its keys: the workload kafka_identity of bench/README.md.
local mill = require "tidemill"

local brokers = mill.arg("brokers")

local job = mill.job("kafka_identity", { batch = "1s" })

job:kafka { brokers = brokers, topics = mill.arg("from"), key = "text", format = "text" }
   :to_kafka {
      brokers = brokers, topic = mill.arg("to"), format = "text",
      exactly_once = mill.arg("exactly_once", "true"),
   }

return job
