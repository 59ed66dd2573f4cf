-- Upserts the rows of CSV files into PostgreSQL.
local mill = require "tidemill"
local job = mill.job("upsert")

job:file_stream(mill.arg("input"), { format = "csv" })
   :map(function(r) return { id = r.id, name = r.name, amount = r.amount } end)
   :to_postgres { url = mill.arg("url"), table = "accounts", key = "id" }

return job
