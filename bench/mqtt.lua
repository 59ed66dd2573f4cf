-- Copies the JSON of an MQTT topic to files (bench/harness/mqtt.py).
local mill = require "tidemill"

local job = mill.job("mqtt", { batch = "100ms" })

job:mqtt {
   url = mill.arg("url"), version = mill.arg("version"), client_id = "bench",
   topics = "devices/#", qos = 1, format = "json",
}:to_files(mill.arg("output"))

return job
