--- Files that are part of a script but are not Lua, such as schemas.
---
--- They are kept among the script's modules, under names that no module can have. So they are read
--- once, stored with each version, watched for reloads, and sent to the instances of a cluster.
local beside = require "tidemill.api.beside"

local M = {}

local PREFIX = "file:" -- stored for ever

--- The file that a name in spec.modules stands for.
---@param name string
---@return string? file nil for a module in Lua
function M.file_of(name) return name:match("^" .. PREFIX .. "(.*)") end

--- The script, and then those of its modules that are Lua, sorted by path.
---@param spec table see compile/script.lua
---@return {text: string, path: string}[]
function M.lua_files(spec)
   local files = {}
   for name, module in pairs(spec.modules or {}) do
      if not M.file_of(name) then files[#files + 1] = module end
   end
   table.sort(files, function(a, b) return a.path < b.path end)
   table.insert(files, 1, spec)
   return files
end

--- Read a file, unless the script has it already.
---@param spec table
---@param file string from the script's folder; or absolute, or a result of mill.beside
---@return string? bytes, string? err
function M.read(spec, file)
   file = spec.beside[file] and spec.beside[file].name or file
   local known = spec.modules[PREFIX .. file]
   if known then return known.text end
   if not spec.read_file then return nil, file .. " was not read when the script was loaded" end
   local path = file:find("^/") and file or beside.script_folder(spec.path) .. file
   local bytes, err = spec.files and spec.files[file], nil -- a command has sent it
   if not bytes then bytes, err = spec.read_file(path, true) end
   if bytes then spec.modules[PREFIX .. file] = { text = bytes, path = path } end
   return bytes, err
end

return M
