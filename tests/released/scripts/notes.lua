-- Since 0.3.0. Requests that wait in the log of a webhook, and the last event id of a stream.
local mill = require "tidemill"

local job = mill.job("job")

job:listen("http://127.0.0.1:0/hooks")
   :map(function()
      local origin = mill.origin()
      return origin.query.from == "here" and origin.headers["x-message"]
   end)
   :union(job:http_stream { url = "http://stream.invalid/" }:map(function(e) return e.message end))
   :to_files("out")

return job
