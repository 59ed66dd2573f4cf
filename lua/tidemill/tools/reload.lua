--- `tidemill reload`: asks a running job to go over to another script, and shows what changes.
local engine = require "tidemill.engine"
local named_script = require "tidemill.tools.named_script"
local rebuild = require "tidemill.tools.rebuild"

local M = {}

--- Through a pipe too, the changes must come before a refusal on standard error.
local function say(line)
   if line:find("^not tried ") then return engine.log("info", line) end -- not a change
   print(line)
   io.stdout:flush()
end

--- After a kill in a takeover, the store may be in swap/.
local function is_stopped(err, data)
   return err and err:find("^no job runs")
      and (engine.real_path(data .. "/store") or engine.real_path(data .. "/swap"))
end

--- Add advice to the error for a job that has run before, and is stopped now.
local function add_advice(err, data, request)
   if not is_stopped(err, data) then return err end
   return err .. (request.stored
      and ("; `tidemill run --stored %d` starts it with that version, and `undo --repair` also "
         .. "works on a stopped job"):format(request.stored)
      or "; a start runs the script as it is now, and `reload --since` also works on a stopped job")
end

---@param options table of the command line: data, check
---@param request table see engine/change/reload/reload.h
---@return integer exit code, string? message
function M.main(options, request)
   local unread = named_script.put_into(request)
   if unread then return 2, unread end
   named_script.put_link_into(request, options.data)
   local verb = request.rebuild and "rebuild" or "reload"
   local epoch, err, code = engine.ask(options.data, verb, request, say)
   if type(epoch) == "string" then
      named_script.warn_of_service(options.data, request)
      return rebuild.reload(options, epoch, request.choices)
   end
   if not epoch and request.rebuild and not request.stored and is_stopped(err, options.data) then
      named_script.put_own_into(request, options.data)
      return rebuild.stopped(options, request)
   end
   if not epoch then return code, err and add_advice(err, options.data, request) end
   if options.check then return 0 end
   engine.log("info", ("reloaded, from batch %.0f on"):format(epoch))
   named_script.warn_of_service(options.data, request)
   return 0
end

return M
