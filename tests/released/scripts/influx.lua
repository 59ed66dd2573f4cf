-- Since 0.4.0. Points and binary frames that wait in the logs of receivers.
local mill = require "tidemill"

local job = mill.job("job")
local sized = mill.format { name = "sized", frame = { length = 1 }, decode = tostring }

job:listen("http://127.0.0.1:0", { format = "influx" })
   :map(function(e) return e.fields.message end)
   :union(job:listen("tcp://127.0.0.1:0", { format = sized }))
   :to_files("out")

return job
