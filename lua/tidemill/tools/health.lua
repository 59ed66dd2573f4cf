--- `tidemill health`: whether a job runs, and its batches do not hang. It is made for probes, which
--- know only the exit codes 0 and 1. With --results, its results must also be getting out.
local engine = require "tidemill.engine"
local printing = require "tidemill.tools.printing"

local M = {}

--- Check all jobs: a container's health check cannot know their names. @return as engine.health
local function health_of_all(timeout_ms, results)
   local running, failing = engine.running_jobs()
   if results and failing[1] then
      return "failing", table.concat(failing, ", ") .. ": the job fails and is restarted; the log "
         .. "of its folder has the reason"
   end
   if #running == 0 then return "stopped", "no job of this user runs" end
   for _, data in ipairs(running) do
      local state, reason = engine.health(data, timeout_ms, results)
      if state ~= "healthy" then return state, ("%s: %s"):format(data, reason) end
   end
   return "healthy"
end

---@param options table of the command line: data (without it, all jobs), timeout (s), json,
--- results
---@return integer exit code
function M.main(options)
   local state, reason
   if options.data then
      state, reason = engine.health(options.data, options.timeout * 1000, options.results)
   else
      state, reason = health_of_all(options.timeout * 1000, options.results)
   end
   local is_healthy = state == "healthy"
   if options.json then
      printing.json { healthy = is_healthy, state = state, reason = reason }
   elseif is_healthy then -- a new start does not help an instance that waits for its cluster
      print(reason and "healthy, but waiting: " .. printing.visible(reason) or "healthy")
   else
      print("not healthy: " .. printing.visible(reason))
   end
   return is_healthy and 0 or 1
end

return M
