-- Since 0.2.0. Records that wait in the logs of the other receivers.
local mill = require "tidemill"

local job = mill.job("job", { allow = { "os" } })
local function messages(stream) return stream:map(function(e) return e.message end) end

job:program { "sh", "-c", "cat printed && exec sleep 600" }
   :union(job:flume { port = 0, format = "text" })
   :union(messages(job:listen("http://127.0.0.1:0/hooks")))
   :union(messages(job:listen("syslog://127.0.0.1:0")))
   :union(messages(job:http_stream { url = mill.arg("url") }:named("stream")))
   :to_files("out")

return job
