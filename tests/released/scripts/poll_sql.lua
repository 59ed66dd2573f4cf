-- Since 0.4.0. Positions of job:poll_sql: a settled one, and one with recent rows.
local mill = require "tidemill"

local job = mill.job("job")

job:poll_sql { file = "shop.db", query = "SELECT * FROM t", cursor = "up" }:to_files("settled")
job:poll_sql { file = "shop.db", query = "SELECT * FROM t", cursor = "down", overlap = "30000d" }
   :to_files("recent")

return job
