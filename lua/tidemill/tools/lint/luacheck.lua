--- What luacheck finds in a script, where it is installed.
local short_functions = require "tidemill.tools.short_functions"

local M = {}

-- Globals are T101. Shadowed names (43) and the form of the text (6) surprise nobody.
local OPTIONS = { std = "luajit", global = false, unused_args = false, ignore = { "43", "6" } }

-- The script has loaded, so these codes are for syntax that only LuaJIT knows, such as `+=`.
local SYNTAX = "^0[13]"

--- luacheck's findings keep their codes, such as W211.
function M.findings(script, report)
   local found, luacheck = pcall(require, "luacheck")
   if not found then return end
   for path, text in pairs(script.texts) do
      local warnings = luacheck.check_strings({ short_functions.expand(text) }, OPTIONS)[1]
      for _, warning in ipairs(warnings) do
         if not warning.code:find(SYNTAX) then
            report("W" .. warning.code, { path = path, line = warning.line },
               luacheck.get_message(warning))
         end
      end
   end
end

return M
