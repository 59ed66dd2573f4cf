--- `tidemill diff`: what another script would have made of a job's batches.
local engine = require "tidemill.engine"

local M = {}

local TROUBLE = 2 -- the exit code of diff(1) for all that goes wrong

--- The first batch of the job's newest script. Why it is not known, the comparison says itself.
local function script_batch(data)
   local versions = engine.ask(data, "history", {})
   return versions and versions[1] and versions[1].epoch
end

---@param options table of the command line: data, since, live, json, all, run_unsafe
---@param request table the new script, see engine/fork/fork.h
---@return integer exit code, string? message
function M.main(options, request)
   if request.script then
      local path = engine.real_path(request.script)
      if not path then return TROUBLE, ("%s: No such file or directory"):format(request.script) end
      request.script = path
   end
   return engine.diff(options.data, {
      request = require("tidemill.values.records").msgpack.encode(request),
      since = options.since, live_ms = options.live,
      script_batch = not options.since and not options.live and script_batch(options.data) or nil,
      json = options.json, all = options.all, run_unsafe = options.run_unsafe,
      shows_status = options.shows_status,
   })
end

return M
