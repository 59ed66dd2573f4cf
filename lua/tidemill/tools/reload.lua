--- `tidemill reload`: asks a running job to go over to another script, and shows what changes.
local engine = require "tidemill.engine"

local M = {}

--- The job goes by a script's whole path, also in `--adopt moon.lua`.
local function name_script(request, path)
   for _, choice in ipairs(request.choices or {}) do
      if choice[1] == "--adopt" and choice[2] == request.script then choice[2] = path end
   end
   request.script = path
end

--- Through a pipe too, the changes must come before a refusal on standard error.
local function say(line)
   print(line)
   io.stdout:flush()
end

--- The way on for a job that has run, and is stopped.
local function add_advice(err, data, request)
   if not (err:find("^no job runs") and engine.real_path(data .. "/store")) then return err end
   return err .. (request.stored
      and ("; `tidemill run --stored %d` starts it with that version, and `undo --repair` also "
         .. "works on a stopped job"):format(request.stored)
      or "; a start runs the script as it is now, and `reload --since` also works on a stopped job")
end

---@param options table of the command line: data, check
---@param request table see engine/reload/reload.h
---@return integer exit code, string? message
function M.main(options, request)
   if request.script then
      local path = engine.real_path(request.script)
      if not path then return 2, ("%s: No such file or directory"):format(request.script) end
      name_script(request, path)
   end
   local epoch, err, code = engine.ask(options.data, "reload", request, say)
   if not epoch then return code, err and add_advice(err, options.data, request) end
   if not options.check then engine.log("info", ("reloaded, from batch %.0f on"):format(epoch)) end
   return 0
end

return M
