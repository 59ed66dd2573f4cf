-- Nested spans with an array of attributes: a row for each trace, once it is quiet for 30 s.
local mill = require "tidemill"
local job, input = mill.job("traces"), mill.arg("input")

local function has_failed(span)
   for _, attribute in ipairs(span.attributes) do
      if attribute.key == "http.status_code" then return attribute.value >= 500 end
   end
   return false
end

job:file_stream(input .. "spans", { format = "json" }):event_time("ts", { max_delay = "10s" })
   :key_by("trace_id"):session("30s"):summarize {
      spans = mill.count(),
      errors = mill.count(has_failed),
      slowest_us = mill.max("duration_us"),
      services = mill.distinct(function(span) return span.resource.service end),
   }:to_files(mill.arg("output"))

return job
