--- Reads the script that a command names for a job, and the modules beside that script. The job may
--- be unable to read them: they may be another user's, or the job may run in a sandbox.
local engine = require "tidemill.engine"
local finding = require "tidemill.tools.finding"
local launch = require "tidemill.tools.launch"
local module_folders = require("tidemill.compile.script").module_folders

local M = {}

local BYTES_MAX = 768 * 1024 -- a request has 1 MiB; the job reads larger files itself

local function read(path, is_binary)
   return engine.with_reach(path, function()
      if not engine.is_regular_file(path) then return nil, path .. ": not a regular file" end
      return launch.read_file(path, is_binary)
   end)
end

--- No script may run with root's rights, so this finds modules by the text `require "name"`,
--- and attachments (api/attachments.lua) by a text such as "schemas/shop.desc".
local function add_modules(files, folders, text)
   for file in text:gmatch("[\"']([%w_][%w_/-]*%.desc)[\"']") do
      for _, folder in ipairs(folders) do
         files[file] = read(folder .. file, true) or files[file]
      end
   end
   for name in text:gmatch("require[%s(,]*[\"']([%w_][%w_.]*)[\"']") do
      for _, ending in ipairs { ".lua", "/init.lua" } do
         local file = name:gsub("%.", "/") .. ending
         for _, folder in ipairs(folders) do
            local module = not files[file] and read(folder .. file)
            if module then
               files[file] = module
               add_modules(files, folders, module)
            end
         end
      end
   end
end

--- @return table? {text=, files = the modules' texts by their paths beside it}, string? err
function M.read(path)
   local text, err = read(path)
   if not text then return nil, err end
   local files = {}
   add_modules(files, engine.with_reach(path, module_folders, path), text)
   return { text = text, files = files }
end

local function size_of(script)
   local size = #script.text
   for file, text in pairs(script.files) do size = size + #file + #text end
   return size
end

local function put_texts(request, path)
   local script = M.read(path)
   if script and size_of(script) <= BYTES_MAX then request.texts = script end
end

--- Give a request (engine/change/reload/reload.h) the whole path of its script, and its texts.
---@return string? err
function M.put_into(request)
   if not request.script or request.texts then return nil end
   local path = engine.with_reach(request.script, engine.real_path, request.script)
   if not path then
      return select(2, read(request.script)) or request.script .. ": No such file or directory"
   end
   for _, choice in ipairs(request.choices or {}) do
      local is_script = choice[1] == "--adopt"
         and engine.with_reach(choice[2], engine.real_path, choice[2]) == path
      if is_script then choice[2] = path end
   end
   put_texts(request, request.script)
   request.script = path
end

--- Add the job's own script to a request, if the job entered its folder by a link. The past runs
--- again in the folder where it ran, but the script is where the link leads now.
function M.put_own_into(request, data)
   local notes = not request.script and finding.notes(data) or {}
   if notes.script and notes.folder and engine.real_path(notes.folder) ~= notes.folder then
      put_texts(request, notes.script)
      request.release = engine.real_path(notes.script)
   end
end

--- A job that goes back to the script of its start must follow that script's links again.
function M.put_link_into(request, data)
   local own = request.script and finding.notes(data).started
   if own and engine.real_path(own) == request.script then request.link = own end
end

--- Warn that a service's next start runs its own file, not the script of this reload.
function M.warn_of_service(data, request)
   local own = request.script and finding.is_service(data) and finding.notes(data).started
   if own and engine.real_path(own) ~= request.script then
      engine.log("warn", ("the service starts with %s; copy %s there and reload again, or its "
         .. "next start will not run it"):format(own, request.script))
   end
end

return M
