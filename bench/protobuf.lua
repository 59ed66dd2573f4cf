-- Each shop's sales in each minute, from JSON or from Protobuf. "nested" sums a field of a nested
-- message instead, and "whole" writes all records as JSON.
local mill = require "tidemill"

local job = mill.job("protobuf")

local input, output = mill.arg("input"), mill.arg("output")
local format, shape = mill.arg("what"):match("^(%a+)_?(%a*)$")
local sales = job:file_stream(input, {
   format = format, files = "*." .. format, order = "name",
   message = format == "protobuf" and mill.protobuf(input .. "/sale.desc", "Sale") or nil,
})

if shape == "whole" then
   sales:to_files(output)
else
   sales:event_time("at", { max_delay = "1m" }):key_by("shop"):tumbling("1m")
      :sum(shape == "nested" and function(e) return e.buyer.visits end or "price")
      :values():to_files(output)
end

return job
