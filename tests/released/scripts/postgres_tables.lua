-- Since 0.4.0. The rows of a followed table, the position in its server, and changes that wait.
local mill = require "tidemill"

local job = mill.job("job")

job:postgres { url = mill.arg("url"), slot = "released" }:table("t")
   :changes()
   :map(function(c) return c.new and c.key or -c.key end)
   :to_files("out")

return job
