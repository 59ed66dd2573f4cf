-- Each shop's sales in each minute, with prices as Lua numbers or as decimals.
local mill = require "tidemill"

local job = mill.job("decimals")

local types = mill.arg("what") == "decimals" and { price = "decimal" } or nil
job:file_stream(mill.arg("input"), { format = "json", order = "name", types = types })
   :event_time("ts", { max_delay = "1m" }):key_by("shop"):tumbling("1m"):sum("price")
   :values():to_files(mill.arg("output"))

return job
