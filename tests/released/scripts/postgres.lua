-- Since 0.2.0. Rows that wait for PostgreSQL.
local mill = require "tidemill"
local common = require "common"

local job = mill.job("job")
local rows = common.events(job):map(function(e) return { id = e.id } end)

rows:to_postgres {
   url = mill.arg("url"), table = "log", create = true, columns = { id = "integer" },
}

return job
