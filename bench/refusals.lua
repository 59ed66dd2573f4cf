-- Writes JSON records into a database that refuses some of them.
local mill = require "tidemill"
local job = mill.job("refusals")

local target, address = mill.arg("target"), mill.arg("address")
local records = job:file_stream(mill.arg("input"), { format = "json" })

if target == "redis" then
   records:map_to_pair(function(r) return r.v .. ":" .. r.n, r.name end)
      :to_redis { url = address, key = "r", type = "string" }
elseif target == "sqlite" then
   records:to_sqlite { file = address, table = "t" }
else
   records:to_postgres { url = address, table = "t", key = target == "upsert" and "n" or nil }
end

return job
