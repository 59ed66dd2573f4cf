--- Runs the script of a stopped job in this process, for a command that needs no input of it.
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local printing = require "tidemill.tools.printing"

local M = {}

--- The script's paths begin at the job's working folder. A data directory in .tidemill of this
--- folder is in the right place, also if both were moved or copied here.
---@param options table its `data` and `script` follow
function M.enter(options)
   local data = engine.real_path(options.data)
   local is_here = options.data:gsub("^%./", ""):find("^%.tidemill/")
   local folder = data and not is_here and finding.folder_of(data)
   if not folder or engine.real_path(folder) == engine.real_path(".") then return end
   local script = options.script and finding.absolute(options.script)
   if finding.enter(folder) then options.data, options.script = data, script end
end

--- Load the script that the next start would run, with the values of the last run.
---@param options table data, script, texts
---@param wants_stored boolean? take the script that ran last, and not its file
---@return any launch
---@return table|string plan or why it cannot be loaded
---@return boolean|integer whether it is the stored script; or an exit code
function M.prepare(options, wants_stored)
   local launching = require "tidemill.tools.launch"
   local stored, err, code = engine.stored(options.data, 1)
   if not stored then return nil, err, code end
   local path = options.script
      or printing.short_path(finding.script_of(options.data, stored.canonical or stored.path))
   local named = options.texts or {}
   local text = not wants_stored and (named.text or launching.read_file(path))
   local spec = {
      path = path, text = text or stored.text, modules = not text and stored.modules or nil,
      args = stored.args, overrides = stored.overrides, allow = stored.allow,
      time_ms = os.time() * 1000, files = named.files,
   }
   local ok, launch, plan = pcall(launching.prepare, spec)
   if not ok then return nil, tostring(launch), 2 end
   if spec.missing_secret then return nil, spec.missing_secret, 2 end
   return launch, plan, not text
end

return M
