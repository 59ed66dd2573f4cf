--- The temporary folder of a case: files/ has the case's files, and data/ is the data directory.
local engine = require "tidemill.engine"
local launch = require "tidemill.tools.launch"

local M = {}

--- Whether a path stays in its folder. A case cannot make links, so the text decides.
---@param name string
---@return boolean
function M.is_inside(name)
   for part in (name .. "/"):gmatch("([^/]*)/") do
      if part == "" or part == "." or part == ".." or part:find("%c") then return false end
   end
   return true
end

--- Write a file, and make the folders above it.
---@param root string
---@param name string
---@param bytes string
---@param appends boolean?
---@return string? err
function M.write(root, name, bytes, appends)
   if not M.is_inside(name) then
      return ('the file %q must stay in the case\'s folder; write a path such as "in/a.csv"')
         :format(name)
   end
   local above = root .. "/files/"
   for part in name:gmatch("[^/]+/") do
      above = above .. part
      engine.make_folder(above) -- it may be there; io.open reports other failures
   end
   return (launch.write_file(root .. "/files/" .. name, bytes, appends and "ab" or "wb"))
end

--- Call a function with a new folder, and remove the folder however the function ends.
---@param enters boolean files/ is the working folder meanwhile
---@param f fun(root: string): string?
---@return string? err what the function has returned or raised
function M.with(enters, f)
   local before = engine.real_path(".")
   if enters and not before then return "the working folder is gone" end
   local made, why = engine.make_temporary_folder()
   if not made then return why end
   local root = engine.real_path(made)
   local _, err = pcall(function()
      assert(engine.make_folder(root .. "/files"))
      assert(not enters or engine.change_folder(root .. "/files"), "cannot enter " .. root)
      return f(root)
   end)
   if enters and not engine.change_folder(before) then err = "cannot go back to " .. before end
   engine.remove_temporary_folder(root)
   return err and tostring(err)
end

return M
