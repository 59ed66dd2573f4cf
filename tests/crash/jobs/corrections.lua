-- Windows of each kind over "KEY TIME NUMBER" lines, which late lines correct.
local mill = require "tidemill"

local output = mill.arg("output")
local job = mill.job("corrections")

local keyed = job:text_file_stream(mill.arg("input"), { order = "name" })
   :event_time(function(line) return line:match("^%S+ (%d+)") end)
   :map_to_pair(function(line)
      local key, number = line:match("^(%S+) %d+ (%d+)$")
      return key, tonumber(number)
   end)

local CORRECT = { correct_for = "600ms" }

keyed:tumbling("50ms", CORRECT):distinct():to_files(output .. "/tumbling")
keyed:sliding("60ms", "20ms", CORRECT):count():to_files(output .. "/sliding")
keyed:session("25ms", CORRECT):sum():to_files(output .. "/session")

return job
