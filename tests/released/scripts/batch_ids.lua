-- Since 0.3.0. Marks with ids in a folder and in SQLite, and a copy of the data directory.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local rows = common.events(job):map(function(e) return { id = e.id } end)

rows:map(function(row) return row.id end):to_files("out")
rows:to_sqlite { file = "out.db", table = "log", create = true, columns = { id = "integer" } }

return job
