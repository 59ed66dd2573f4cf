--- The names that options had in the first edition: `was` in their declarations (rooms.lua).
local caller = require "tidemill.api.caller"
local editions = require "tidemill.api.editions"

local M = {}

--- The scripts' own files, by the editions of their runs.
---@type table<tidemill.Edition, { file: string, text: string }>
local scripts = setmetatable({}, { __mode = "k" })

--- Say which script is about to run.
---@param chunk function
---@param text string
function M.set_script(chunk, text)
   scripts[editions.current()] = { file = debug.getinfo(chunk, "S").short_src, text = text }
end

--- The name under which a schema declares an option. An unknown name is returned as it is.
---@param schema table<string, table>
---@param written any
---@return any
function M.resolve(schema, written)
   if schema[written] then return written end
   for name, spec in pairs(schema) do
      if spec.was and spec.was == written then return name end
   end
   return written
end

--- The caller alone does not tell: a module may have made the table, or called in a tail call.
---@param old string
---@return boolean
local function is_in_script(old)
   local script = scripts[editions.current()]
   return script ~= nil and caller.line():match("^(.*):") == script.file
      and script.text:find("%f[%w_]" .. old .. "[\"'%]%s]*=") ~= nil
end

--- Let v2 refuse an old name in the script. Modules keep theirs, since they may serve jobs of both
--- editions.
---@param what string the method
---@param name string the new name
---@param spec table
function M.refuse(what, name, spec)
   if spec.keeps_was or not is_in_script(spec.was) then return end
   editions.refuse("option_names", ("%s: write %s in place of %s"):format(what, name, spec.was))
end

return M
