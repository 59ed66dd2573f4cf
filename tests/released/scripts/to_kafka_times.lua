-- Since 0.3.0. Rows with timestamps that wait for Kafka.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local rows = common.events(job):map(function(e) return { id = e.id } end)

rows:to_kafka {
   brokers = mill.arg("brokers"), topic = "released-out",
   timestamp = function(row) return 1700000000000 + row.id end,
}

return job
