-- Counts the orders that are open and overdue. With `clock=no`, the row says which it is.
local mill = require "tidemill.v2"
local job = mill.job("waiting", { workers = 1 })

local status = mill.arg("clock", "yes") == "yes"
   and function(_, order) return mill.passed(order.due) and "overdue" or "open" end
   or function(_, order) return order.is_overdue and "overdue" or "open" end

job:file_stream("in", { format = "json" }):key_by("id"):latest()
   :map_keys(status):running():count()
   :to_files("out")

return job
