--- `tidemill run` runs a script, a stored version of a script, or all scripts of a folder.
local collections = require "tidemill.values.collections"
local command_script = require "tidemill.tools.command_script"
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local named_script = require "tidemill.tools.named_script"
local parser = require "tidemill.tools.parser"
local rebuild = require "tidemill.tools.rebuild"

local make_spec, stored_data = command_script.make_spec, command_script.stored_data

local M = {}

--- @param level string? "error" by default
local function message(text, level)
   engine.log(level or "error", text)
end

--- Root runs a job as the owner of its data directory. A new job is root's, unless it is a
--- service: a container's volume may be anybody's.
---@param goes_there boolean? the caller goes to the job's working folder
---@return string? err, integer? exit code
local function become_owner(options, data, goes_there)
   if not (engine.look_at(data) or finding.is_service(data)) then return nil end
   local job = { data = data }
   local ok, err, code = finding.act(job)
   if not ok then return err, code end
   if job.owner and not options.owner then
      message(("running as the user %s, who owns %s; to run it as root, give it another --data")
         :format(job.owner, data), "info")
      local folder = not goes_there and finding.notes(data).folder
      if folder and engine.real_path(folder) ~= engine.real_path(".") then
         message(("the job last ran in %s, but its relative paths begin here now"):format(folder),
            "warn")
      end
      options.owner = job.owner
      options.texts = not options.stored and named_script.read(options.script) or nil
   end
   engine.stay_owner()
end

--- Like make_spec, but root first becomes the data directory's owner, if the directory is known.
---@return table? spec, string? err, integer? exit code
local function make_file_spec(options)
   local data = options.data
   if not data then
      local spec, err = make_spec(options)
      local name = spec and finding.name_in(spec.text)
      data = name and ".tidemill/" .. name
      if not (data and (engine.look_at(data) or {}).stranger) then return spec, err end
   end
   local err, code = become_owner(options, data)
   if err then return nil, err, code end
   local texts = options.texts or {}
   options.texts = nil -- --watch reads the files again
   local spec
   spec, err = make_spec(options, texts.text)
   if spec then spec.files = texts.files end
   return spec, err
end

--- Go to a job's working folder. The job's user wrote that path, so root must be that user by now.
---@return string? data, string? err
local function go_to_job(data)
   local folder = finding.notes(data).folder
   if not folder then return data end
   data = finding.absolute(data)
   if finding.enter(folder) then return data end
   return nil, ("cannot go to the job's working folder %s; to run it in this one, add --data %s")
      :format(folder, data)
end

--- Whether the stored version came from this file, or from an earlier release of it.
local function is_file_of(path, data, stored)
   local noted = finding.notes(data).script
   noted = noted and engine.real_path(noted)
   return path:match("[^/]*$") == stored.path:match("[^/]*$")
      and (not noted or noted == engine.real_path(path))
end

--- Like make_spec, for a version of the script that the store keeps. Sets options.data.
---@return table? spec, string? err, integer? exit code
local function make_stored_spec(options)
   local data, err = stored_data(options)
   if not data then return nil, err, 2 end
   local is_elsewhere = not options.data and not data:find("^%.tidemill/")
   local stored, code
   err, code = become_owner(options, data, is_elsewhere)
   if err then return nil, err, code end
   if is_elsewhere then data, err = go_to_job(data) end
   if not data then return nil, err, 2 end
   stored, err, code = engine.stored(data, options.stored)
   if not stored then return nil, err, code end
   options.data = data
   local spec
   spec, err = make_spec(options, stored.text)
   if not spec then return nil, err, 2 end
   spec.path, spec.modules = finding.script_of(data, stored.path), stored.modules
   spec.read_from = stored.path
   for _, field in ipairs { "args", "overrides", "allow" } do
      spec[field] = collections.merged(stored[field], spec[field]) -- the command line wins
   end
   if options.is_withdrawn then
      spec.path = is_file_of(options.script, data, stored) and options.script or spec.path
      message(("%s was withdrawn, and has not changed since, so the job runs the version that ran "
         .. "last. To run the file, add --adopt %s"):format(options.script, options.script),
         "warn")
   else
      message(("running the stored version %d of %s"):format(options.stored, stored.path), "info")
   end
   return spec
end

local function warn_about(plan, spec)
   for _, text in ipairs(require("tidemill.tools.launch").warnings(plan, spec)) do
      message(text, "warn")
   end
   local allowed = collections.sorted_keys(spec.allowed)
   if #allowed > 0 then
      message("the script may use " .. table.concat(allowed, ", "), "info")
   end
end

local function refusal_of_cluster(plan, options)
   local option = options.once and "--once"
      or options.clock ~= "machine" and "--clock " .. options.clock
   return plan.cluster and option and option .. " does not work in a cluster, whose instances run "
      .. "until they are stopped; remove the option cluster"
end

local function refusal_to_start(plan, spec, options)
   return spec.missing_secret or refusal_of_cluster(plan, options)
      or require("tidemill.tools.launch").missing_files(plan, spec)
end

--- Add advice if .tidemill cannot be made, as when a user runs an example where it is installed.
local function advise_on_data(text)
   local is_denied = text and text:find("^cannot make the folder %.tidemill: ")
   return is_denied and text .. "; run the job from a folder that you can write to, or give "
      .. "--data DIR" or text
end

--- Whether the start refuses a withdrawn script. In a cluster the instances choose the script.
local function shuns_withdrawn(plan, options)
   return not options.stored and not plan.cluster
end

--- The file that the command line names, if a stored version runs in its place.
local function replaced_file(options)
   local is_there = options.stored and options.script and engine.real_path(options.script)
   return is_there and engine.is_regular_file(options.script) and finding.absolute(options.script)
      or nil
end

local function say_clock(options)
   if options.clock == "manual" then
      message("the clock is manual: batches run when `tidemill advance` moves it", "info")
   end
end

local function mode_of(options) return options.once and "once" or "live" end

--- As launch:run, after the rebuild that the start may ask for. If that fails, the states are kept.
local function start(launch, options, given)
   local plan, text, stopped, is_withdrawn = launch:run(given)
   if type(plan) ~= "string" then return plan, text, stopped, is_withdrawn end
   local code
   code, text = rebuild.run(options, given.data, plan, given.choices)
   if code == 0 then
      given.choices = rebuild.other_choices(given.choices)
   else
      message("cannot rebuild, so the job goes on with the states that it has: " .. text, "warn")
   end
   given.keeps = true
   return launch:run(given)
end

--- Load the script and run the job to its end.
---@return integer exit code, string? message, boolean? stopped, table? spec
---@return string? the data directory, if the job refuses the script as withdrawn
local function run_version(options)
   local started = replaced_file(options)
   local spec, err, code = (options.stored and make_stored_spec or make_file_spec)(options)
   if not spec then return code or 2, err end
   local launch_module = require "tidemill.tools.launch"
   local ok, launch, plan = pcall(launch_module.prepare, spec)
   if not ok then return 2, tostring(launch), false, spec end
   err = refusal_to_start(plan, spec, options)
   if err then return 2, err end
   warn_about(plan, spec)
   local data = options.data or ".tidemill/" .. plan.name
   err, code = become_owner(options, data)
   if err then return code, err end
   say_clock(options)
   local text, stopped, is_withdrawn
   code, text, stopped, is_withdrawn = start(launch, options, {
      rebuild = options.rebuild,
      shuns_withdrawn = shuns_withdrawn(plan, options),
      mode = mode_of(options), clock = options.clock,
      data = data, started = started, discard = options.discard,
      fresh = options.fresh, keep_open = options.keep_open, cut_by_time = options.cut == "time",
      clock_start = options.clock_start, jit_off = options.jit == "off",
      show_status = options.shows_status, choices = parser.choices_of(options),
      watch = options.watch,
      test = options.test,
      http = options.http and require("tidemill.tools.http").settings(options),
      supervised = options.supervised and true,
   })
   return code, advise_on_data(text), stopped, spec, is_withdrawn and data
end

--- Like run_version, but runs the version that ran last in place of a withdrawn file.
local function run_once(options)
   local code, text, stopped, spec, data = run_version(options)
   if not data or stopped then return code, text, stopped, spec end
   local restored = { stored = 1, data = data, is_withdrawn = true }
   return run_version(setmetatable(restored, { __index = options }))
end

--- With --watch a job that failed is started again when its script is saved.
---@return boolean whether the job is to run again
local function wait_for_save(options, spec, begun_ms)
   local paths = { options.script }
   for _, module in pairs(spec and spec.modules or {}) do paths[#paths + 1] = module.path end
   return engine.wait_for_save(paths, begun_ms)
end

local function contradiction_of_clock(options)
   if options.once and options.clock == "manual" then
      return "--once does not wait for `tidemill advance`; leave it out, or use --clock virtual"
   end
   if options.clock_start and options.clock ~= "manual" then
      return "--clock-start needs --clock manual; add that, or leave it out"
   end
end

--- Return a message if options contradict each other. @return string?
local function contradiction(options)
   if options.test and not options.watch then
      return "--test needs --watch; to run the tests alone: tidemill test " .. options.script
   end
   if options.discard and not options.fresh then
      return "--discard needs --fresh; add that, or leave it out"
   end
   local found = contradiction_of_clock(options)
      or require("tidemill.tools.http").contradiction(options)
   if found then return found end
   if options.watch and (options.once or options.stored) then
      return "--watch needs a script file and a job that keeps running: it cannot be used with "
         .. (options.once and "--once" or "--stored")
   end
end

local function run_script(options)
   local err = contradiction(options)
   if err then
      message(err)
      return 2, err
   end
   while true do
      local begun_ms = engine.now_ms() -- not os.time(): the file would look newer
      local code, text, stopped, spec = run_once(options)
      if text then message(text) end
      if not options.watch or code == 0 or stopped
         or not wait_for_save(options, spec, begun_ms) then
         return code, text
      end
      options.fresh, options.discard = false, false
   end
end

---@return integer exit code, string? the message that was logged
--- Run a script, or each script of a folder in a supervised child, which is restarted if it fails.
local function run_any(options)
   local run = run_once
   if options.supervised then
      engine.supervise(options.supervised, options.script:match("^(.*)/") or ".")
   elseif not options.stored and engine.is_folder(options.script) then
      run = require("tidemill.tools.folder").main
   else
      return run_script(options)
   end
   local code, text = run(options)
   if text then message(text) end
   return code, text
end

function M.main(options)
   engine.service_begin(options.script, not options.once)
   local code, text = run_any(options)
   engine.service_end(code, text)
   return code
end

return M
