-- The largest and the smallest id of each key so far, of "KEY ID" lines.
local mill = require "tidemill"

local job = mill.job("ids")

local ids = job:text_file_stream(mill.arg("input")):map_to_pair(function(line)
   return mill.field(line, 1), mill.number(mill.field(line, 2))
end)

ids:running():max():to_files(mill.arg("output") .. "/max")
ids:running():summarize { id = mill.min() }:to_files(mill.arg("output") .. "/min")

return job
