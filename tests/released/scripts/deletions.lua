-- Since 0.3.0. Corrections that wait for SQLite, among them rows that delete.
local mill = require "tidemill"

local job = mill.job("job")
local shift = tonumber(mill.arg("shift", "0"))
local events = job:file_stream("in", { format = "json" })

events:map(function(e) return { id = e.id + shift } end)
   :to_sqlite { file = "out.db", table = "records", key = "id", create = true }
events:map_to_pair(function(e) return e.id + shift, 1 end)
   :to_sqlite { file = "out.db", table = "pairs", key = "id", create = true }

return job
