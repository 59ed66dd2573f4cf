--- `tidemill run FOLDER` runs each script of a folder in a process of its own. The engine starts
--- them (engine/command/folder.h); this gives them the options that the command line has.
local engine = require "tidemill.engine"
local http = require "tidemill.tools.http"

local M = {}

-- These options are passed on to each script. All other options are for a single job.
local REPEATED = { "set", "option", "allow" }
local SINGLE = { "jit", "log_level", "log_format" }
local KNOWN = {
   command = true, run = true, script = true, quiet = true, clock = true, watch = true,
   shows_status = true, words = true, rebuild = true,
   http = true, http_host = true, http_certificate = true, http_key = true, http_ca = true,
}
for _, name in ipairs(REPEATED) do KNOWN[name] = true end
for _, name in ipairs(SINGLE) do KNOWN[name] = true end

--- The name of an option that a folder cannot have, if one is given.
local function find_unknown(options)
   local found = {}
   for name, value in pairs(options) do
      local is_given = value and (type(value) ~= "table" or next(value) ~= nil)
      if is_given and not KNOWN[name] then found[#found + 1] = name end
   end
   if options.clock ~= "machine" then found[#found + 1] = "clock" end
   table.sort(found)
   return found[1]
end

local function flag(name) return "--" .. name:gsub("_", "-") end

--- The options of the process that runs one of the scripts.
local function arguments_of(options)
   local list = {}
   for _, name in ipairs(SINGLE) do list[#list + 1] = flag(name) .. "=" .. options[name] end
   for _, name in ipairs(REPEATED) do
      for _, value in ipairs(options[name]) do list[#list + 1] = flag(name) .. "=" .. value end
   end
   if options.quiet then list[#list + 1] = "--quiet" end
   if options.rebuild then list[#list + 1] = "--rebuild" end
   -- The process inherits a socket, which takes the place of this address.
   if options.http then list[#list + 1] = "--http=0" end
   return list
end

--- Run the scripts until a signal comes.
---@param options table of the command line; options.script is the folder
---@return integer exit code, string? message
function M.main(options)
   local unknown = find_unknown(options)
   if unknown then
      return 2, ("%s is for one job, and %s is a folder: name the script"):format(flag(unknown),
         options.script)
   end
   local contradiction = http.contradiction(options)
   if contradiction then return 2, contradiction end
   local settings = options.http and http.settings(options)
   if settings then settings.shows_token = options.shows_status end
   -- "-jobs" would be an option, and "jobs//a.lua" looks strange in messages.
   local folder = options.script:gsub("^%-", "./-"):gsub("(.)/+$", "%1")
   return engine.run_folder(folder, arguments_of(options), settings)
end

return M
