-- Since 0.4.0. Binary rows that wait in spools, and a descriptor set in a stored script.
local mill = require "tidemill"
local job = mill.job("job")
local Row = mill.protobuf("row.desc", "Row")

local rows = job:file_stream("in", { format = "json" })
   :map(function(e) return { id = e.id, k = e.k } end)
rows:to_files("out", { format = "protobuf", message = Row, partition_by = "k" })
rows:to_files("rolled", { format = "protobuf", message = Row, roll = "1h" })
rows:to_files("remote", { format = "protobuf", message = Row, roll = "1h", remote = true })

return job
