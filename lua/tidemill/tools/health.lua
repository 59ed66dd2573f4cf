--- `tidemill health`: whether a job runs, and its batches do not hang. It is made for probes, which
--- know only the exit codes 0 and 1.
local engine = require "tidemill.engine"
local printing = require "tidemill.tools.printing"

local M = {}

---@param options table of the command line: data, timeout (s), json
---@return integer exit code
function M.main(options)
   local state, reason = engine.health(options.data, options.timeout * 1000)
   local is_healthy = state == "healthy"
   if options.json then
      printing.json { healthy = is_healthy, state = state, reason = reason }
   else
      print(is_healthy and "healthy" or "not healthy: " .. reason)
   end
   return is_healthy and 0 or 1
end

return M
