--- Reads the comments `-- lint: ignore CODE` of a script.
local collections = require "tidemill.values.collections"
local origins = require "tidemill.analysis.origins"

local M = {}

local COMMENT = "%-%-%s*lint: ignore (.*)$"

--- Whether a comment in the line, or alone in the line above, says to ignore the code.
---@param lines string[]
---@param code string
---@param number integer
---@return boolean
function M.in_line(lines, code, number)
   local above = (lines[number - 1] or ""):match("^%s*(%-%-.*)$") or ""
   for _, text in ipairs { lines[number] or "", above } do
      if (text:match(COMMENT) or ""):find(code, 1, true) then return true end
   end
   return false
end

--- Make a test like M.in_line, for the lines of some files.
---@param files {path: string, text: string}[]?
---@param code string
---@return fun(path: string, number: integer): boolean
function M.of_lines(files, code)
   local lines = {}
   for _, file in ipairs(files or {}) do
      lines[file.path] = file.text:find(code, 1, true) and collections.lines(file.text)
   end
   return function(path, number)
      return lines[path] ~= nil and M.in_line(lines[path], code, number)
   end
end

--- Make a test of whether the `local` of a captured variable has a comment for the code.
---@param files {path: string, text: string}[]
---@param code string
---@return fun(f: function, upvalue: integer): boolean
function M.of_variables(files, code)
   local commented = {}
   for _, file in ipairs(files) do
      local chunk = file.text:find(code, 1, true) and loadstring(file.text, "@" .. file.path)
      commented["@" .. file.path] = chunk
         and { lines = collections.lines(file.text), origin = origins.of(chunk) }
   end
   return function(f, upvalue)
      local file = commented[debug.getinfo(f, "S").source]
      local declaration = "local[%w_,%s]*[,%s]" .. debug.getupvalue(f, upvalue) .. "%f[^%w_]"
      for number = file and file.origin(f, upvalue) or 0, 1, -1 do
         local is_declared = (file.lines[number] or ""):find(declaration)
         if is_declared then return M.in_line(file.lines, code, number) end
      end
      return false
   end
end

return M
