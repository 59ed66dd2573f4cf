-- Since 0.3.0. A backlog for SQLite, with a count of dropped rows and a bound on what was sent.
local mill = require "tidemill"

local job = mill.job("job")
local events = job:file_stream("in", { format = "json", max_records_per_batch = 2 })

events:map(function(e) return { id = e.id } end):to_sqlite {
   file = "out.db", table = "log", create = true, columns = { id = "integer" },
   timeout = "50ms", backlog = "4KiB", when_full = "drop_oldest",
}

return job
