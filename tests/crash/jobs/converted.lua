-- Lines "KEY NUMBER" into partitions of compressed CSV that rolls, and of JSON that does not.
local mill = require "tidemill"
local job = mill.job("converted")
local out, remote = mill.arg("output"), mill.arg("remote", "false")

local rows = job:text_file_stream(mill.arg("input")):map(function(line)
   local key, n = line:match("^(%S+) (%d+)$")
   return { key = key, n = tonumber(n), rest = n % 3 }
end)
rows:to_files(out .. "/rolled", {
   format = "csv", compress = "gzip", partition_by = "rest", roll = "40KiB", remote = remote,
})
rows:to_files(out .. "/each", { partition_by = "rest", remote = remote })

return job
