--- Runs a script's text and returns its job and plan. Every Lua state of a job runs the same text
--- with the same arguments, so all have the same plan.
local abi = require "tidemill.abi"
local api = require "tidemill"
local attachments = require "tidemill.api.attachments"
local beside = require "tidemill.api.beside"
local bytecode = require "tidemill.analysis.bytecode"
local editions = require "tidemill.api.editions"
local environment = require "tidemill.api.environment"
local fingerprint = require "tidemill.compile.fingerprint"
local graph = require "tidemill.compile.graph"
local job_module = require "tidemill.api.job"
local library = require "tidemill.analysis.library"
local list_keys = require "tidemill.compile.list_keys"
local literals = require "tidemill.compile.literals"
local old_names = require "tidemill.api.old_names"
local quotients = require "tidemill.compile.quotients"
local rooms = require "tidemill.api.rooms"
local script_text = require "tidemill.api.script_text"
local plan = require "tidemill.compile.plan"
local shifted_keys = require "tidemill.compile.shifted_keys"
local steps = require "tidemill.compile.steps"
local traversal = require "tidemill.values.traversal"
local wholes = require "tidemill.values.wholes"

local M = {}

--- Where a script's modules are: beside it, and if it is a link, beside what that leads to.
function M.module_folders(path)
   local own, linked = path:match("^(.*/)") or "", beside.script_folder(path)
   return { own, linked ~= own and linked or nil }
end

--- @return string? text, string? path; or nil, and why a possible file of it cannot be read
local function read_module(spec, relative)
   local folders = M.module_folders(spec.path)
   local failure
   for i, folder in ipairs(folders) do
      for _, file in ipairs { relative .. ".lua", relative .. "/init.lua" } do
         local path = folder .. file
         local given = spec.files and spec.files[file]
         local text, err, is_unreadable = spec.read_file(path)
         if given then text = (text or i == #folders) and given end
         if text then return text, path end
         if is_unreadable then failure = failure or err end
      end
   end
   return nil, failure
end

--- Find a module beside the script. Only the first state that loads it reads the file. The others
--- get the same text, even if the file was changed since.
local function make_finder(spec)
   return function(name)
      local known = not attachments.file_of(name) and spec.modules[name]
      if known then return known.text, known.path end
      if not spec.read_file or not name:match("^[%w_]+[%w_.]*$") then return nil end
      local text, path = read_module(spec, (name:gsub("%.", "/")))
      if text then spec.modules[name] = { text = text, path = path } end
      return text, path
   end
end

--- The message of an error value, which need not be a string.
local function message_of(err, path)
   if type(err) == "string" then return err end
   local meta = type(err) == "table" and debug.getmetatable(err)
   if meta and meta.__tostring then return tostring(err) end
   return ("%s: the script raised %s as an error"):format(path,
      err == nil and "nothing" or "a " .. type(err))
end

--- "at job.lua:7 in f" for a frame of the script; nil for a frame of the library.
---@return string? text, boolean? ended: there are no more frames
local function describe_frame(level)
   local info = debug.getinfo(level + 1, "Sln")
   if not info then return nil, true end
   if info.source:sub(1, 1) ~= "@" or info.currentline <= 0 then return nil end
   local named = info.what ~= "main" and info.name and info.name ~= ""
   return ("\tat %s:%d%s"):format(info.short_src, info.currentline,
      named and " in " .. info.name or "")
end

--- Makes the handler of the script's errors. It returns the message, followed by the script's
--- frames.
local function describe_error(path)
   return function(err)
      local lines = { message_of(err, path) }
      for level = 2, 60 do
         local frame, ended = describe_frame(level)
         if ended then break end
         lines[#lines + 1] = frame
      end
      -- The message itself names the place of a single frame.
      return #lines > 2 and table.concat(lines, "\n") or lines[1]
   end
end

local function check_bytecode(spec)
   if spec.text:byte(1) == 27 then
      error(("%s: is bytecode, not Lua text"):format(spec.path), 0)
   end
end

--- The latest edition that a script requires. It is read from the code, because it also applies to
--- the modules that are required before it.
---@param chunk function
---@param least integer?
---@return integer? number
local function edition_of(chunk, least)
   local number, before = least, {}
   for _, ins in ipairs(bytecode.instructions(chunk)) do
      local own = before.op == "GGET" and before.constant == "require" and ins.op == "KSTR"
         and editions.NUMBERS[ins.constant]
      number, before = own and math.max(own, number or own) or number, ins
   end
   return number
end

--- Run the script with the same time, random numbers and order of pairs in every state.
local function run_alike(spec, chunk)
   local control = spec.control
   local time_ms, lead_ms, chance = control.time_ms, control.lead_ms, control.random[1]
   control.time_ms, control.lead_ms, control.random[1] = spec.time_ms or 0, 0, 0
   traversal.set_loading(true)
   local ok, job = (spec.call or xpcall)(chunk, describe_error(spec.path))
   traversal.set_loading(false)
   control.time_ms, control.lead_ms, control.random[1] = time_ms, lead_ms, chance
   return ok, job
end

local function explain_failure(spec, message)
   -- After a stack overflow, the handler has no room to add the place.
   if not message:find(spec.path, 1, true) then message = ("%s: %s"):format(spec.path, message) end
   local full_width = script_text.full_width_message(spec.text, spec.path)
   return full_width and message .. "\n" .. full_width or message
end

--- Load and run a script.
---@param spec table
---   path       string, for messages and for finding modules
---   read_from  string, the file that the text came from, if `path` may lead to another by now
---   text       string, the script
---   modules    table {[name] = {text=, path=}}: known modules; new ones are added if there is a
---              read_file
---   args       table, from --set
---   overrides  table, from --option
---   allow      table {[name] = true}, from --allow
---   control    lightuserdata of the state's control block, or nil
---   read_file  function(path, is_binary) -> text; or nil, why, is_unreadable
---   files      table {[path beside the script] = text} of modules that were read already; or nil
---   call       function like xpcall that also stops an endless script, or nil
---   steps      string, operators whose records are to be seen, or nil
---   is_foreign boolean, whether it is from another instance; then it cannot add to `allow`
---   on_allow   function(name), which may raise an error when the script allows itself something
---   is_offline boolean, whether mill.table and lookup take their sample, and ask no server
---   answers    table?, what a test gives to lookups, by their nodes' numbers
---   is_tested  boolean, whether its functions are to be tried (compile/rules.lua)
---   edition    integer?, in place of an earlier one that the script requires
---   time_ms    number, the time of os.time() while the script runs; 0 by default
---   env        out: table, the script's globals
---   missing_secret  out: string, why mill.hmac has no key; such a script must not run
---   signing_secret  out: string, the name of the first secret that mill.hmac was given
---@return table job
function M.load(spec)
   check_bytecode(spec)
   script_text.check(spec.text, spec.path)
   if not spec.control then
      spec.own_control = abi.ffi.new("struct mill_control") -- a pointer does not keep it alive
   end
   spec.control = abi.ffi.cast("struct mill_control *", spec.control or spec.own_control)
   spec.allowed = {}
   for name in pairs(spec.allow or {}) do spec.allowed[name] = true end
   spec.labels, spec.asked, spec.tables = {}, {}, {}
   spec.find_module = make_finder(spec)
   function spec.on_job(job)
      for name in pairs(job.options.allow) do
         if spec.is_foreign and not spec.allowed[name] then
            error(("a script from another instance cannot allow itself %s; start this instance "
               .. "with --allow %s"):format(name, name), 0)
         end
         if spec.on_allow then spec.on_allow(name) end
         spec.allowed[name] = true
      end
   end
   local chunk, err = load(spec.text, "@" .. spec.path, "t")
   if not chunk then error(err, 0) end
   editions.use(editions.new(edition_of(chunk, spec.edition)))
   old_names.set_script(chunk, spec.text)
   local mill = api.make(spec)
   local env = environment.make(spec, mill)
   library.learn(env, "")
   library.learn(mill, "mill.")
   environment.set_string_methods(env)
   if steps.is_question(spec.steps) then env.print = function() end end
   spec.env = env
   local ok, job = run_alike(spec, setfenv(chunk, env))
   if not ok then error(explain_failure(spec, job), 0) end
   wholes.watch_quotients(quotients.check)
   for _, file in ipairs(attachments.lua_files(spec)) do literals.check(file.text, file.path) end
   if not job_module.is_job(job) then
      error(("%s: the script must end with `return job`; it returned %s"):format(spec.path,
         job == nil and "nothing" or "a " .. type(job)), 0)
   end
   return job
end

local function check_allowed(made, allowed)
   for _, operator in ipairs(made.operators) do
      local node = operator.node
      local needed = operator.needed and (node.source or node.output)
         and rooms.can(node.kind).allow
      if needed and not allowed[needed] then
         error(('%s: %s is not allowed in scripts; allow it with allow = {"%s"} in mill.job or '
            .. '--allow %s'):format(node.line, node.kind, needed, needed), 0)
      end
   end
end

--- Headers are slow to unpack, and only mill.origin() shows them. So sources of messages and
--- webhooks leave them out if no code of the script can have that name.
local function ask_for_headers(made, spec)
   local may_read = spec.allowed.require == true
   for _, text in ipairs(made.texts) do
      may_read = may_read or text:find("origin", 1, true) ~= nil
   end
   for _, source in ipairs(made.sources) do
      local node = source.node
      if node.messages or node.has_requests then node.settings.wants_headers = may_read end
   end
end

--- A source of subfolders keeps a file as a partition while any watermark may wait for it.
---@param made table the plan
local function tell_longest_idle(made)
   for _, event in ipairs(made.events) do
      for _, index in ipairs(graph.sources_of(made.source_of, event.node)) do
         local settings = made.sources[index].node.settings
         if settings and settings.recursive then
            settings.longest_idle = math.max(settings.longest_idle or 0, event.node.options.idle)
         end
      end
   end
end

--- Load a script and plan its job. The first state leaves the plan's fingerprint in the spec, and
--- the others compare theirs with it.
---@return table plan, with .job
function M.plan(spec)
   local job = M.load(spec)
   if spec.steps then steps.add(job, spec.steps) end
   local made = plan.make(job)
   made.job, made.tables, made.is_tested = job, spec.tables, spec.is_tested
   made.is_offline, made.answers = spec.is_offline, spec.answers
   made.may_call_c = spec.allowed.ffi or spec.allowed.require
   made.is_question = steps.is_question(spec.steps)
   made.files, made.texts = attachments.lua_files(spec), {}
   for i, file in ipairs(made.files) do made.texts[i] = file.text end
   shifted_keys.check(made)
   if not spec.fingerprint then list_keys.check(made) end
   check_allowed(made, spec.allowed)
   ask_for_headers(made, spec)
   tell_longest_idle(made)
   beside.mark(spec, made)
   if spec.fingerprint then
      fingerprint.check(made, spec.fingerprint, spec.path)
   else
      spec.fingerprint = fingerprint.of(made)
   end
   spec.is_running, spec.operators = true, made.operators
   for i, operator in ipairs(made.operators) do spec.labels[i] = operator.label end
   return made
end

--- Load a script that ran earlier, only to describe it for C (script/plan_read.h).
---@param spec table
---@return table
function M.describe(spec)
   spec.is_offline = true
   return require("tidemill.compile.description").of(M.plan(spec))
end

--- Load a script only for a function: migrate_back of the operator with a number.
function M.migrate_back(spec, id)
   local running = editions.current()
   local made = M.plan(spec)
   editions.use(running)
   if #made.tables > 0 then
      error(("%s: the previous script cannot migrate the state back, because it has a mill.table. "
         .. "Copy its migrate_back into this script"):format(spec.path), 0)
   end
   return made.operators[id].node.migrate_back
end

return M
