--- mill.file: finds the folder, the format and the types with which file_stream reads a path.
local engine = require "tidemill.engine"
local found_format = require "tidemill.tools.found_format"
local literal = require "tidemill.tools.literal"
local options = require "tidemill.api.options"

local M = {}

--- The files of a folder. If it has none, those of its first subfolder that has, but of no link.
---@param path string
---@param is_recursive boolean?
---@return string folder
---@return string[] names
local function first_files(path, is_recursive)
   local names, folders = {}, {}
   for _, name in ipairs(engine.names(path)) do
      if found_format.is_seen(name) then
         table.insert(engine.is_folder(path .. "/" .. name) and folders or names, name)
      end
   end
   table.sort(folders)
   for _, name in ipairs(is_recursive and not names[1] and folders or {}) do
      if engine.real_path(path .. "/" .. name) == engine.real_path(path) .. "/" .. name then
         local folder, below = first_files(path .. "/" .. name, true)
         if below[1] then return folder, below end
      end
   end
   return path, names
end

local function look_at_folder(path, given)
   local folder, names = first_files(path, given.recursive)
   local found, left_out = found_format.find_in_folder(folder, names, given)
   if left_out and given.files == nil then
      engine.log("warn", ("mill.file: reads only %s in %s, so %d %s left out; choose the files "
         .. "with the option files"):format(literal.write(found.files), path, left_out,
         left_out == 1 and "file is" or "files are"))
   end
   return { folder = path, options = found }
end

--- Return the folder and the options with which file_stream reads a file or folder.
---@param given table? the options of mill.file
function M.look_at(path, given)
   given = type(given) == "table" and given or {}
   if type(path) ~= "string" or path == "" then
      options.fail('mill.file: write mill.file("x.csv"), not %s', options.show(path))
   elseif engine.is_folder(path) then
      return look_at_folder(path, given)
   end
   local file, err = io.open(path, "rb")
   if not file then options.fail("mill.file: %s", err) end
   local folder, name = path:match("^(.*)/([^/]*)$")
   name = name or path
   file:close()
   local found = found_format.find(path, given)
   if not found_format.is_seen(name) then
      options.fail("mill.file: sources do not see %s, as its name begins with . or _, or ends "
         .. "in .tmp", options.show(name))
   end
   found.files = name:gsub("[%[%*%?\\]", "[%0]")
   return { folder = folder == "" and "/" or folder or ".", options = found }
end

return M
