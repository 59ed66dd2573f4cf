-- Looks up each line in a side table, as a plain key or by network, and adds up what it finds.
local mill = require "tidemill"

local job = mill.job("networks")

local rows = mill.table(mill.arg("table"), { [mill.arg("by")] = "what", types = { n = "number" } })

job:text_file_stream(mill.arg("input"))
   :map_to_pair(function(address) return "all", rows[address].n end)
   :running():sum():values():to_files(mill.arg("output"))

return job
