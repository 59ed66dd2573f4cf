--- mill.connector. Each Lua state loads this file, so it loads the others only when they are used.
local M = {}

---@type table? of the script that this state has loaded last
M.newest_spec = nil

---@param mill table
---@param spec table see compile/script.lua
function M.add(mill, spec)
   if spec.control then M.newest_spec = spec end
   function mill.connector(given)
      return (require("tidemill.connectors.lua.definition").declare(given))
   end
end

return M
