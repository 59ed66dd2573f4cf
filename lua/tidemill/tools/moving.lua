--- `tidemill cluster`, and what `tidemill backup` needs of a cluster. They load the job's script,
--- because only that knows the brokers and their secrets.
local collections = require "tidemill.values.collections"
local command_script = require "tidemill.tools.command_script"
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"

local M = {}

--- The script's paths begin at the job's working folder, unless the job was moved here.
---@param options table
local function go_to_job(options)
   local is_here = options.data:gsub("^%./", ""):find("^%.tidemill/")
   local folder = not is_here and finding.folder_of(options.data)
   if not folder or engine.real_path(folder) == engine.real_path(".") then return end
   for _, name in ipairs(options.bucket and { "data" } or { "data", "script", "folder", "into" }) do
      options[name] = options[name] and finding.absolute(options[name])
   end
   finding.enter(folder)
end

--- The script that ran last, with its values.
---@param data string
---@return table? spec, string? err, integer? exit code
local function read_stored(data)
   local version, err, code = engine.ask(data, "history", { number = 1 })
   if not version and err:find("no version 1") then
      return nil, data .. " has committed no batch, so it has no state to give", 3
   end
   if not version then return nil, err, code end
   return command_script.stored_spec(version)
end

--- Replace a spec's stored text with the file's, and add the values of --set.
---@param spec table
---@param options table
---@return string? err
local function read_file(spec, options)
   local args, err = command_script.pairs_of(options.set, "--set")
   if not args then return err end
   spec.args = collections.merged(spec.args, args)
   spec.path, spec.modules = options.script or finding.script_of(options.data, spec.path), nil
   spec.text, err = require("tidemill.tools.launch").read_file(spec.path)
   return err
end

---@param options table
---@param is_from_file boolean? else the script that ran last
---@return userdata? launch, string err or the script's path, integer? exit code
local function load(options, is_from_file)
   go_to_job(options)
   local spec, err, code = read_stored(options.data)
   if not spec then return nil, err, code end
   err = is_from_file and read_file(spec, options)
   if err then return nil, err, 2 end
   local ok, launch, plan = pcall(require("tidemill.tools.launch").prepare, spec)
   if not ok then return nil, tostring(launch), 2 end
   if spec.missing_secret then return nil, spec.missing_secret, 2 end
   if plan.cluster then return launch, spec.path end
   return nil, is_from_file and spec.path .. " has no cluster; add cluster = { brokers = ... } to "
      .. "the options of mill.job" or options.data .. " is not an instance of a cluster", 2
end

local actions = {}

---@param options table
---@return integer? exit code, string? message
function actions.adopt(options)
   if options.accept_stale then return 2, "cluster: --accept-stale belongs to refill" end
   local launch, path, code = load(options, true)
   if not launch then return code, path end
   local result = engine.adopt { launch = launch, data = options.data,
      choices = options.script and { { "--adopt", path } } or {},
      publish_again = options.publish_again, progress = options.shows_status }
   if result.error then return result.code, result.error end
   engine.log("info", ("start the instances: the first with %s, the others with new data "
      .. "directories"):format(options.data))
end

---@param options table
---@return integer? exit code, string? message
function actions.refill(options)
   if options.script or options.set[1] or options.publish_again then
      return 2, "cluster: a script, --set and --publish-again belong to adopt"
   end
   if engine.is_running(options.data) then
      return 3, "the job runs; stop all instances of its cluster first"
   end
   local launch, err, code = load(options)
   if not launch then return code, err end
   local result = engine.refill { launch = launch, data = options.data,
      accept_stale = options.accept_stale, progress = options.shows_status }
   return result.code, result.error
end

---@param options table
---@return integer? exit code, string? message
function M.main(options)
   return actions[options.action](options)
end

--- Load the script for the backup of a cluster. Returns nothing for a job that runs alone.
---@param options table
---@return userdata? launch, string? err, integer? exit code
function M.load_for_backup(options)
   if options.instance_only then return nil end
   if not options.end_cluster and not finding.notes(options.data).cluster then return nil end
   engine.stay_owner() -- no script may get root's rights back
   return load(options)
end

return M
