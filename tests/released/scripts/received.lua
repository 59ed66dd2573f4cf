-- Since 0.1.0. Lines that wait in the logs of standard input and of sockets.
local mill = require "tidemill"

local job = mill.job("job")

job:stdin()
   :union(job:listen("tcp://127.0.0.1:0"))
   :union(job:socket_text_stream("127.0.0.1", tonumber(mill.arg("port", "1"))):named("socket"))
   :to_files("out")

return job
