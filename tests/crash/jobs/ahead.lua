-- Windows over "KEY TIME" lines, some of which are far ahead of the others.
local mill = require "tidemill"

local job = mill.job("ahead")

job:text_file_stream(mill.arg("input"), { order = "name" })
   :event_time(function(line) return line:match("%d+$") end, { unit = "ms", max_jump = "1s" })
   :key_by(function(line) return line:match("^%S+") end)
   :tumbling("50ms"):count():to_files(mill.arg("output"))

return job
