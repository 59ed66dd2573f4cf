--- The script that a command line names: its spec for launch.lua, and its job's data directory.
local collections = require "tidemill.values.collections"
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"

local M = {}

--- Turn a list of "k=v" into {k = v}.
local function pairs_of(list, option)
   local result = {}
   for _, text in ipairs(list) do
      local name, value = text:match("^([^=]+)=(.*)$")
      if not name then
         return nil, ("%s %s: write NAME=VALUE"):format(option, text)
      end
      result[name] = value
   end
   return result
end
M.pairs_of = pairs_of

--- Make the spec for tidemill.tools.launch from the parsed options.
---@param known_text string? the script's text; without it, the file is read
---@return table? spec, string? err
local function make_spec(options, known_text)
   local launch = require "tidemill.tools.launch"
   local args, err = pairs_of(options.set, "--set")
   if not args then return nil, err end
   local overrides
   overrides, err = pairs_of(options.option, "--option")
   if not overrides then return nil, err end
   local text = known_text
   if not text then
      text, err = launch.read_file(options.script)
      if not text then return nil, err end
   end
   local allow = collections.set_of(options.allow)
   return {
      path = options.script, text = text, args = args, overrides = overrides, allow = allow,
      time_ms = options.clock_start or options.clock == "virtual" and 0 or os.time() * 1000,
   }
end
M.make_spec = make_spec

--- Make the spec of a stored version, as a job answers `history`.
---@param version table
---@return table spec
function M.stored_spec(version)
   return { path = version.path, text = version.text, modules = version.modules,
      args = version.set or {}, overrides = version.option or {},
      allow = collections.set_of(version.allow or {}), time_ms = os.time() * 1000 }
end

--- The data directory of a script's job. @return string? data, string? err, integer? exit code
local function data_of_script(options)
   local data, err, code = finding.find_by_script(options.script)
   if data or err then return data, err, code end
   local spec
   spec, err = make_spec(options)
   if not spec then return nil, ("%s; with --stored give the job's name, or --data"):format(err) end
   local name = finding.name_in(spec.text)
   if not finding.must_not_load(name) then
      local ok, launch, plan = pcall(require("tidemill.tools.launch").prepare, spec)
      if not ok then
         return nil, ("%s\nWith --stored give the job's name, or --data"):format(launch)
      end
      name = plan.name
   elseif not name then
      return nil, ("%s computes the name of its job, and root does not run it to learn that; give "
         .. "the job's name too, or --data"):format(options.script)
   end
   data, err, code = finding.find(options, name, true)
   if err then return nil, err, code end
   return data or ".tidemill/" .. name
end

--- Find the data directory for --stored. SCRIPT is the job's name, or a file that has the name.
---@return string? data, string? err
local function stored_data(options)
   if options.data then return options.data end
   local named = ".tidemill/" .. options.script
   -- A kill in a repair can leave both stores in swap/ (start/store_swap.h).
   if engine.real_path(named .. "/store") or engine.real_path(named .. "/swap") then
      return named
   end
   if not options.script:find("%.lua$") then
      local data, err = finding.find(options, options.script)
      if data or err then return data, err end
   end
   return data_of_script(options)
end
M.stored_data = stored_data

return M
