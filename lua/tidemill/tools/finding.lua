--- Finds the data directory of the job that a command names, and lets root act as its owner.
--- The order is in docs/reference/finding.md.
local collections = require "tidemill.values.collections"
local engine = require "tidemill.engine"

local M = {}

local HERE = ".tidemill"

local ONLY_READS = collections.set_of "stats errors why profile peek trace history diff replay \z
   health check"
--- These commands run no script, and need root's rights again for the files that root has named.
local NAMES_FILES = collections.set_of "backup restore check"

--- What the job noted when it last ran: job, script, folder, credentials, and started, the
--- script of its start. All may be missing.
function M.notes(data)
   local notes, place = {}, engine.look_at(data)
   for name, value in (place and place.notes or ""):gmatch("(%w+)=([^\n]+)") do
      notes[name] = value
   end
   return notes
end

function M.is_service(data)
   local services = engine.real_path(engine.services())
   return services ~= nil and engine.real_path(data .. "/..") == services
end

--- The path by which a job reads the file of its stored script: with its links, which may lead to
--- a newer release by now.
function M.script_of(data, stored_path)
   local named = M.notes(data).script
   local real = named and engine.real_path(named)
   return real and real ~= named and named or stored_path
end

--- The job's working folder, or nil.
function M.folder_of(data)
   return M.notes(data).folder or engine.job_folder(data)
end

--- Go to a folder as `cd` does. @return boolean
function M.enter(folder)
   local is_entered = engine.change_folder(folder)
   if is_entered then engine.set_variable("PWD", folder) end
   return is_entered
end

--- Call a function in a job's working folder.
---@param folder string? nil: stay here
---@param f function
---@return any, any
function M.in_folder(folder, f, ...)
   local here = folder and engine.real_path(".")
   if not (here and engine.change_folder(folder)) then return f(...) end
   local ok, result, other = pcall(f, ...)
   engine.change_folder(here)
   if not ok then error(result, 0) end
   return result, other
end

--- @return string a path that does not depend on the working folder; links in it stay
function M.absolute(path)
   local here = not path:find("^/") and engine.real_path(".")
   return here and here:gsub("/$", "") .. "/" .. path or path
end

-- --- finding ---

local function jobs_in(folder)
   local list = {}
   for _, name in ipairs(engine.names(folder)) do
      local data = folder .. "/" .. name
      if not name:find("^%.") and engine.look_at(data) then list[#list + 1] = data end
   end
   table.sort(list)
   return list
end

--- @return list of the data directories of services, by name
function M.services()
   return jobs_in(M.absolute(engine.services()))
end

--- Return the data directories of the jobs that this user runs, without services. The list is empty
--- if this folder has a .tidemill, or if TIDEMILL_SERVICES is set.
function M.elsewhere()
   if engine.is_folder(HERE) or (os.getenv("TIDEMILL_SERVICES") or "") ~= "" then return {} end
   local list = {}
   for _, data in ipairs(engine.running_jobs()) do
      if not M.is_service(data) then list[#list + 1] = data end
   end
   table.sort(list)
   return list
end

local function having(list, is_wanted)
   local found = {}
   for _, data in ipairs(list) do
      if is_wanted(M.notes(data)) then found[#found + 1] = data end
   end
   return found
end

local function named(list, name)
   return having(list, function(notes) return notes.job == name end)
end

local function one_of(list, name)
   if #list == 1 then return list[1] end
   return nil, ("%s may be any of %d jobs; add --data %s"):format(name, #list,
      table.concat(list, ", or --data ")), 2
end

local function only_reads(options)
   if options.command == "state" then
      return not (options.set or options.delete or options.import)
   end
   return ONLY_READS[options.command] or options.command == "attach" and not options.execute
end

--- @param is_of_script boolean? the name is that of mill.job, which copies of a service share
local function find_service(options, name, is_of_script)
   local list = is_of_script and named(M.services(), name)
   if list and list[1] then return one_of(list, name) end
   local data = M.absolute(engine.services()) .. "/" .. name
   local place = not name:find("^%.") and engine.look_at(data)
   if place and options.import and place.is_closed then return nil end
   if place then return data, nil, nil, only_reads(options) end
   list = list or named(M.services(), name)
   if list[1] then return one_of(list, name) end
end

--- A command that changes a job may have been typed in the wrong folder. An import makes a job.
local function find_elsewhere(options, name)
   local list = options.import and {} or named(M.elsewhere(), name)
   if #list == 1 and not only_reads(options) then
      return nil, ("this folder has no job %s; if you mean the one that runs in another, add "
         .. "--data %s"):format(name, list[1]), 2
   end
   if list[1] then return one_of(list, name) end
end

local function warn_of_service(name, here)
   local service = engine.services() .. "/" .. name
   if engine.look_at(service) and engine.real_path(service) ~= engine.real_path(here) then
      engine.log("warn", ("%s is the job in %s here; for the service, add --data %s")
         :format(name, here, service))
   end
end

--- @return string? the data directory; or nil, message, exit code; or nothing: there is no such job
function M.find(options, name, is_of_script)
   local here = HERE .. "/" .. name
   if name:find("/") or name == "." then
      return engine.look_at(here) and here or engine.look_at(name) and name or nil
   end
   if engine.is_folder(here) then
      warn_of_service(name, here)
      return here
   end
   local data, err, code, is_plain = find_service(options, name, is_of_script)
   if not data and not err then data, err, code = find_elsewhere(options, name) end
   if data and not is_plain then engine.log("info", ("%s is the job in %s"):format(name, data)) end
   return data, err, code
end

--- Find the service that runs a script file, or starts with that file. The script is not loaded.
---@return string? as find
function M.find_by_script(path)
   local real = engine.real_path(path)
   local function is_it(noted) return noted and engine.real_path(noted) == real end
   local function runs_it(notes) return is_it(notes.script) or is_it(notes.started) end
   for _, name in ipairs(real and engine.names(HERE) or {}) do
      if runs_it(M.notes(HERE .. "/" .. name)) then return nil end
   end
   local list = real and having(M.services(), runs_it) or {}
   if #list == 1 then engine.log("info", ("%s is the job in %s"):format(path, list[1])) end
   if list[1] then return one_of(list, path) end
end

--- Return the name of a script's job, if the text has the name as a literal. Root must not load the
--- script of another user's job to learn the name. @return string?
function M.name_in(text)
   local code = text:gsub("%-%-%[(=*)%[.-%]%1%]", ""):gsub("%-%-[^\n]*", "")
   local _, calls = code:gsub("%.job%s*[(\"']", "")
   return calls == 1 and code:match("%.job%s*%(?%s*[\"']([^\"'/]+)[\"']%s*[,)\n]") or nil
end

--- Whether this process is root, and a script may belong to another user's job: a job in this
--- folder, or else a service.
---@param name string? of its job, if that is known
function M.must_not_load(name)
   local list = jobs_in(HERE)
   if not list[1] or name and not engine.is_folder(HERE .. "/" .. name) then
      for _, data in ipairs(M.services()) do list[#list + 1] = data end
   end
   for _, data in ipairs(list) do
      local is_strangers = engine.act_as_owner(data) ~= false
      engine.leave_owner()
      if is_strangers then return true end
   end
   return false
end

--- The message for a script's path in place of a job. The script is not loaded.
---@param options table
---@return string? nil if the command names no script
local function explain_script(options)
   local path, names = options.job, {}
   local real = options.is_unknown and path:find("%.lua$") and engine.real_path(path)
   if not real or engine.is_folder(options.data) then return nil end
   for _, list in ipairs { jobs_in(HERE), M.services() } do
      for _, data in ipairs(list) do
         local script = M.notes(data).script
         if script and engine.real_path(script) == real then
            names[#names + 1] = data:match("[^/]*$")
         end
      end
   end
   return ("%s is a script, but this command needs the name of a job%s"):format(path,
      names[1] and ": " .. table.concat(names, " or ") or "; `tidemill jobs` lists the jobs")
end

--- Set options.data from options.job. An unknown job gets the path that a new job would have.
---@return boolean? ok, string? message, integer? exit code
function M.locate(options)
   if options.data then return true end
   local data, err, code = M.find(options, options.job)
   if err then return nil, err, code end
   options.is_unknown = not data
   options.data = data or (options.job:find("/") and "" or HERE .. "/") .. options.job
   return true
end

-- --- rights ---

local function whose(data, place)
   return ("%s belongs to the user %s; run the command with sudo, or as that user")
      :format(data, place.stranger)
end

--- Add advice to the message of a command that has failed.
function M.explain(options, text)
   local is_denied = text:find("Permission denied$") or text:find("Operation not permitted$")
   local place = is_denied and engine.look_at(options.data)
   if place and place.stranger then return text .. ". " .. whose(options.data, place) end
   if place and options.owner then
      return ("%s. Root acts as the job's user, %s"):format(text, options.owner)
   end
   if options.is_unknown and not options.job:find("/") and engine.is_folder(engine.services())
      and (text:find("^no job runs") or text:find("^there is no job data")) then
      return ("%s, and %s has no such service; `tidemill jobs` lists the jobs")
         :format(text, engine.services())
   end
   return text
end

--- Let root act as the owner of options.data. Sets options.owner, that user's name, if it does.
---@return boolean? ok, string? message, integer? exit code
function M.act(options)
   local place = engine.look_at(options.data)
   if options.command and place and place.is_closed and place.stranger then -- `run` says more
      return nil, whose(options.data, place), 1
   end
   local owner, err, code = engine.act_as_owner(options.data)
   if err then return nil, err, code end
   options.owner = owner or options.owner
   local credentials = M.notes(options.data).credentials
   if credentials and not os.getenv("CREDENTIALS_DIRECTORY") and engine.is_folder(credentials) then
      engine.set_variable("CREDENTIALS_DIRECTORY", credentials)
   end
   return true
end

--- Go to / if the owner may not enter the working folder, such as /root. A command that goes to the
--- job's folder could not come back.
function M.leave_closed_folder(options)
   if options.owner and not engine.change_folder(".") then M.enter("/") end
end

--- Find a command's job, and take its owner's rights.
---@param prepare function(options)? called while root can still get at its own files; it may
--- return a message
---@return boolean? ok, string? message, integer? exit code
function M.open(options, prepare)
   local ok, err, code = M.locate(options)
   if ok then ok, err, code = M.act(options) end
   if not ok then return nil, err, code end
   err = prepare and prepare(options)
   if err then return nil, err, 2 end
   if not (NAMES_FILES[options.command] or options.export or options.import
      or options.save_test) then
      engine.stay_owner()
      M.leave_closed_folder(options)
   end
   return true
end

--- Open a command's job, and call f(options). @return its exit code and its message
function M.run(options, f, prepare)
   local ok, text, code = M.open(options, prepare)
   if not ok then return code, text end
   code, text = f(options)
   return code, text and (explain_script(options) or M.explain(options, text))
end

return M
