-- Since 0.2.0. Rows that wait for Kafka.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local rows = common.events(job):map(function(e) return { id = e.id } end)

rows:to_kafka { brokers = mill.arg("brokers"), topic = "released-out" }

return job
